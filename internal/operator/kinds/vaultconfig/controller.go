// Package vaultconfig reconciles VaultPolicy, VaultAuthRole and VaultConfig, which each manage one path on a server (ADR 32). It writes
// with the resource's own login, so it grants nothing beyond the server's policies. Each resource records a claim on its path in its
// status. Claims detect conflicts, and ensure that a resource deletes only what it created or adopted.
package vaultconfig

import (
	"context"
	"fmt"
	"reflect"
	"strings"
	"sync"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/fairqueue"
	"github.com/strongroom/strongroom/internal/operator/instant"
	"github.com/strongroom/strongroom/internal/operator/kinds/vaultauth"
	"github.com/strongroom/strongroom/internal/operator/syncer"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

const (
	defaultInterval = time.Minute
	action          = "Apply" // of events
)

// resource is a VaultPolicy, a VaultAuthRole or a VaultConfig.
type resource interface {
	condition.Object
	Managed() (*v1beta1.ManagedSpec, *v1beta1.ManagedStatus)
}

func clone(object resource) resource { return object.DeepCopyObject().(resource) }

func isDryRun(object resource) bool {
	return object.GetAnnotations()[v1beta1.DryRunAnnotation] == "true"
}

type kind struct {
	name      string
	newObject func() resource
	newList   func() client.ObjectList
}

func kinds() []kind {
	return []kind{
		{
			name:      "VaultPolicy",
			newObject: func() resource { return &v1beta1.VaultPolicy{} },
			newList:   func() client.ObjectList { return &v1beta1.VaultPolicyList{} },
		},
		{
			name:      "VaultAuthRole",
			newObject: func() resource { return &v1beta1.VaultAuthRole{} },
			newList:   func() client.ObjectList { return &v1beta1.VaultAuthRoleList{} },
		},
		{
			name:      "VaultConfig",
			newObject: func() resource { return &v1beta1.VaultConfig{} },
			newList:   func() client.ObjectList { return &v1beta1.VaultConfigList{} },
		},
	}
}

// Reconciler holds the dependencies that the three controllers share.
type Reconciler struct {
	Client   client.Client
	Live     client.Reader
	Auths    vaultauth.Resolver
	Pool     *vaultclient.Pool
	Reporter condition.Reporter
	Hub      *instant.Hub
}

type controller struct {
	*Reconciler
	kind    kind
	watcher *instant.Watcher
	// failedRepairs maps a resource's name to the fingerprint of a difference that a write did not remove.
	failedRepairs sync.Map
	// handovers maps the UID of a deleted resource to the time when it began to wait for an adopter.
	handovers sync.Map
}

// +kubebuilder:rbac:groups=secrets.hashicorp.com,resources=vaultpolicies;vaultauthroles;vaultconfigs,verbs=get;list;watch;patch
// +kubebuilder:rbac:groups=secrets.hashicorp.com,resources=vaultpolicies/status;vaultauthroles/status;vaultconfigs/status,verbs=get;patch;update

// Register adds a controller for each kind to the manager.
func (r *Reconciler) Register(ctx context.Context, mgr ctrl.Manager, concurrency int) error {
	for _, each := range kinds() {
		c := &controller{Reconciler: r, kind: each, watcher: r.Hub.Watcher(each.name)}
		if err := c.register(ctx, mgr, concurrency); err != nil {
			return fmt.Errorf("register %s: %w", each.name, err)
		}
	}
	return nil
}

func (c *controller) register(ctx context.Context, mgr ctrl.Manager, concurrency int) error {
	err := mgr.GetFieldIndexer().IndexField(ctx, c.kind.newObject(), claimIndex, func(object client.Object) []string {
		if claim := claimOf(object.(resource)); claim != nil {
			return []string{claimKey(claim)}
		}
		return nil
	})
	if err != nil {
		return err
	}

	// The start of a deletion also changes the generation.
	edited := predicate.Or(predicate.GenerationChangedPredicate{}, predicate.AnnotationChangedPredicate{})
	claimChanged := predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
		before, after := e.ObjectOld.(resource), e.ObjectNew.(resource)
		return !reflect.DeepEqual(claimOf(before), claimOf(after)) ||
			hasWritten(before) != hasWritten(after) ||
			isDeleted(before) != isDeleted(after)
	}}

	b := ctrl.NewControllerManagedBy(mgr).Named(strings.ToLower(c.kind.name)).
		For(c.kind.newObject(), builder.WithPredicates(edited)).
		Watches(&v1beta1.VaultAuth{}, handler.EnqueueRequestsFromMapFunc(c.usersOf),
			builder.WithPredicates(predicate.GenerationChangedPredicate{})).
		WatchesRawSource(c.watcher.Source()).
		WithOptions(fairqueue.Options(concurrency))
	for _, other := range kinds() {
		b = b.Watches(other.newObject(), handler.EnqueueRequestsFromMapFunc(c.sharingPathWith), builder.WithPredicates(claimChanged))
	}
	return b.Complete(c.watcher.Guard(c))
}

