package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"time"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/kube"
)

// The labels of generated objects. They take precedence over extra_labels.
const (
	managedByLabel = "app.kubernetes.io/managed-by"
	markLabel      = "strongroom/lease"
)

// issuance is the work in Kubernetes for one lease.
type issuance struct {
	cluster *cluster
	role    *role
	request *credsRequest
	record  leaseRecord
	lease   *engine.Lease
	creds   *Credentials
}

// issue runs its checks first, so that their failure leaves nothing to revoke. After a later error, revocation cleans up.
func (b *backend) issue(ctx context.Context, is *issuance) error {
	ctx, cancel := context.WithTimeout(ctx, b.timeout)
	defer cancel()

	if err := is.checkNamespace(ctx); err != nil {
		return engine.NothingDone{Err: err}
	}
	if err := is.checkNamesFree(ctx); err != nil {
		return engine.NothingDone{Err: err}
	}

	if err := b.createObjects(ctx, is); err != nil {
		return err
	}

	// A shorter lease is still enforced: revocation deletes the generated account, which invalidates the token.
	ttl := max(is.lease.TTL, kube.MinTokenTTL)
	account := kube.Account{Namespace: is.creds.Namespace, Name: is.creds.Name}
	token, granted, err := is.cluster.CreateAccountToken(ctx, account, ttl, is.request.Audiences)
	if err != nil {
		return is.cluster.explain(err)
	}

	is.creds.Token = token
	is.lease.TTL = min(is.lease.TTL, granted)
	return nil
}

// checkNamespace applies the role's selector to a namespace that the role does not list.
func (is *issuance) checkNamespace(ctx context.Context) error {
	namespace := is.request.Namespace
	if is.role.listsNamespace(namespace) {
		return nil
	}

	selector, err := kube.ParseSelector(is.role.Selector, namespacesParam)
	if err != nil {
		return errNamespace(namespace)
	}

	namespaceLabels, err := is.cluster.NamespaceLabels(ctx, "", namespace)
	if errors.Is(err, kube.ErrNotFound) {
		return errNamespace(namespace)
	}
	if err != nil {
		return is.cluster.explain(err)
	}
	if !selector.Matches(labels.Set(namespaceLabels)) {
		return errNamespace(namespace)
	}
	return nil
}

// checkNamesFree also proves that the engine may read the objects. Otherwise it could create them but never revoke them.
func (is *issuance) checkNamesFree(ctx context.Context) error {
	for _, ref := range is.record.Objects {
		existing, err := is.cluster.Get(ctx, ref)
		if err != nil {
			return is.cluster.explain(err)
		}
		if existing != nil {
			return engine.Invalidf("the %s already exists: "+
				"use a name_template that generates unique names, for example one that includes {{random 8 | lowercase}}", ref)
		}
	}
	return nil
}

// createObjects makes the first object the owner of the others, where Kubernetes allows it.
// The garbage collector then removes an object that arrives after the lease is gone.
func (b *backend) createObjects(ctx context.Context, is *issuance) error {
	var owners []kube.Object
	for i, ref := range is.record.Objects {
		m, err := is.manifest(ref)
		if err != nil {
			return err
		}
		// A namespaced object cannot own a cluster-scoped one.
		if first := is.record.Objects[0]; first.Namespace == "" || ref.Namespace != "" {
			m.Metadata.Owners = owners
		}

		// The wall clock, unlike the context's timer, advances while a machine is suspended.
		if b.now().Unix() >= is.record.Deadline {
			return engine.Errorf(engine.Unavailable, "the request took too long, so the %s was not created: try again", ref)
		}

		b.markInFlight(&is.record)
		uid, err := is.cluster.Create(ctx, ref, m)
		outcomeKnown := err == nil || isRefusal(err)
		if outcomeKnown {
			b.clearInFlight(&is.record)
		}
		if err != nil {
			return is.cluster.explain(err)
		}

		if i == 0 {
			owners = []kube.Object{{APIVersion: ref.APIVersion(), Kind: ref.Kind, Name: ref.Name, UID: uid}}
		}
	}
	return nil
}

// isRefusal reports whether a request certainly had no effect. A timeout or a server error leaves that open.
func isRefusal(err error) bool {
	e, ok := errors.AsType[*kube.StatusError](err)
	return ok && e.Reason != "" && e.Status < http.StatusInternalServerError
}

func (is *issuance) manifest(ref kube.Ref) (m kube.Manifest, err error) {
	m.Metadata = kube.Metadata{Labels: map[string]string{}, Annotations: is.role.Annotations}
	maps.Copy(m.Metadata.Labels, is.role.Labels)
	m.Metadata.Labels[managedByLabel] = "strongroom"
	m.Metadata.Labels[markLabel] = is.record.Mark

	switch ref.Kind {
	case kube.Role, kube.ClusterRole:
		m.Rules, err = kube.ParseRules(is.role.Rules)
	case kube.RoleBinding, kube.ClusterRoleBinding:
		m.RoleRef = &kube.Ref{Kind: is.role.RoleType, Name: cmp.Or(is.role.RoleName, ref.Name)}
		m.Subjects = []kube.Ref{kube.NewRef(kube.ServiceAccount, is.creds.Namespace, is.creds.Name)}
	}
	return m, err
}

// markInFlight records that a create for l may still arrive, and prunes expired entries.
func (b *backend) markInFlight(l *leaseRecord) {
	b.mu.Lock()
	defer b.mu.Unlock()

	now := b.now()
	maps.DeleteFunc(b.inFlight, func(_ string, until time.Time) bool { return now.After(until) })
	b.inFlight[l.Mark] = l.lastArrival()
}

func (b *backend) clearInFlight(l *leaseRecord) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.inFlight, l.Mark)
}
