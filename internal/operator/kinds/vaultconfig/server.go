package vaultconfig

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/client/denial"
	"github.com/strongroom/strongroom/internal/client/serverconfig"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

// server sends the requests for one path, and converts refusals to problems.
type server struct {
	client    *vaultclient.Client // in the login's namespace
	login     vaultclient.Login
	namespace string
	path      string
}

// relativePath returns the path relative to the login's namespace. The login's policies apply only there and below.
func (s server) relativePath() (path string, inside bool) {
	return strings.CutPrefix(vaultclient.NamespacePrefix(s.namespace)+s.path, vaultclient.NamespacePrefix(s.login.Namespace))
}

// inNamespace returns a client for the path's namespace. Client.In would treat "" as the login's namespace.
func (s server) inNamespace() *vaultclient.Client {
	if s.namespace == "" && vaultclient.NamespacePrefix(s.login.Namespace) != "" {
		return s.client.In("root")
	}
	return s.client.In(s.namespace)
}

// capabilities returns a function that reports whether the login has a capability on the path.
func (s server) capabilities(ctx context.Context) (has func(capability any) bool, err error) {
	relative, inside := s.relativePath()
	if !inside {
		return nil, condition.Problemf(v1beta1.ReasonPermissionDenied,
			"role %q logs in to the Vault namespace %q, so it has no access to the namespace %q: "+
				"correct spec.namespace, or use a VaultAuth of that namespace",
			s.login.Role, s.login.Namespace, cmp.Or(s.namespace, "root"))
	}

	// The default policy allows this request only in the login's own namespace.
	response, err := s.client.Write(ctx, "sys/capabilities-self", map[string]any{"paths": []string{relative}})
	if err != nil {
		return nil, s.explainRefusal(err, "sys/capabilities-self", `"update"`)
	}

	var granted []any
	if response != nil {
		granted, _ = response.Data["capabilities"].([]any)
	}
	return func(capability any) bool {
		return slices.Contains(granted, capability) || slices.Contains(granted, any("root"))
	}, nil
}

// checkAccess fails unless the login may read and write the path. The capability "create" is enough only if nothing is
// at the path yet, or the resource owns it.
func (s server) checkAccess(ctx context.Context, owned bool) error {
	has, err := s.capabilities(ctx)
	if err != nil {
		return err
	}

	if has("read") && has("update") {
		return nil
	}
	if has("read") && has("create") {
		existing, err := s.read(ctx)
		if err != nil {
			return err
		}
		if existing == nil || owned {
			return nil
		}
	}

	request := denial.Request{Namespace: s.namespace, Path: s.path, Capability: "read"}
	if has("read") {
		request.Capability = "update"
	}
	refused := &vaultclient.Refused{Status: http.StatusForbidden, Request: request}
	return s.explainRefusal(refused, s.path, `"create", "read", "update", "delete"`)
}

func (s server) schema(ctx context.Context) (serverconfig.Schema, error) {
	if schema, ok := serverconfig.BuiltinSchema(s.path); ok {
		return schema, nil
	}

	help, err := s.inNamespace().Help(ctx, s.path)
	if err != nil {
		return serverconfig.Schema{}, s.explainRefusal(err, s.path, `"read"`)
	}

	schema, err := serverconfig.ParseHelp(help)
	switch {
	case errors.Is(err, serverconfig.ErrNotReadable):
		return schema, condition.Problemf(v1beta1.ReasonInvalidSpec,
			"the operator cannot manage %s: the path must support both writes and reads. "+
				"Send the request once, either manually or from an initialize block in the server's configuration", s.path)
	case err != nil:
		return schema, condition.Problemf(v1beta1.ReasonInvalidSpec,
			"the server at %s returned no parameter schema for %s: correct the path",
			s.login.Address, s.path)
	}
	return schema, nil
}

// read returns nil if nothing exists at the path.
func (s server) read(ctx context.Context) (serverconfig.Values, error) {
	response, err := s.inNamespace().Read(ctx, s.path)
	var refused *vaultclient.Refused
	isAbsent := errors.As(err, &refused) && !refused.NoRoute() && serverconfig.MeansAbsent(s.path, refused.Status)
	if isAbsent {
		return nil, nil
	}
	if err != nil {
		return nil, s.explainRefusal(err, s.path, `"read"`)
	}

	if response == nil {
		return nil, nil
	}
	return response.Data, nil
}

func (s server) write(ctx context.Context, request serverconfig.Request) error {
	_, err := s.inNamespace().Write(ctx, request.Path, request.Body)
	return s.explainRefusal(err, request.Path, `"create", "update"`)
}

func (s server) delete(ctx context.Context) error {
	err := s.inNamespace().Delete(ctx, s.path)
	var refused *vaultclient.Refused
	if errors.As(err, &refused) && refused.Status == http.StatusNotFound {
		return nil
	}
	return s.explainRefusal(err, s.path, `"delete"`)
}

// explainRefusal explains a refusal of a request that needs the given capabilities. Other errors pass unchanged.
func (s server) explainRefusal(err error, path, capabilities string) error {
	var refused *vaultclient.Refused
	if !errors.As(err, &refused) {
		return err
	}

	if strings.HasPrefix(path, "sys/auth/") {
		capabilities += `, "sudo"`
	}

	var problem *condition.Problem
	switch {
	case refused.Status == http.StatusForbidden:
		problem = condition.Problemf(v1beta1.ReasonPermissionDenied,
			"role %q has no permission for %s: give the role a policy with path %q { capabilities = [%s] }",
			s.login.Role, path, path, capabilities)
	case refused.NoRoute():
		problem = condition.Problemf(v1beta1.ReasonMountNotFound,
			"nothing is mounted at %s on %s: create the mount, for example with a VaultConfig, or correct the spec",
			path, s.login.Address)
	default:
		problem = condition.Problemf(v1beta1.ReasonWriteRefused, "the server rejected the request for %s: %s", path, refused)
	}
	problem.Cause = refused
	return problem
}
