package vaultconfig

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/operator/condition"
)

// claimIndex finds resources by the path that they claim.
const claimIndex = "status.claim"

// claimKey ignores case, as servers do for the names of policies and most roles. The namespace "root" is the same as none.
func claimKey(claim *v1beta1.PathClaim) string {
	namespace := strings.TrimPrefix(claim.Namespace+"/", "root/")
	return strings.ToLower(strings.TrimPrefix(namespace+claim.Path, "/"))
}

func claimOf(object resource) *v1beta1.PathClaim {
	_, status := object.Managed()
	return status.Claim
}

// sameAddress ignores the optional suffixes of a Service's name.
func sameAddress(a, b string) bool {
	short := strings.NewReplacer(".svc.cluster.local:", ":", ".svc:", ":")
	return strings.EqualFold(short.Replace(a), short.Replace(b))
}

func sameServer(a, b *v1beta1.PathClaim) bool {
	return sameAddress(a.Address, b.Address) || a.ClusterID != "" && a.ClusterID == b.ClusterID
}

// rival is another resource that claims the same path.
type rival struct {
	resource
	kind string
	// verified is false for a resource of another namespace with another address. Its tenant may run a server that
	// imitates the cluster ID and grants everything, so such a claim must not obstruct a resource that works.
	verified bool
}

func (r rival) String() string { return r.kind + " " + client.ObjectKeyFromObject(r).String() }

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

// rivals lists the other resources that claim the path of object, oldest first.
func (r *Reconciler) rivals(ctx context.Context, object resource) ([]rival, error) {
	claim := claimOf(object)
	var rivals []rival
	for _, each := range kinds() {
		claimants, err := r.list(ctx, each, byClaim(claim))
		if err != nil {
			return nil, err
		}
		for _, other := range claimants {
			if other.GetUID() != object.GetUID() && sameServer(claim, claimOf(other)) {
				verified := other.GetNamespace() == object.GetNamespace() || sameAddress(claim.Address, claimOf(other).Address)
				rivals = append(rivals, rival{other, each.name, verified})
			}
		}
	}
	slices.SortFunc(rivals, func(a, b rival) int { return compareAge(a, b) })
	return rivals, nil
}

func compareAge(a, b client.Object) int {
	return cmp.Or(a.GetCreationTimestamp().Compare(b.GetCreationTimestamp().Time), cmp.Compare(a.GetUID(), b.GetUID()))
}

// arbitrate decides whether object may write, and what it reports about its rivals. The owner of a path keeps writing,
// so that a second resource cannot switch off drift correction. Without an owner, nobody writes. Two owners can arise
// between shards or after a change of address; the older one stays.
func arbitrate(object resource, rivals []rival, exists bool) (mayWrite bool, conflict *condition.Problem) {
	claim := claimOf(object)
	for _, other := range rivals {
		ownsInstead := claimOf(other).Owned && (other.verified && (!claim.Owned || compareAge(other, object) < 0) || !claim.Owned && exists)
		if ownsInstead {
			return false, condition.Problemf(v1beta1.ReasonPathConflict, "%s already manages %s, so this resource writes nothing: delete one of the two resources", other, claim.Path)
		}
	}
	for _, other := range rivals {
		switch {
		case other.verified && claim.Owned:
			return true, condition.Problemf(v1beta1.ReasonPathConflict, "%s also claims %s, but this resource continues to manage that path: delete one of the two resources", other, claim.Path)
		case other.verified:
			return false, condition.Problemf(v1beta1.ReasonPathConflict, "%s also claims %s, so neither resource writes to the path: delete one of the two resources", other, claim.Path)
		}
	}
	return true, nil
}
