package run

import (
	"context"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/lease"
	"github.com/strongroom/strongroom/internal/cli"
)

// secret is the server's response for one path.
type secret struct {
	response *api.Secret
	lease    lease.Issued
	target   cli.KVPath
	apiPath  string
}

func (s secret) hasLease() bool { return s.lease.ID != "" }

// fields returns nil for a deleted KV version 2 secret.
func (s secret) fields() map[string]any {
	if !s.target.V2 {
		return s.response.Data
	}
	fields, _ := s.response.Data["data"].(map[string]any)
	return fields
}

// ResolveSecretPath asks the Call only once for each path, so that -watch repeats no request or warning.
func (r *runner) ResolveSecretPath(ctx context.Context, path string) string {
	if _, known := r.resolvedPaths[path]; !known {
		r.resolvedPaths[path] = r.Call.ResolveSecretPath(ctx, path)
	}
	return r.resolvedPaths[path]
}

// readSecret returns the fields of the secret at path. It reads each path from the server only once.
func (r *runner) readSecret(ctx context.Context, path string) (map[string]any, error) {
	if s, ok := r.secrets[path]; ok {
		return s.fields(), nil
	}
	if r.started { // a removed field no longer overrides a file's reference
		return nil, cli.Responsef("%s was not needed at the start: run this command again to read it", path)
	}

	target, err := cli.ResolveKV(ctx, r.Call, r.client, "", path)
	if err != nil {
		return nil, cli.APIError("Error reading "+path, err)
	}

	apiPath := path
	if target.V2 && !strings.HasPrefix(target.Key, "data/") {
		apiPath = target.APIPath("data")
	}
	response, err := r.client.Logical().ReadWithContext(ctx, apiPath)
	if err != nil {
		return nil, cli.APIError("Error reading "+path, err)
	}
	if response == nil {
		return nil, cli.Responsef("No value found at %s", apiPath)
	}

	s := secret{response: response, lease: lease.Of(path, response), target: target, apiPath: apiPath}
	if target.V2 && s.fields() == nil {
		return nil, cli.Responsef("The latest version of %s is deleted", path)
	}
	r.secrets[path] = s
	return s.fields(), nil
}
