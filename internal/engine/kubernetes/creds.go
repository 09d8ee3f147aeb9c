package kubernetes

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"time"
	"uuid"

	"k8s.io/apimachinery/pkg/api/validate/content"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/kube"
)

type credsRequest struct {
	Namespace   string   `json:"kubernetes_namespace" help:"Namespace of the service account. Optional if the role allows exactly one namespace."`
	ClusterWide bool     `json:"cluster_role_binding" help:"Bind the ClusterRole in every namespace, with a ClusterRoleBinding."`
	TTL         int64    `json:"ttl" param:",seconds" help:"Lifetime of the token. 0 uses the role's default."`
	Audiences   []string `json:"audiences" help:"Audiences of the token. The default is the role's audiences."`
}

// Credentials is the response with a token.
type Credentials struct {
	Name      string `json:"service_account_name"`
	Namespace string `json:"service_account_namespace"`
	Token     string `json:"service_account_token"`
}

// creds plans a lease. Nothing is sent to Kubernetes before that lease is durable.
func (b *backend) creds(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("name")
	r, err := b.roles.Load(ctx, req, name)
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, engine.Invalidf("role %q does not exist", name)
	}

	in, err := param.Decode[credsRequest](req.Data)
	if err != nil {
		return nil, err
	}
	if err := r.applyRestrictions(in); err != nil {
		return nil, err
	}

	lease, warnings, err := r.newLease(in, req.Mount)
	if err != nil {
		return nil, err
	}
	c, err := b.configuredCluster(ctx, req.Storage)
	if err != nil {
		return nil, err
	}

	is := &issuance{cluster: c, role: r, request: in, lease: lease, creds: &Credentials{Name: r.ServiceAccount, Namespace: in.Namespace}}
	if r.ServiceAccount == "" {
		is.creds.Name, err = r.generateName(req.Caller.DisplayName, name)
		if err != nil {
			return nil, err
		}
		is.record = leaseRecord{
			Objects:  r.objects(in, is.creds.Name),
			Cluster:  c.id,
			Mark:     uuid.NewV4().String(),
			Creator:  b.id,
			Deadline: b.now().Add(b.timeout).Unix() + 1, // rounded up
		}
	}

	lease.Revoke, err = json.Marshal(is.record)
	if err != nil {
		return nil, err
	}
	lease.Act = func(ctx context.Context) error { return b.issue(ctx, is) }
	return &engine.Response{Data: is.creds, Warnings: warnings, Lease: lease}, nil
}

// applyRestrictions applies the role's defaults and restrictions. The namespace selector needs an API call, so it is checked later.
func (r *role) applyRestrictions(in *credsRequest) error {
	allowsOneNamespace := len(r.Namespaces) == 1 && r.Selector == "" && !r.listsNamespace("*")
	if in.Namespace == "" && allowsOneNamespace {
		in.Namespace = r.Namespaces[0]
	}
	if len(in.Audiences) == 0 {
		in.Audiences = r.Audiences
	}

	switch {
	case in.Namespace == "":
		return engine.Invalidf("kubernetes_namespace is required, because the role allows more than one namespace")
	case len(content.IsDNS1123Label(in.Namespace)) > 0:
		return engine.Invalidf("kubernetes_namespace %.100q is not a valid namespace name", in.Namespace)
	case !r.listsNamespace(in.Namespace) && r.Selector == "":
		return errNamespace(in.Namespace)
	case in.ClusterWide && r.RoleType != kube.ClusterRole:
		return engine.Invalidf("cluster_role_binding needs a role with kubernetes_role_type=ClusterRole")
	case in.ClusterWide && r.restrictsClusterBinding():
		return engine.Invalidf("cluster_role_binding grants permissions in every namespace, but the role allows only some namespaces: " +
			"omit cluster_role_binding, or set allow_cluster_role_binding=true on the role")
	}
	return nil
}

// restrictsClusterBinding reports whether a ClusterRoleBinding is forbidden because it would exceed the role's namespaces.
func (r *role) restrictsClusterBinding() bool {
	return r.RoleType == kube.ClusterRole && r.ServiceAccount == "" && !r.listsNamespace("*") && !r.AllowCluster
}

func errNamespace(name string) error {
	return engine.Invalidf("the role does not allow the namespace %q: "+
		"see its allowed_kubernetes_namespaces and allowed_kubernetes_namespace_selector", name)
}

// newLease returns a lease with the requested lifetime, within the limits of the role and the mount.
func (r *role) newLease(in *credsRequest, m engine.Mount) (lease *engine.Lease, warnings []string, err error) {
	limit := m.MaxTTL
	if r.MaxTTL > 0 {
		limit = min(limit, time.Duration(r.MaxTTL)*time.Second)
	}

	requested := time.Duration(cmp.Or(in.TTL, r.DefaultTTL)) * time.Second
	ttl := cmp.Or(requested, min(m.DefaultTTL, limit))
	if ttl > limit {
		warnings = append(warnings,
			fmt.Sprintf("the TTL is capped at %s instead of %s, because of the maximum TTL of the role or mount", limit, ttl))
		ttl = limit
	}

	if r.ServiceAccount != "" && ttl < kube.MinTokenTTL {
		return nil, nil, engine.Invalidf("a TTL of %s is too short: a Kubernetes token is valid for at least 10 minutes. "+
			"Revoking a token early requires deleting its service account, and this role uses an existing account", ttl)
	}
	return &engine.Lease{TTL: ttl, MaxTTL: limit, Completes: true}, warnings, nil
}

// objects lists what a lease creates, in order. The binding comes last, so that it never grants access
// to someone else's account of the same name.
func (r *role) objects(in *credsRequest, name string) []kube.Ref {
	var refs []kube.Ref
	if r.Rules != "" {
		refs = append(refs, kube.NewRef(r.RoleType, in.Namespace, name))
	}
	return append(refs, kube.NewRef(kube.ServiceAccount, in.Namespace, name), kube.NewRef(bindingKind(in.ClusterWide), in.Namespace, name))
}

func bindingKind(clusterWide bool) string {
	if clusterWide {
		return kube.ClusterRoleBinding
	}
	return kube.RoleBinding
}
