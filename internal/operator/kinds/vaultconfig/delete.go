package vaultconfig

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/client/serverconfig"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/syncer"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

// outageTimeout is how long a deletion waits for an unavailable server once the resource's login is gone.
const outageTimeout = 24 * time.Hour

// finalize applies the deletion policy, and then removes the finalizer.
func (c *controller) finalize(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	// Bypass the cache: it may still have a deleted resource whose path a new resource has recreated.
	object := c.kind.newObject()
	if err := c.Live.Get(ctx, request.NamespacedName, object); err != nil {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	if object.GetDeletionTimestamp().IsZero() || !controllerutil.ContainsFinalizer(object, syncer.Finalizer) {
		return reconcile.Result{}, nil
	}

	run := c.newRun(object)
	err := run.deletePath(ctx)
	problem, isProblem := condition.As(err)
	if err != nil && !isProblem {
		return reconcile.Result{}, err
	}

	if isProblem {
		if run.canRetry(ctx, problem) {
			message := "deletion of this resource is waiting until " + run.status.Claim.Path +
				" is deleted on the server (to keep that path instead, set spec.deletionPolicy: Retain): " + problem.Message
			waiting := &condition.Problem{Reason: problem.Reason, Cause: problem.Cause, Message: message}
			if err := c.Reporter.Report(ctx, run.stored, object, action, waiting, ""); err != nil {
				return reconcile.Result{}, err
			}
			return reconcile.Result{RequeueAfter: c.watcher.Next(request, waiting, defaultInterval)}, nil
		}

		// Log it too, because a terminating namespace accepts no events.
		log.FromContext(ctx).Error(problem, "cannot delete the path on the server: delete it manually", "path", run.status.Claim.Path)
		run.recordEvent(corev1.EventTypeWarning, "ReleaseFailed", "%s stays on the server, so delete it manually. Cause: %s",
			run.status.Claim.Path, problem.Message)
	}

	c.handovers.Delete(object.GetUID())
	controllerutil.RemoveFinalizer(object, syncer.Finalizer)
	err = c.Client.Patch(ctx, object, client.MergeFromWithOptions(run.stored, client.MergeFromWithOptimisticLock{}))
	return reconcile.Result{}, client.IgnoreNotFound(err)
}

// canRetry reports whether a failed deletion should be retried. Giving up leaves access in place, so it retries while the VaultAuth
// exists. Without one, nobody can repair the login, and retries would block the namespace's deletion forever.
func (s *syncRun) canRetry(ctx context.Context, problem *condition.Problem) bool {
	if errors.Is(problem.Cause, errHandoverPending) { // it has its own timeout
		return true
	}
	if syncer.ServerDeletedWith(ctx, s.Live, s.object, s.Auths.OperatorNamespace, problem) {
		return false
	}

	_, err := s.Auths.Login(ctx, s.object.GetNamespace(), s.spec.VaultAuthRef, "")
	hasLogin := err == nil && problem.Reason != v1beta1.ReasonServiceAccountNotFound
	if hasLogin {
		return true
	}

	isOutage := condition.Is(problem, v1beta1.ReasonServerSealed, v1beta1.ReasonServerUnreachable, v1beta1.ReasonThrottled)
	return isOutage && time.Since(s.object.GetDeletionTimestamp().Time) < outageTimeout
}

func deletesPath(object resource) bool {
	spec, status := object.Managed()
	ownsPath := status.Claim != nil && status.Claim.Owned
	if !ownsPath || isDryRun(object) {
		return false
	}

	if spec.DeletionPolicy == "" {
		return status.Claim.AccessRule
	}
	return spec.DeletionPolicy != v1beta1.DeletionRetain
}

// deletePath deletes only what the resource created or adopted, and never what the operator needs to log in.
func (s *syncRun) deletePath(ctx context.Context) error {
	claim := s.status.Claim
	if !deletesPath(s.object) {
		return nil
	}

	if err := s.checkPendingAdoption(ctx); err != nil {
		return err
	}
	adopted, err := s.handOver(ctx)
	if err != nil {
		return err
	}
	if adopted {
		return nil
	}

	login, err := s.Auths.LoginToRelease(ctx, s.object.GetNamespace(), s.spec.VaultAuthRef, "")
	if err != nil {
		return err
	}
	current, err := s.claimFor(ctx, login, claim.Path)
	if err != nil {
		return err
	}
	if !sameServer(claim, current) || !samePath(claim, current) {
		return condition.Problemf(v1beta1.ReasonInvalidSpec,
			"the path was written on the server at %s, but this resource now logs in to another server or Vault namespace", claim.Address)
	}

	readTarget := func(ctx context.Context) (values serverconfig.Values, err error) {
		err = s.Pool.Do(ctx, login, func(ctx context.Context, client *vaultclient.Client) (err error) {
			values, err = server{client: client, login: login, namespace: current.Namespace, path: claim.Path}.read(ctx)
			return err
		})
		return values, err
	}
	auth, err := s.dependentAuth(ctx, login, readTarget)
	if err != nil {
		return err
	}
	if auth != "" {
		// The resource is released, because waiting would block kubectl, a prune or a namespace's deletion forever.
		message := fmt.Sprintf("%s stays on the server, because the login of VaultAuth %s needs it. "+
			"To remove it, make sure that an administrator can log in without it, then delete it with the vault CLI", claim.Path, auth)
		log.FromContext(ctx).Info(message) // a terminating namespace accepts no events
		s.recordEvent(corev1.EventTypeWarning, "Retained", "%s", message)
		return nil
	}

	return s.Pool.Do(ctx, login, func(ctx context.Context, client *vaultclient.Client) error {
		return server{client: client, login: login, namespace: current.Namespace, path: claim.Path}.delete(ctx)
	})
}

// checkPendingAdoption fails while a resource of the same namespace is set to adopt the path, but has no claim yet.
// Only its claim will show whether it means the same server, and a deletion cannot be undone.
func (s *syncRun) checkPendingAdoption(ctx context.Context) error {
	for _, each := range kinds() {
		others, err := s.list(ctx, each, client.InNamespace(s.object.GetNamespace()))
		if err != nil {
			return err
		}

		for _, other := range others {
			spec, status := other.Managed()
			awaitsAdoption := spec.Adopt && status.Claim == nil && !isDeleted(other)
			if !awaitsAdoption {
				continue
			}
			if want, err := desiredBy(other); err == nil && strings.EqualFold(want.Path, s.status.Claim.Path) {
				return condition.Problemf(v1beta1.ReasonPathConflict,
					"%s is set to adopt the path, but has not done so yet: see the status of that resource",
					claimant{resource: other, kind: each.name})
			}
		}
	}
	return nil
}
