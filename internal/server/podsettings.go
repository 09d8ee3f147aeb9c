package server

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster/checkup"
	"github.com/strongroom/strongroom/internal/cluster/restore"
	"github.com/strongroom/strongroom/internal/kube"
	"github.com/strongroom/strongroom/internal/storage/bucket"
)

const (
	revisionAnnotation = "vault.hashicorp.com/settings-revision"
	revisionTimeout    = 5 * time.Second
)

// revision identifies a release's values. charts/vault/templates/_revision.tpl writes it.
type revision struct {
	Config string `json:"config"` // a checksum of what a container's restart applies
	Pod    string `json:"pod"`    // a checksum of what needs a new pod
	Trial  bool   `json:"trial"`
}

// parseRevision returns the zero revision for a chart that writes none.
func parseRevision(text string) (r revision) {
	_ = json.Unmarshal([]byte(text), &r)
	return r
}

// podSettings compares what the chart's server started with to the current Helm values and Secrets.
type podSettings struct {
	namespace, name string
	configDir       string
	sources         string
	client          *kube.Client // nil outside Kubernetes, and in a trial
	logger          hclog.Logger

	started     revision
	overridden  map[string]string // Secrets' values that the start did not apply, so a restart would not either
	canValidate bool              // the mounted configuration loads without placeholders filled in, and without other files

	mu           sync.Mutex
	apiResponded bool
	lastLogged   string
}

func chartWroteRestoreBlock() bool { return os.Getenv("VAULT_K8S_POD_CHECKSUM") != "" }

// settingsCheck returns nil unless the chart has started this server with server.restore.
func settingsCheck(c *Config, logger hclog.Logger) func(context.Context) restore.Change {
	if !chartWroteRestoreBlock() {
		return nil
	}

	p := &podSettings{
		namespace: os.Getenv("VAULT_K8S_NAMESPACE"),
		name:      os.Getenv("VAULT_K8S_POD_NAME"),
		configDir: os.Getenv("VAULT_K8S_CONFIG_DIR"),
		sources:   os.Getenv("VAULT_K8S_SOURCES"),
		logger:    logger,
		started: revision{
			Config: parseRevision(os.Getenv("VAULT_K8S_REVISION")).Config,
			Pod:    os.Getenv("VAULT_K8S_POD_CHECKSUM"),
			Trial:  c.isTrial(),
		},
	}
	if !c.isTrial() {
		p.client, _ = kube.InCluster(kube.InPod()) // without a client, only the volumes are checked
	}

	p.overridden = checkup.ChangedVariables(p.sources)
	p.canValidate = p.loadConfig() == nil
	return p.check
}

func (p *podSettings) check(ctx context.Context) restore.Change {
	p.mu.Lock()
	defer p.mu.Unlock()

	text, _ := os.ReadFile(filepath.Join(p.configDir, "revision")) // missing once server.restore is removed
	mounted := parseRevision(string(text))
	desired, err := p.desiredRevision(ctx, mounted)

	// In another order, a rolling update recreates the pod from the old template.
	deletePod := fmt.Sprintf(`Check with "vault status" that a pod is not initialized. `+
		`Delete the pods that wait for the restore, highest number first. `+
		`For this one, run "kubectl delete pod -n %s %s".`, p.namespace, p.name)

	wantsTrial := desired.Trial || mounted.Trial
	switch {
	case wantsTrial && !p.started.Trial:
		return restore.Change{Trial: true, Text: "server.trial is now true, so this server will not start as production. " + deletePod}
	case err != nil:
		p.logOnce(err)
		return restore.Change{
			Text: "This server cannot check its StatefulSet for changed Helm values. Check the Kubernetes API server. " +
				`Or, if "vault status" shows that this server is not initialized, delete this pod.`,
		}
	case desired.Pod != p.started.Pod:
		return restore.Change{Text: "The changed Helm values need a new pod. " + deletePod}
	case desired != mounted:
		return restore.Change{
			Text: "The Helm values have changed, and should reach this pod within two minutes. If they do not, repeat the upgrade.",
		}
	}

	variables := p.changedVariables()
	if mounted.Config == p.started.Config && len(variables) == 0 {
		return restore.Change{}
	}

	if err := p.validate(variables); err != nil {
		p.logOnce(err)
		return restore.Change{
			Text: "This server could not start with the changed Helm values or Secret. Correct the error that its log shows.",
		}
	}
	return restore.Change{Restart: true, Text: "The Helm values or a Secret have changed."}
}

// desiredRevision asks the StatefulSet, because a volume lags by a minute or more.
// A server that has never been able to read it relies on the volume: it may lack the right, or the network access.
func (p *podSettings) desiredRevision(ctx context.Context, mounted revision) (revision, error) {
	lastDash := strings.LastIndex(p.name, "-")
	if p.client == nil || lastDash < 0 {
		return mounted, nil
	}

	ctx, cancel := context.WithTimeout(ctx, revisionTimeout)
	defer cancel()
	set, err := p.client.Inspect(ctx, kube.KindStatefulSet, p.namespace, p.name[:lastDash])
	if err != nil && p.apiResponded {
		return mounted, err
	}
	if set == nil {
		return mounted, nil
	}

	p.apiResponded = true
	if text, ok := set.Metadata.Annotations[revisionAnnotation]; ok {
		return parseRevision(text), nil
	}
	return mounted, nil
}

func (p *podSettings) changedVariables() map[string]string {
	variables := checkup.ChangedVariables(p.sources)
	for name, atStart := range p.overridden {
		if now, ok := variables[name]; ok && now == atStart {
			delete(variables, name)
		}
	}
	return variables
}

// validate finds the mistakes that would turn a restart into a crash loop.
func (p *podSettings) validate(variables map[string]string) error {
	if url, changed := variables["BACKUP_URL"]; changed {
		if _, err := bucket.ParseURL(strings.TrimSpace(url)); err != nil {
			return fmt.Errorf("BACKUP_URL: %w", err)
		}
	}

	if !p.canValidate {
		return nil
	}
	return p.loadConfig()
}

func (p *podSettings) loadConfig() error {
	_, _, err := LoadConfig(filepath.Join(p.configDir, "extraconfig-from-values.hcl"))
	return err
}

func (p *podSettings) logOnce(err error) {
	if err.Error() != p.lastLogged {
		p.lastLogged = err.Error()
		p.logger.Error("cannot apply the current Helm values and Secrets", "error", err)
	}
}
