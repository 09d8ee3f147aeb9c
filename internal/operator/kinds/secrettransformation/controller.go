// Package secrettransformation owns the kind SecretTransformation: it says in its status whether its templates and
// filters can be read. Those who refer to it use it by package transform.
package secrettransformation

import (
	"context"
	"errors"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/fairqueue"
	"github.com/strongroom/strongroom/internal/operator/instant"
	"github.com/strongroom/strongroom/internal/operator/template"
	"github.com/strongroom/strongroom/internal/operator/transform"
)

// Reconciler checks SecretTransformations.
type Reconciler struct {
	Client   client.Client
	Reporter condition.Reporter
	Watcher  *instant.Watcher
}

// checkEvery is how often a resource is looked at that nothing changes, as the age of its last success is a metric.
const checkEvery = 5 * time.Minute

// +kubebuilder:rbac:groups=secrets.hashicorp.com,resources=secrettransformations,verbs=get;list;watch
// +kubebuilder:rbac:groups=secrets.hashicorp.com,resources=secrettransformations/status,verbs=get;patch;update

// Register adds the controller to the manager.
func (r *Reconciler) Register(mgr ctrl.Manager, concurrency int) error {
	return ctrl.NewControllerManagedBy(mgr).Named("secrettransformation").
		For(&v1beta1.SecretTransformation{}, builder.WithPredicates(predicate.GenerationChangedPredicate{})).
		WatchesRawSource(r.Watcher.Source()).
		WithOptions(fairqueue.Options(concurrency)).
		Complete(r.Watcher.Guard(r))
}

// Reconcile checks one and reports.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	shared := &v1beta1.SecretTransformation{}
	if err := r.Client.Get(ctx, request.NamespacedName, shared); err != nil {
		r.Watcher.Forget(request)
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	before := shared.DeepCopy()
	err := transform.Check(&shared.Spec)
	problem, known := condition.As(err)
	if wrong := (*template.Error)(nil); errors.As(err, &wrong) {
		problem, known = condition.Problemf(v1beta1.ReasonTemplateError, "%v", wrong), true
	}
	if err != nil && !known {
		return reconcile.Result{}, err
	}
	if err := r.Reporter.Report(ctx, before, shared, "Check", problem, "all templates and filters are valid"); err != nil {
		return reconcile.Result{}, err
	}
	return reconcile.Result{RequeueAfter: r.Watcher.Next(request, problem, checkEvery)}, nil
}