// usersOf lists the resources that log in with a VaultAuth.
func (c *controller) usersOf(ctx context.Context, auth client.Object) []reconcile.Request {
	return c.reconcileRequests(ctx, func(object resource) bool {
		spec, _ := object.Managed()
		return c.Auths.AuthName(object.GetNamespace(), spec.VaultAuthRef) == client.ObjectKeyFromObject(auth)
	})
}

// sharingPathWith lists the other resources that claim the path of a changed one.
func (c *controller) sharingPathWith(ctx context.Context, changed client.Object) []reconcile.Request {
	claim := claimOf(changed.(resource))
	if claim == nil {
		return nil
	}
	return c.reconcileRequests(ctx, func(object resource) bool { return object.GetUID() != changed.GetUID() }, byClaim(claim))
}

func (c *controller) reconcileRequests(ctx context.Context, wanted func(resource) bool, options ...client.ListOption) []reconcile.Request {
	resources, err := c.list(ctx, c.kind, options...)
	if err != nil {
		log.FromContext(ctx).Error(err, "cannot list the resources affected by a change")
	}

	var requests []reconcile.Request
	for _, object := range resources {
		if wanted(object) {
			requests = append(requests, reconcile.Request{NamespacedName: client.ObjectKeyFromObject(object)})
		}
	}
	return requests
}

func (c *controller) newRun(object resource) *syncRun {
	spec, status := object.Managed()
	return &syncRun{controller: c, object: object, stored: clone(object), spec: spec, status: status}
}

// Reconcile syncs one resource and reports the result.
func (c *controller) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	object := c.kind.newObject()
	if err := c.Client.Get(ctx, request.NamespacedName, object); err != nil {
		c.watcher.Forget(request)
		c.failedRepairs.Delete(request.NamespacedName)
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	if !object.GetDeletionTimestamp().IsZero() {
		return c.finalize(ctx, request)
	}

	stored := clone(object)
	if added := controllerutil.AddFinalizer(object, syncer.Finalizer); added {
		if err := c.Client.Patch(ctx, object, client.MergeFromWithOptions(stored, client.MergeFromWithOptimisticLock{})); err != nil {
			return reconcile.Result{}, client.IgnoreNotFound(err)
		}
	}

	_, _ = c.watcher.Woken(request) // every run reads the server
	run := c.newRun(object)
	started := time.Now()
	interval, message, err := run.syncWithInterval(ctx)

	problem, isProblem := condition.As(err)
	switch {
	case err == nil:
		c.watcher.Took(time.Since(started))
	case !isProblem:
		return reconcile.Result{}, client.IgnoreNotFound(err)
	default:
		problem = run.handleProblem(problem)
	}

	run.status.LastSyncRequest = object.GetAnnotations()[v1beta1.SyncNowAnnotation]
	if err := c.Reporter.Report(ctx, run.stored, object, action, problem, message); err != nil {
		return reconcile.Result{}, err
	}
	return reconcile.Result{RequeueAfter: c.watcher.Next(request, problem, interval)}, nil
}

// syncWithInterval is sync, but first parses spec.refreshAfter. It returns that interval even if the sync fails.
func (s *syncRun) syncWithInterval(ctx context.Context) (interval time.Duration, message string, err error) {
	interval, err = syncer.Duration("refreshAfter", s.spec.RefreshAfter, defaultInterval)
	if err != nil {
		return interval, "", err
	}

	message, err = s.sync(ctx)
	return interval, message, err
}
