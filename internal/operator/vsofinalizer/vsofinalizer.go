// Package vsofinalizer removes the finalizers that the Vault Secrets Operator left on resources. Once that operator is gone, they would
// block every deletion.
//
// Such a finalizer guarantees that a lease or certificate is revoked. A resource that needs this gets syncer.Finalizer in the same write.
// A resource that is already being deleted cannot get one, so package syncer revokes and then removes the old finalizer.
package vsofinalizer

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/fairqueue"
	"github.com/strongroom/strongroom/internal/operator/instant"
	"github.com/strongroom/strongroom/internal/operator/kinds/vaultauth"
	"github.com/strongroom/strongroom/internal/operator/syncer"
)

const (
	// removalInterval is the minimum time between removals from one resource. If the old operator still runs, it adds its finalizer again,
	// and the two must not flood the API server.
	removalInterval = 10 * time.Minute
	// revocationPoll is how often to check whether pending revocations still need a deleted login object.
	revocationPoll = 2 * time.Second
)

// +kubebuilder:rbac:groups=secrets.hashicorp.com,resources=secrettransformations;vaultauthglobals;vaultauths;vaultconnections,verbs=patch

// Remover removes the old finalizers.
type Remover struct {
	Client client.Client
	Auths  vaultauth.Resolver
	Events events.EventRecorder
	Hub    *instant.Hub

	removed *cache.Expiring // types.UID → struct{}, for removalInterval
}

// Register adds a controller for each kind that both operators have.
func (r *Remover) Register(mgr ctrl.Manager) error {
	r.removed = cache.NewExpiring()
	kinds := map[string]client.Object{
		"VaultConnection":      &v1beta1.VaultConnection{},
		"VaultAuth":            &v1beta1.VaultAuth{},
		"VaultAuthGlobal":      &v1beta1.VaultAuthGlobal{},
		"VaultStaticSecret":    &v1beta1.VaultStaticSecret{},
		"VaultDynamicSecret":   &v1beta1.VaultDynamicSecret{},
		"VaultPKISecret":       &v1beta1.VaultPKISecret{},
		"SecretTransformation": &v1beta1.SecretTransformation{},
	}

	for kind, empty := range kinds {
		reconciler := reconcile.Func(func(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
			object := empty.DeepCopyObject().(client.Object) //nolint:forcetypeassert // a copy has the same type
			return r.reconcile(ctx, request.NamespacedName, object)
		})

		name := strings.ToLower(kind) + "_vso_finalizer"
		watcher := r.Hub.Watcher(name)
		err := ctrl.NewControllerManagedBy(mgr).Named(name).
			For(empty, builder.WithPredicates(predicate.NewPredicateFuncs(hasOldFinalizer))).
			WatchesRawSource(watcher.Source()).
			WithOptions(fairqueue.Options(1)).
			Complete(watcher.Guard(reconciler))
		if err != nil {
			return fmt.Errorf("register the controller that removes old finalizers from %s: %w", kind, err)
		}
	}
	return nil
}

func hasOldFinalizer(object client.Object) bool {
	return slices.ContainsFunc(object.GetFinalizers(), syncer.IsVSOFinalizer)
}

func (r *Remover) reconcile(ctx context.Context, name types.NamespacedName, object client.Object) (reconcile.Result, error) {
	if err := r.Client.Get(ctx, name, object); err != nil {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	if !hasOldFinalizer(object) {
		return reconcile.Result{}, nil
	}

	deleted := !object.GetDeletionTimestamp().IsZero()
	_, fillsSecret := object.(syncer.Object)
	_, addedAgain := r.removed.Get(object.GetUID())
	switch {
	case deleted && fillsSecret:
		return reconcile.Result{}, nil // package syncer revokes, and then removes the finalizer
	case deleted:
		needed, err := r.neededForRevocation(ctx, object)
		if err != nil {
			return reconcile.Result{}, err
		}
		if needed {
			return reconcile.Result{RequeueAfter: revocationPoll}, nil
		}
	case object.GetAnnotations()[v1beta1.DryRunAnnotation] == "true":
		return reconcile.Result{}, nil
	case addedAgain:
		r.Events.Eventf(object, nil, corev1.EventTypeWarning, "OldOperatorRunning", "Migrate",
			"something added the Vault Secrets Operator's finalizer back to this resource: "+
				"stop the Vault Secrets Operator, or remove the finalizer from your manifest")
		return reconcile.Result{RequeueAfter: removalInterval}, nil
	}
	return reconcile.Result{}, r.remove(ctx, object)
}

func (r *Remover) remove(ctx context.Context, object client.Object) error {
	before := object.DeepCopyObject().(client.Object) //nolint:forcetypeassert // a copy has the same type
	object.SetFinalizers(slices.DeleteFunc(object.GetFinalizers(), syncer.IsVSOFinalizer))
	if needsFinalizer(object) {
		controllerutil.AddFinalizer(object, syncer.Finalizer)
	}

	err := r.Client.Patch(ctx, object, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}))
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
		return nil // a conflicting write triggers the next attempt
	}
	if err != nil {
		return fmt.Errorf("remove the finalizer of the Vault Secrets Operator: %w", err)
	}

	r.removed.Set(object.GetUID(), struct{}{}, removalInterval)
	return nil
}

// needsFinalizer reports whether the spec asks for cleanup on deletion.
func needsFinalizer(object client.Object) bool {
	switch resource := object.(type) {
	case *v1beta1.VaultDynamicSecret:
		return resource.Spec.Revoke
	case *v1beta1.VaultPKISecret:
		return resource.Spec.Revoke || resource.Spec.Clear
	}
	return false
}

// neededForRevocation reports whether a resource that is being deleted has yet to revoke, and logs in through object.
func (r *Remover) neededForRevocation(ctx context.Context, object client.Object) (bool, error) {
	leases := &v1beta1.VaultDynamicSecretList{}
	certificates := &v1beta1.VaultPKISecretList{}
	for _, list := range []client.ObjectList{leases, certificates} {
		if err := r.Client.List(ctx, list, client.UnsafeDisableDeepCopy); err != nil {
			return false, fmt.Errorf("list the resources with pending revocations: %w", err)
		}
	}

	needsObject := func(resource client.Object, authRef string) bool {
		isPending := !resource.GetDeletionTimestamp().IsZero() && syncer.AwaitsRelease(resource)
		return isPending && r.Auths.DependsOn(ctx, resource.GetNamespace(), authRef, object)
	}
	for _, lease := range leases.Items {
		if lease.Spec.Revoke && needsObject(&lease, lease.Spec.VaultAuthRef) {
			return true, nil
		}
	}
	for _, certificate := range certificates.Items {
		if certificate.Spec.Revoke && needsObject(&certificate, certificate.Spec.VaultAuthRef) {
			return true, nil
		}
	}
	return false, nil
}
