package setup

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/cli"
)

// The role apps lets each Kubernetes namespace read secret/apps/NAMESPACE/. The operator and the web UI know these names too.
const (
	appsRolePath   = "auth/kubernetes/role/apps"
	appsPolicy     = "strongroom-apps"
	appsPolicyPath = "sys/policies/acl/" + appsPolicy
	appsAudience   = "strongroom-apps" // its own, so that an unrelated role named apps refuses the operator's tokens

	// appsMaxTTL is how many seconds a token can outlive its namespace, because a renewal does not ask Kubernetes.
	appsMaxTTL = 4 * 3600

	appsPolicyFormat = `path "secret/data/apps/{{identity.entity.aliases.%[1]s.metadata.service_account_namespace}}/*" {
  capabilities = ["read"]
}

path "secret/metadata/apps/{{identity.entity.aliases.%[1]s.metadata.service_account_namespace}}/*" {
  capabilities = ["read", "list"]
}

path "auth/token/lookup-self" { capabilities = ["read"] }
path "auth/token/renew-self" { capabilities = ["update"] }
path "auth/token/revoke-self" { capabilities = ["update"] }
path "sys/capabilities-self" { capabilities = ["update"] }
`
)

func appsRoleFields() map[string]any {
	return map[string]any{
		"bound_service_account_names":      []string{"*"},
		"bound_service_account_namespaces": []string{"*"},
		"audience":                         appsAudience,
		"alias_name_source":                "serviceaccount_uid",
		"token_policies":                   []string{appsPolicy},
		"token_no_default_policy":          true, // it would let any pod fill a cubbyhole, and sign in to OIDC clients
		"token_ttl":                        3600,
		"token_max_ttl":                    appsMaxTTL,
		"token_type":                       "default",
	}
}

// configureApps creates the role only on request: secret/apps/ may be in use, or the owner may have deleted the role.
func (s *clusterSetup) configureApps(ctx context.Context) error {
	if err := s.limitAppsRole(ctx); err != nil {
		return err
	}

	if s.apps {
		return s.ensureAppsRole(ctx)
	}

	if found, err := s.read(ctx, appsRolePath, nil); err == nil && !found {
		fmt.Fprintln(s.Stderr,
			"To let each Kubernetes namespace read secret/apps/NAMESPACE/, check what is stored there, and add -apps-role.")
	}
	return nil
}

// ensureAppsRole writes neither the role nor its policy if one of them exists with other content.
func (s *clusterSetup) ensureAppsRole(ctx context.Context) error {
	if err := s.createMissing(ctx, mountObjects()...); err != nil {
		return err
	}
	accessor, err := s.checkAppsMounts(ctx)
	if err != nil {
		return err
	}

	policy := fmt.Sprintf(appsPolicyFormat, accessor)
	if err := s.checkAppsPolicy(ctx, policy); err != nil {
		return err
	}
	if err := s.checkAppsRole(ctx); err != nil {
		return err
	}

	return s.createMissing(ctx,
		serverObject{appsPolicyPath, map[string]any{"policy": policy}},
		serverObject{appsRolePath, appsRoleFields()})
}

// checkAppsMounts returns the accessor of auth/kubernetes/, if both mounts have the types that the policy assumes.
func (s *clusterSetup) checkAppsMounts(ctx context.Context) (string, error) {
	var kv, auth struct {
		Data struct {
			Type, Accessor string
			Options        struct{ Version string }
		}
	}
	if _, err := s.read(ctx, "sys/mounts/secret", &kv); err != nil {
		return "", err
	}
	if kv.Data.Type != "kv" || kv.Data.Options.Version != "2" {
		return "", cli.Responsef("The role apps needs KV version 2 at secret/. " +
			`Omit -apps-role, or upgrade version 1 with "vault kv enable-versioning secret". ` +
			"That changes the paths in its clients and policies")
	}

	if _, err := s.read(ctx, "sys/auth/kubernetes", &auth); err != nil {
		return "", err
	}
	if auth.Data.Type != "kubernetes" {
		return "", cli.Responsef("The role apps needs Kubernetes logins at auth/kubernetes/, which has the type %q. "+
			"Move that method, or omit -apps-role", auth.Data.Type)
	}
	return auth.Data.Accessor, nil
}

func (s *clusterSetup) checkAppsPolicy(ctx context.Context, want string) error {
	differs, err := s.appsPolicyDiffers(ctx, want)
	if err != nil {
		return err
	}

	if differs {
		return cli.Responsef(`The policy %[1]s exists with other rules, or for an earlier auth mount. `+
			`To keep it, omit -apps-role. To replace it, first run "vault policy delete %[1]s"`, appsPolicy)
	}
	return nil
}

// appsPolicyDiffers reports whether the policy exists with other rules than want.
func (s *clusterSetup) appsPolicyDiffers(ctx context.Context, want string) (bool, error) {
	var stored struct{ Data struct{ Policy string } }
	found, err := s.read(ctx, appsPolicyPath, &stored)
	if !found {
		return false, err
	}
	return !slices.Equal(strings.Fields(stored.Data.Policy), strings.Fields(want)), nil
}

func (s *clusterSetup) checkAppsRole(ctx context.Context) error {
	var stored struct{ Data map[string]any }
	found, err := s.read(ctx, appsRolePath, &stored)
	if !found {
		return err
	}

	if fields := differingRoleFields(stored.Data, appsRoleFields()); len(fields) > 0 {
		return cli.Responsef("The role apps exists with other values for %s. "+
			`To keep it, omit -apps-role. To replace it, first run "vault delete %s"`,
			strings.Join(fields, ", "), appsRolePath)
	}
	return nil
}

// differingRoleFields expects a zero value in each field that want omits.
func differingRoleFields(stored, want map[string]any) []string {
	others := maps.Clone(stored)
	delete(others, "policies") // old names, which repeat the token_ fields
	delete(others, "ttl")
	delete(others, "max_ttl")

	var fields []string
	for name, value := range want {
		if fmt.Sprint(stored[name]) != fmt.Sprint(value) {
			fields = append(fields, name)
		}
		delete(others, name)
	}
	for name, value := range others {
		if !slices.Contains([]string{"", "0", "false", "[]", "map[]", "<nil>"}, fmt.Sprint(value)) {
			fields = append(fields, name)
		}
	}

	slices.Sort(fields)
	return fields
}
