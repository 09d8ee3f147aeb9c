package operator

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/operator/syncer"
)

// unblockTimeout bounds how long an unreachable API server delays the operator's exit.
const unblockTimeout = 15 * time.Second

// unblockingManager removes the operator's finalizers in its own namespace if it stops while that namespace is terminating.
// No pod can start there again, so they would block the deletion forever.
type unblockingManager struct {
	manager.Manager
	options Options
}

// Start runs the controllers. They have stopped when it removes the finalizers, so they cannot add them again.
func (m unblockingManager) Start(ctx context.Context) error {
	err := m.Manager.Start(ctx)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), unblockTimeout)
	defer cancel()
	own, watched := m.options.OperatorNamespace, m.options.Namespaces
	if own == "" || len(watched) > 0 && !slices.Contains(watched, own) || !syncer.IsTerminating(ctx, m.GetAPIReader(), own) {
		return err
	}
	// The manager's client depends on its cache, which has stopped.
	kube, clientErr := client.New(m.GetConfig(), client.Options{HTTPClient: m.GetHTTPClient(), Mapper: m.GetRESTMapper()})
	if clientErr != nil {
		return errors.Join(err, clientErr)
	}
	kinds := []string{"VaultSecret", "VaultStaticSecret", "VaultDynamicSecret", "VaultPKISecret", "VaultPushSecret"}
	if m.options.ConfigResources {
		kinds = append(kinds, "VaultPolicy", "VaultAuthRole", "VaultConfig")
	}
	for _, kind := range kinds {
		if failed := retry.RetryOnConflict(retry.DefaultBackoff, func() error { return m.removeFinalizers(ctx, kube, kind) }); failed != nil {
			err = errors.Join(err, fmt.Errorf("remove the finalizers of %s in namespace %s: %w; remove them with kubectl", kind, own, failed))
		}
	}
	return err
}

func (m unblockingManager) removeFinalizers(ctx context.Context, kube client.Client, kind string) error {
	var list metav1.PartialObjectMetadataList
	list.SetGroupVersionKind(v1beta1.GroupVersion().WithKind(kind + "List"))
	if err := kube.List(ctx, &list, client.InNamespace(m.options.OperatorNamespace)); err != nil {
		return err
	}
	var errs []error
	for _, resource := range list.Items {
		resource.SetGroupVersionKind(v1beta1.GroupVersion().WithKind(kind))
		if before := resource.DeepCopy(); controllerutil.RemoveFinalizer(&resource, syncer.Finalizer) {
			m.GetLogger().Error(nil, "skipping the cleanup of a resource, because the operator's namespace is being deleted: remove what it created manually",
				"kind", kind, "name", resource.Name)
			errs = append(errs, client.IgnoreNotFound(kube.Patch(ctx, &resource, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}))))
		}
	}
	return errors.Join(errs...)
}
