package vaultconfig

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/client/serverconfig"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

// claimIndex indexes resources by claimKey.
const claimIndex = "status.claim"

// fullPath returns the claimed path relative to the root namespace. claim.Path may itself start with a namespace.
func fullPath(claim *v1beta1.PathClaim) string {
	return vaultclient.NamespacePrefix(claim.Namespace) + claim.Path
}

// claimKey is the same for all claims that might name the same object.
func claimKey(claim *v1beta1.PathClaim) string { return strings.ToLower(fullPath(claim)) }

// foldedName matches paths that end in a case-insensitive name: a policy, an identity, or an auth method's role or user. Token roles
// (auth/token/roles/) are case-sensitive. An LDAP mount can be too, but its paths do not show that.
var foldedName = regexp.MustCompile(
	`(?:^|/)(?:sys/policies/acl/(.+)|(?:auth/.+/(?:role|users|groups|certs)|identity/(?:entity|group)/name)/([^/]+))$`)

// samePath reports whether two claims certainly name the same object. Namespaces, mounts and many names in a
// mount are case-sensitive, so the right to write one spelling says nothing about another.
func samePath(a, b *v1beta1.PathClaim) bool {
	fold := func(path string) string {
		match := foldedName.FindStringSubmatch(path)
		if match == nil {
			return path
		}
		name := match[1] + match[2] // only one of the two groups matches
		return strings.TrimSuffix(path, name) + strings.ToLower(name)
	}
	return fold(fullPath(a)) == fold(fullPath(b))
}

// targetNamespace returns the namespace that a resource writes to, without outer slashes. A spec.namespace of only
// slashes names no namespace, so the login's applies.
func targetNamespace(spec *v1beta1.ManagedSpec, login vaultclient.Login) (string, error) {
	// The client resolves "..", so such a mount could return a token for a different namespace than the login's.
	if _, err := serverconfig.CleanPath(login.Mount); err != nil {
		return "", invalidSpec(fmt.Errorf("the mount of the VaultAuth: %w", err))
	}

	requested := cmp.Or(strings.Trim(spec.Namespace, "/"), login.Namespace)
	namespace := strings.TrimSuffix(vaultclient.NamespacePrefix(requested), "/")
	if namespace == "" {
		return "", nil
	}
	if _, err := serverconfig.CleanPath(namespace); err != nil {
		return "", invalidSpec(fmt.Errorf("the Vault namespace %w", err))
	}
	return namespace, nil
}

// lacksNamespace reports whether the claim is for "namespace: /", and was stored before claims were authorized. Such a claim names
// the root namespace, but the resource wrote to the namespace of its login.
func lacksNamespace(object resource) bool {
	spec, status := object.Managed()
	isOldRootClaim := status.Claim != nil && !status.Claim.Authorized && status.Claim.Namespace == ""
	isOnlySlashes := spec.Namespace != "" && strings.Trim(spec.Namespace, "/") == ""
	return isOldRootClaim && isOnlySlashes
}

func claimOf(object resource) *v1beta1.PathClaim {
	_, status := object.Managed()
	return status.Claim
}

// serviceHost matches the name of a Service with its optional suffixes.
var serviceHost = regexp.MustCompile(`^([^.]+\.[^.]+)\.svc(?:\.cluster\.local\.?)?$`)

// sameAddress ignores the case of the host, a default port, and the optional suffixes of a Service's name.
func sameAddress(a, b string) bool {
	canonical := func(address string) string {
		u, err := url.Parse(address)
		if err != nil {
			return address
		}

		host := serviceHost.ReplaceAllString(strings.ToLower(u.Hostname()), "$1")
		port := cmp.Or(u.Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme])
		return u.Scheme + "://" + net.JoinHostPort(host, port) + strings.TrimRight(u.Path, "/")
	}
	return canonical(a) == canonical(b)
}

func sameServer(a, b *v1beta1.PathClaim) bool {
	sameCluster := a.ClusterID != "" && a.ClusterID == b.ClusterID
	return sameAddress(a.Address, b.Address) || sameCluster
}

