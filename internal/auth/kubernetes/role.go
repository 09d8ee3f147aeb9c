package kubernetes

import (
	"context"
	"fmt"
	"slices"

	"github.com/ryanuber/go-glob"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/kube"
)

const (
	roleFolder  = "role/"
	aliasByUID  = "serviceaccount_uid"
	aliasByName = "serviceaccount_name"
)

// role says which service accounts may log in, as it is stored.
type role struct {
	Names       []string   `json:"bound_service_account_names" help:"Service accounts that may log in. * is a wildcard."`
	Namespaces  []string   `json:"bound_service_account_namespaces" help:"Kubernetes namespaces whose service accounts may log in. * is a wildcard. Writing this list removes bound_service_account_namespace_selector, unless you send that too."`
	Selector    string     `json:"bound_service_account_namespace_selector,omitempty" help:"Label selector in JSON or YAML. Service accounts in matching namespaces may also log in. If you set a selector, the reviewer token needs permission to get namespaces."`
	Audience    string     `json:"audience" param:",omitempty" help:"Audience that the token must have."` // "": the API server's own
	AliasSource string     `json:"alias_name_source" enum:"serviceaccount_uid,serviceaccount_name" default:"serviceaccount_uid" help:"Source of the entity alias's name: serviceaccount_uid (the default) or serviceaccount_name."`
	Token       auth.Token `json:"token"`
}

// roleInfo names a role's answer in the OpenAPI document.
type roleInfo role

// writeRole makes a role, or changes what the caller gives of one.
func (m *Method) writeRole(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	return m.roles.Write(ctx, req, param.New[role](), func(r *role) ([]string, error) {
		before := r.Token
		if err := r.update(req.Data); err != nil {
			return nil, err
		}
		var warnings []string
		if r.Audience == "" {
			warnings = append(warnings, fmt.Sprintf("Role %q has no audience, so it accepts tokens that were issued for the Kubernetes API server itself. "+
				"If your clients can request tokens for a dedicated audience, set that audience on the role.", req.Data.String("name")))
		}
		return append(warnings, r.Token.Warnings(m.mount, before)...), nil
	})
}

func (r *role) update(d engine.Data) error {
	if d.Has("bound_service_account_namespaces") { // as in Vault, a new list alone also removes the selector, which would allow more
		r.Selector = ""
	}
	if err := param.Update(d, r); err != nil {
		return err
	}
	if _, err := kube.ParseSelector(r.Selector, namespacesParam); r.Selector != "" && err != nil {
		return engine.Invalidf(`invalid bound_service_account_namespace_selector: %v; an example is {"matchLabels":{"team":"a"}}`, err)
	}
	switch {
	case len(r.Names) == 0:
		return engine.Invalidf("%q cannot be empty; name the service accounts that may log in", "bound_service_account_names")
	case len(r.Namespaces) == 0 && r.Selector == "":
		return engine.Invalidf("%q cannot be empty; name the namespaces of these service accounts, or set bound_service_account_namespace_selector", "bound_service_account_namespaces")
	case len(r.Names) > 1 && slices.Contains(r.Names, "*"):
		return engine.Invalidf("bound_service_account_names: cannot mix %q with other values", "*")
	case len(r.Namespaces) > 1 && slices.Contains(r.Namespaces, "*"):
		return engine.Invalidf("bound_service_account_namespaces: cannot mix %q with other values", "*")
	case r.AliasSource != aliasByUID && r.AliasSource != aliasByName:
		return engine.Invalidf("invalid alias_name_source %q; it must be %s or %s", r.AliasSource, aliasByUID, aliasByName)
	}
	return r.Token.Complete()
}

// account is a service account.
type account struct{ Namespace, Name, UID string }

func matches(patterns []string, text string) bool {
	return text != "" && slices.ContainsFunc(patterns, func(p string) bool { return glob.Glob(p, text) })
}

// admits refuses a service account that the role's lists rule out. A namespace selector is left to checkNamespace.
func (r *role) admits(a account) error {
	if !matches(r.Names, a.Name) {
		return engine.Errorf(engine.Denied, "service account name not authorized")
	}
	if r.Selector == "" && !matches(r.Namespaces, a.Namespace) {
		return errNamespace()
	}
	return nil
}

// alias is the name of the caller's identity in this method.
func (r *role) alias(a account) string {
	if r.AliasSource == aliasByName {
		return a.Namespace + "/" + a.Name
	}
	return a.UID
}
