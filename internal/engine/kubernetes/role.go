package kubernetes

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/validate/content"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/nametemplate"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/kube"
)

const (
	rolePrefix      = "role/"
	namespacesParam = "allowed_kubernetes_namespaces"
	// defaultTemplate generates names of the same form as Vault's.
	defaultTemplate = `{{ printf "v-%s-%s-%s-%s" (.DisplayName | truncate 8) (.RoleName | truncate 8) (unix_time) (random 24) | truncate 62 | lowercase }}`
)

// role is a stored role. Exactly one of ServiceAccount, RoleName and Rules is set.
type role struct {
	Name           string            `json:"-" param:"name,readonly"`
	Namespaces     []string          `json:"allowed_kubernetes_namespaces" help:"Namespaces in which tokens may be generated. \"*\" allows all."`
	Selector       string            `json:"allowed_kubernetes_namespace_selector" help:"Label selector, in JSON or YAML, for additional namespaces in which tokens may be generated."`
	ServiceAccount string            `json:"service_account_name" help:"Existing service account to generate tokens for. These tokens cannot be revoked."`
	RoleName       string            `json:"kubernetes_role_name" help:"Existing Role or ClusterRole to bind a generated service account to."`
	Rules          string            `json:"generated_role_rules" help:"Rules in JSON or YAML. Each generated service account gets its own Role or ClusterRole with these rules."`
	RoleType       string            `json:"kubernetes_role_type" default:"Role" enum:"Role,ClusterRole" help:"Kind of the existing or generated Kubernetes role."`
	AllowCluster   bool              `json:"allow_cluster_role_binding,omitempty" param:",omitempty" help:"Let callers request a ClusterRoleBinding even if allowed_kubernetes_namespaces does not include \"*\". A ClusterRoleBinding applies in every namespace."`
	NameTemplate   string            `json:"name_template" help:"Template for the name of the generated service account, role and binding."`
	DefaultTTL     int64             `json:"token_default_ttl" param:",seconds" help:"Lifetime of a token. 0 uses the mount's default."`
	MaxTTL         int64             `json:"token_max_ttl" param:",seconds" help:"Longest lifetime that a caller may request. 0 uses the mount's maximum."`
	Audiences      []string          `json:"token_default_audiences" help:"Default audiences of a token. If empty, the API server's audiences are used."`
	Labels         map[string]string `json:"extra_labels" help:"Labels to add to the Kubernetes objects that the engine generates."`
	Annotations    map[string]string `json:"extra_annotations" help:"Annotations to add to the Kubernetes objects that the engine generates."`
}

// engineRole names a role's response in the OpenAPI document.
type engineRole role

func (b *backend) readRole(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	r, err := b.roles.Named(ctx, req)
	if err != nil {
		return nil, err
	}
	shown := *r
	shown.Name = req.Data.String("name")
	return &engine.Response{Data: param.Show(&shown)}, nil
}

func (b *backend) writeRole(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	return b.roles.Write(ctx, req, param.New[role](), func(r *role) ([]string, error) {
		if err := param.Update(req.Data, r); err != nil {
			return nil, err
		}
		r.normalize()

		if err := r.validate(); err != nil {
			return nil, err
		}
		if err := r.validateDocuments(); err != nil {
			return nil, err
		}
		return nil, r.validateMetadata()
	})
}

// normalize converts values to the form that Vault returns. It copies the lists, because the cached role shares them.
func (r *role) normalize() {
	var namespaces []string
	for _, ns := range r.Namespaces {
		namespaces = append(namespaces, strings.ToLower(ns))
	}
	slices.Sort(namespaces)
	r.Namespaces = slices.Compact(namespaces)
	r.Audiences = slices.Compact(slices.Sorted(slices.Values(r.Audiences)))

	switch strings.ToLower(r.RoleType) {
	case "", "role":
		r.RoleType = kube.Role
	case "clusterrole":
		r.RoleType = kube.ClusterRole
	}
}

