package kubernetes

import (
	"context"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/kube"
	"github.com/strongroom/strongroom/internal/storage"
)

const configKey = "config"

var errTenant = engine.Invalidf("only the root namespace can let this engine use the token of the server's pod: " +
	"set service_account_jwt, or write the config with a token of the root namespace")

type config struct {
	Host         string        `json:"kubernetes_host" param:",trim" help:"URL of the Kubernetes API server. If this server runs in a pod, the default is the API server of that pod's cluster."`
	CACert       string        `json:"kubernetes_ca_cert" help:"CA certificate of the API server, in PEM format. For the cluster that this server runs in, the default is the pod's ca.crt. For other clusters, the default is the system's CAs."`
	JWT          engine.Secret `json:"service_account_jwt" param:",trim,writeonly" help:"Token that the engine uses to manage service accounts. For the cluster that this server runs in, the default is the token of this server's pod."`
	DisableLocal bool          `json:"disable_local_ca_jwt" help:"Do not use the ca.crt and service account token of this server's pod."`

	// ByTenant withholds the pod's token, even if a restore makes Host the pod's API server.
	ByTenant bool `json:"by_tenant,omitempty" param:"-"`
}

// engineConfig names the configuration's response in the OpenAPI document.
type engineConfig config

func readConfig(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	var c config
	found, err := storage.GetJSON(ctx, req.Storage, configKey, &c)
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: param.Show(&c)}, nil
}

// writeConfig changes the parameters that are given and keeps the others, as Vault does.
func (b *backend) writeConfig(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	var c config
	found, err := storage.GetJSON(ctx, req.Storage, configKey, &c)
	if err != nil {
		return nil, err
	}

	old := c
	oldHost := strings.TrimRight(c.Host, "/")
	if err := param.Update(req.Data, &c); err != nil {
		return nil, err
	}

	host, err := b.host(&c)
	if err != nil {
		return nil, err
	}
	if err := kube.CheckSettings(host, c.CACert, string(c.JWT), "service_account_jwt"); err != nil {
		return nil, engine.Invalidf("%v", err)
	}

	// Otherwise anyone who can write the config could send the stored token to their own host.
	if c.JWT != "" && strings.TrimRight(c.Host, "/") != oldHost && !req.Data.Has("service_account_jwt") {
		return nil, engine.Invalidf(`the stored service_account_jwt cannot be reused when kubernetes_host changes: ` +
			`provide the token again, or set service_account_jwt="" to remove it`)
	}

	// The pod's permissions in Kubernetes belong to the server's owner.
	usesPodToken := c.JWT == "" && !c.DisableLocal && b.isOwnCluster(host)
	repeatsOwnersConfig := found && c == old && !old.ByTenant
	if !repeatsOwnersConfig {
		c.ByTenant = req.Caller.Tenant
	}
	if usesPodToken && c.ByTenant {
		return nil, errTenant
	}
	if usesPodToken && old.ByTenant && !req.Data.Has("kubernetes_ca_cert") {
		c.CACert = "" // the tenant chose it
	}

	var warnings []string
	if strings.HasPrefix(host, "http://") {
		warnings = append(warnings, "kubernetes_host does not use https, so tokens are sent unencrypted.")
	}
	return engine.Warn(warnings), storage.PutJSON(req.Storage, configKey, &c)
}

func deleteConfig(_ context.Context, req *engine.Request) (*engine.Response, error) {
	req.Storage.Delete(configKey)
	return nil, nil
}

// checkEnvironment inspects only environment variables, as in Vault.
func (b *backend) checkEnvironment(context.Context, *engine.Request) (*engine.Response, error) {
	if b.pod.Host() == "" {
		return nil, engine.Invalidf("KUBERNETES_SERVICE_HOST or KUBERNETES_SERVICE_PORT is not set, so this server is not in a pod: " +
			"set kubernetes_host in the config")
	}
	return nil, nil
}
