package setup

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/sysapi"
	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/internal/storage/bucket"
)

const (
	adminUser = "auth/userpass/users/admin"
	// Existing roles might name a policy "admin", and would get full control if it were created.
	adminPolicy  = "strongroom-admin"
	schedulePath = sysapi.SnapshotAutoPath + "config/recommended"
)

// serverObject is something that "operator setup" creates.
type serverObject struct {
	path string
	data map[string]any
}

func adminPolicyObject() serverObject {
	const rules = `path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "scan", "sudo", "subscribe", "recover"]
  subscribe_event_types = ["*"] }
# The default policy has a rule for this path, which outranks "*".
path "sys/leases/lookup" { capabilities = ["update", "list", "sudo"] }
`
	return serverObject{"sys/policies/acl/" + adminPolicy, map[string]any{"policy": rules}}
}

func mountObjects() []serverObject {
	return []serverObject{
		{"sys/mounts/secret", map[string]any{"type": "kv-v2"}},
		{"sys/auth/kubernetes", map[string]any{"type": "kubernetes"}},
	}
}

func (s *clusterSetup) ensureAdmin(ctx context.Context) error {
	user := map[string]any{"password": s.kit.Password, "token_policies": adminPolicy, "token_ttl": "1h", "token_max_ttl": "12h"}
	return s.createMissing(ctx,
		adminPolicyObject(),
		serverObject{"sys/auth/userpass", map[string]any{"type": "userpass"}},
		serverObject{adminUser, user})
}

// configure leaves existing settings alone, except that the schedule must write where the kit would restore from.
// The schedule gets its endpoint and credentials from the servers' environment, and a snapshot tests them.
func (s *clusterSetup) configure(ctx context.Context) error {
	fmt.Fprintln(s.Stderr, "Setting up secret/, Kubernetes logins and backups...")
	objects := append(mountObjects(),
		serverObject{"auth/kubernetes/config", map[string]any{"kubernetes_host": "https://kubernetes.default.svc"}})
	if s.platform {
		objects = append(objects, adminPolicyObject(), serverObject{"auth/kubernetes/role/platform", map[string]any{
			"bound_service_account_names":      "vault-config",
			"bound_service_account_namespaces": s.Env("VAULT_K8S_NAMESPACE"),
			"audience":                         "strongroom",
			"token_policies":                   adminPolicy,
			"token_ttl":                        "1h",
		}})
	}

	const incomplete = "%v\n\nThe set-up is incomplete. Keep the kit, correct the cause, and run this command again. " +
		"After a change to the Secret, first restart the pods, one at a time"
	if err := s.createMissing(ctx, objects...); err != nil {
		return cli.Responsef(incomplete, err)
	}
	if err := s.configureBackups(ctx); err != nil {
		return cli.Responsef(incomplete, err)
	}
	return s.configureApps(ctx)
}

func (s *clusterSetup) configureBackups(ctx context.Context) error {
	exists, err := s.read(ctx, schedulePath, nil)
	if err != nil {
		return err
	}

	settings := map[string]any{"storage_type": "aws-s3", "aws_s3_bucket": s.kit.bucket.Bucket, "path_prefix": s.kit.bucket.Prefix}
	if !exists {
		maps.Copy(settings, map[string]any{"interval": "1h", "on_change": "10s"})
	}
	if s.allowShared {
		settings["allow_shared_prefix"] = true
	}
	if s.offsite {
		settings["offsite_endpoint"] = bucket.Config{Endpoint: s.kit.secret["AWS_ENDPOINT_URL"], Bucket: s.kit.bucket.Bucket}.Address()
	}

	const sharedAdvice = "Choose another BACKUP_URL, or pass -allow-shared-prefix and set server.restore.clusterId"
	if err := s.writeSchedule(ctx, settings, exists); err != nil {
		if strings.Contains(err.Error(), "allow_shared_prefix") {
			return fmt.Errorf("%w\n\n%s", err, sharedAdvice)
		}
		return err
	}

	var status struct {
		Data struct {
			Paused bool
			Reason string `json:"last_snapshot_error"`
		}
	}
	if _, err := s.read(ctx, sysapi.SnapshotAutoPath+"status/recommended", &status); err != nil {
		return err
	}
	if status.Data.Paused {
		return cli.Responsef("The backup schedule is %s\n\n%s", cli.Printable(status.Data.Reason), sharedAdvice)
	}

	return s.write(ctx, sysapi.SnapshotAutoPath+"run/recommended", nil)
}

// writeSchedule removes the schedule's own endpoint and credentials, unless the kit's cannot write.
// A kit with a read-only key still restores, and the report checks that.
func (s *clusterSetup) writeSchedule(ctx context.Context, settings map[string]any, exists bool) error {
	fromKit := maps.Clone(settings)
	for _, name := range []string{"aws_s3_endpoint", "aws_s3_region", "aws_s3_ca_certificate", "aws_access_key_id"} {
		fromKit[name] = ""
	}

	kitErr := s.write(ctx, schedulePath, fromKit)
	if kitErr == nil {
		return nil
	}
	if !exists || strings.Contains(kitErr.Error(), "allow_shared_prefix") {
		return kitErr
	}

	if err := s.write(ctx, schedulePath, settings); err != nil {
		return kitErr
	}
	s.Warn("The schedule keeps its own endpoint and credentials, because the kit's cannot store a snapshot.")
	return nil
}

// onlyOwnerCanFix reports whether waiting is useless, because the owner must act on every finding.
func onlyOwnerCanFix(report doctor.Report, fewReplicas bool) bool {
	found := false
	for _, check := range report.Checks {
		if check.Status == doctor.Unknown { // it lists no finding if a node that is still joining explains it
			return false
		}
		for _, f := range check.Findings {
			if !needsOwner(f, fewReplicas) {
				return false
			}
			found = true
		}
	}
	return found
}

func needsOwner(f doctor.Finding, fewReplicas bool) bool {
	if f.Severity == doctor.Unknown {
		return false
	}
	if fewReplicas && f.Severity == doctor.Warning { // such a cluster may always have a warning
		return true
	}

	codes := []string{doctor.AppsRoleUnlimited, "backup_location_unconfirmed", "backup_missing", "backup_weakened", "disk_space"}
	return slices.Contains(codes, f.Code) || doctor.IsSyncCode(f.Code)
}

func (s *clusterSetup) createMissing(ctx context.Context, objects ...serverObject) error {
	for _, o := range objects {
		found, err := s.read(ctx, o.path, nil)
		if err != nil {
			return err
		}
		if found {
			continue
		}

		if err := s.write(ctx, o.path, o.data); err != nil {
			return err
		}
	}
	return nil
}

// read decodes the response into out, if path exists. The status of a missing mount is 400.
func (s *clusterSetup) read(ctx context.Context, path string, out any) (found bool, err error) {
	err = cli.RequestJSON(ctx, s.client, http.MethodGet, path, nil, out)
	if err == nil {
		return true, nil
	}

	if cli.IsStatus(err, http.StatusNotFound, http.StatusBadRequest) {
		return false, nil
	}
	return false, cli.APIError("Error reading "+path, err)
}

func (s *clusterSetup) write(ctx context.Context, path string, body any) error {
	err := cli.RequestJSON(ctx, s.client, http.MethodPost, path, body, nil)
	return cli.APIError("Error writing "+path, err)
}