// claimant is another resource that claims the same path.
type claimant struct {
	resource
	kind string
	// verified is false if the rival is in another Kubernetes namespace, and its claim is unauthorized or has another address. Its tenant
	// may run a server that imitates the cluster ID and grants everything, so such a claim must not block a working resource.
	// It still prevents adopting a path that the rival manages, because the rival may be legitimate.
	verified bool
}

func (r claimant) String() string { return r.kind + " " + client.ObjectKeyFromObject(r).String() }

// byClaim selects the resources that claim the same path, on any server.
func byClaim(claim *v1beta1.PathClaim) client.ListOption {
	return client.MatchingFields{claimIndex: claimKey(claim)}
}

func (r *Reconciler) list(ctx context.Context, of kind, options ...client.ListOption) ([]resource, error) {
	list := of.newList()
	if err := r.Client.List(ctx, list, options...); err != nil {
		return nil, fmt.Errorf("list %s: %w", of.name, err)
	}

	var resources []resource
	err := meta.EachListItem(list, func(item runtime.Object) error {
		resources = append(resources, item.(resource))
		return nil
	})
	return resources, err
}

// otherClaimants lists the other resources that claim the path of object, oldest first.
func (r *Reconciler) otherClaimants(ctx context.Context, object resource) ([]claimant, error) {
	claim := claimOf(object)
	var rivals []claimant
	for _, each := range kinds() {
		claimants, err := r.list(ctx, each, byClaim(claim))
		if err != nil {
			return nil, err
		}

		for _, other := range claimants {
			theirs := claimOf(other)
			if other.GetUID() == object.GetUID() || !sameServer(claim, theirs) {
				continue
			}

			switch {
			case other.GetNamespace() == object.GetNamespace(): // one tenant, so a possible conflict is worth reporting
				rivals = append(rivals, claimant{resource: other, kind: each.name, verified: true})
			case samePath(claim, theirs) && !lacksNamespace(other):
				verified := theirs.Authorized && sameAddress(claim.Address, theirs.Address)
				rivals = append(rivals, claimant{resource: other, kind: each.name, verified: verified})
			}
		}
	}

	slices.SortFunc(rivals, func(a, b claimant) int { return compareAge(a, b) })
	return rivals, nil
}

func compareAge(a, b client.Object) int {
	return cmp.Or(a.GetCreationTimestamp().Compare(b.GetCreationTimestamp().Time), cmp.Compare(a.GetUID(), b.GetUID()))
}

// ownsInsteadOf reports whether the rival owns the path, and object must yield to it. exists is true if the server has the path.
func (r claimant) ownsInsteadOf(object resource, exists bool) bool {
	if !claimOf(r).Owned {
		return false
	}
	if claimOf(object).Owned { // of two owners, the older one wins
		return r.verified && compareAge(r, object) < 0
	}
	return r.verified || exists
}

// resolveConflict decides whether object may write, and which conflict it reports. The owner of a path keeps writing, so that a second
// resource cannot disable drift correction. If verified rivals claim a path without an owner, none writes. Sharding or a change of
// address can produce two owners, and then the older one wins.
func resolveConflict(object resource, rivals []claimant, exists bool) (mayWrite bool, conflict *condition.Problem) {
	const advice = "delete one of the two resources, but first set its deletionPolicy to Retain"

	claim := claimOf(object)
	for _, other := range rivals {
		if other.ownsInsteadOf(object, exists) {
			return false, condition.Problemf(v1beta1.ReasonPathConflict,
				"%s already manages %s, so this resource writes nothing: %s", other, claim.Path, advice)
		}
	}

	for _, other := range rivals {
		switch {
		case other.verified && claim.Owned:
			return true, condition.Problemf(v1beta1.ReasonPathConflict,
				"%s also claims %s, but this resource continues to manage that path: %s", other, claim.Path, advice)
		case other.verified:
			return false, condition.Problemf(v1beta1.ReasonPathConflict,
				"%s also claims %s, so neither resource writes to the path: %s", other, claim.Path, advice)
		}
	}
	return true, nil
}