func (r *role) validate() error {
	modes := slices.DeleteFunc([]string{r.ServiceAccount, r.RoleName, r.Rules}, func(s string) bool { return s == "" })
	switch {
	case len(r.Namespaces) == 0 && r.Selector == "":
		return engine.Invalidf("the role does not allow any namespace: " +
			"set allowed_kubernetes_namespaces or allowed_kubernetes_namespace_selector")
	case len(modes) != 1:
		return engine.Invalidf(`set exactly one of service_account_name, kubernetes_role_name and generated_role_rules; ` +
			`to switch an existing role to another of these fields, set the previous field to ""`)
	case r.RoleType != kube.Role && r.RoleType != kube.ClusterRole:
		return engine.Invalidf("kubernetes_role_type must be Role or ClusterRole")
	case r.MaxTTL > 0 && r.DefaultTTL > r.MaxTTL:
		return engine.Invalidf("token_default_ttl cannot be greater than token_max_ttl")
	case r.ServiceAccount != "" && len(content.IsDNS1123Subdomain(r.ServiceAccount)) > 0:
		return engine.Invalidf("service_account_name %q is not a valid name: %s", r.ServiceAccount, nameRule)
	}
	return nil
}

const nameRule = `use at most 253 lowercase letters, digits, "-" and ".", with a letter or digit at each end`

func (r *role) validateDocuments() error {
	if _, err := kube.ParseSelector(r.Selector, namespacesParam); r.Selector != "" && err != nil {
		return engine.Invalidf(`invalid allowed_kubernetes_namespace_selector: %v; an example is {"matchLabels":{"team":"a"}}`, err)
	}
	if _, err := kube.ParseRules(r.Rules); r.Rules != "" && err != nil {
		return engine.Invalidf(`invalid generated_role_rules: %v; `+
			`an example is {"rules":[{"apiGroups":[""],"resources":["pods"],"verbs":["list"]}]}`, err)
	}
	if _, err := nametemplate.Parse(cmp.Or(r.NameTemplate, defaultTemplate)); err != nil {
		return engine.Invalidf("invalid name_template: %v", err)
	}
	return nil
}

func (r *role) validateMetadata() error {
	for key, value := range r.Labels {
		if problems := append(content.IsLabelKey(key), content.IsLabelValue(value)...); len(problems) > 0 {
			return engine.Invalidf("extra_labels: %q: %s", key, problems[0])
		}
	}
	for key := range r.Annotations {
		if problems := content.IsLabelKey(strings.ToLower(key)); len(problems) > 0 {
			return engine.Invalidf("extra_annotations: %q: %s", key, problems[0])
		}
	}
	return nil
}

// listsNamespace reports whether allowed_kubernetes_namespaces covers namespace. Only "*" by itself is a wildcard.
func (r *role) listsNamespace(namespace string) bool {
	return slices.Contains(r.Namespaces, "*") || slices.Contains(r.Namespaces, namespace)
}

func (r *role) generateName(displayName, roleName string) (string, error) {
	t, err := nametemplate.Parse(cmp.Or(r.NameTemplate, defaultTemplate))
	if err != nil {
		return "", engine.Invalidf("the role's name_template failed: %v", err)
	}
	name, err := nametemplate.Execute(t, struct{ DisplayName, RoleName string }{nameSafe(displayName), nameSafe(roleName)})
	if err != nil {
		return "", engine.Invalidf("the role's name_template failed: %v", err)
	}

	if len(content.IsDNS1123Subdomain(name)) > 0 {
		return "", engine.Invalidf("the role's name_template generates the invalid name %.300q: %s", name, nameRule)
	}
	return name, nil
}

// nameSafe makes s valid in a Kubernetes name. Display names often contain "@" or "_".
func nameSafe(s string) string {
	return strings.Map(func(r rune) rune {
		isLetter := r >= 'a' && r <= 'z'
		isDigit := r >= '0' && r <= '9'
		if isLetter || isDigit {
			return r
		}
		return '-'
	}, strings.ToLower(s))
}
