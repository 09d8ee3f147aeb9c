// Package vaultauthglobal owns the kind VaultAuthGlobal: it checks each, so that its status says whether VaultAuths can
// inherit from it. It never logs in; what is inherited, vaultauth decides.
package vaultauthglobal

import (
	"context"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/fairqueue"
	"github.com/strongroom/strongroom/internal/operator/instant"
	"github.com/strongroom/strongroom/internal/operator/kinds/vaultauth"
)

// checkEvery is how often one is looked at again, as what it refers to may come and go.
const checkEvery = time.Minute

// Reconciler checks VaultAuthGlobals.
type Reconciler struct {
	Auths    vaultauth.Resolver
	Reporter condition.Reporter
	Watcher  *instant.Watcher
}

// +kubebuilder:rbac:groups=secrets.hashicorp.com,resources=vaultauthglobals,verbs=get;list;watch
// +kubebuilder:rbac:groups=secrets.hashicorp.com,resources=vaultauthglobals/status,verbs=get;patch;update

// Register adds the controller to the manager.
func (r *Reconciler) Register(mgr ctrl.Manager, concurrency int) error {
	return ctrl.NewControllerManagedBy(mgr).Named("vaultauthglobal").
		For(&v1beta1.VaultAuthGlobal{}, builder.WithPredicates(predicate.GenerationChangedPredicate{})).
		Watches(&v1beta1.VaultConnection{}, handler.EnqueueRequestsFromMapFunc(r.users), builder.WithPredicates(predicate.GenerationChangedPredicate{})).
		WatchesRawSource(r.Watcher.Source()).
		WithOptions(fairqueue.Options(concurrency)).
		Complete(r.Watcher.Guard(r))
}

// users lists the VaultAuthGlobals that refer to a VaultConnection.
func (r *Reconciler) users(ctx context.Context, connection client.Object) []reconcile.Request {
	globals := &v1beta1.VaultAuthGlobalList{}
	if err := r.Auths.Connections.Cache.List(ctx, globals); err != nil {
		log.FromContext(ctx).Error(err, "cannot list the VaultAuthGlobals that may use a VaultConnection", "name", connection.GetName())
		return nil
	}
	var users []reconcile.Request
	for i := range globals.Items {
		global := &globals.Items[i]
		if vaultauth.Ref(global.Namespace, global.Spec.VaultConnectionRef) == client.ObjectKeyFromObject(connection) {
			users = append(users, reconcile.Request{NamespacedName: client.ObjectKeyFromObject(global)})
		}
	}
	return users
}

// Reconcile checks one VaultAuthGlobal and reports.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	global := &v1beta1.VaultAuthGlobal{}
	if err := r.Auths.Connections.Cache.Get(ctx, request.NamespacedName, global); err != nil {
		r.Watcher.Forget(request)
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	before := global.DeepCopy()
	err := r.Auths.CheckGlobal(ctx, global)
	problem, known := condition.As(err)
	if err != nil && !known {
		return reconcile.Result{}, err
	}
	if err := r.Reporter.Report(ctx, before, global, "Check", problem, "VaultAuths in the allowed namespaces can inherit from this VaultAuthGlobal"); err != nil {
		return reconcile.Result{}, err
	}
	return reconcile.Result{RequeueAfter: r.Watcher.Next(request, problem, checkEvery)}, nil
}
