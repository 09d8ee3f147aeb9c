package syncer

import (
	"context"
	"errors"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

// ServerDeletedWith reports whether err is the outage of a server that is being deleted along with the resource's namespace.
// Waiting for that server is a deadlock: it cannot be installed again until the namespace is gone.
func ServerDeletedWith(ctx context.Context, live client.Reader, resource client.Object, operatorNamespace string, err error) bool {
	outage, ok := errors.AsType[*vaultclient.Outage](err)
	if !ok {
		return false
	}

	namespace := resource.GetNamespace()
	return vaultclient.ServiceNamespace(outage.Address, operatorNamespace) == namespace && isTerminating(ctx, live, namespace)
}

// isTerminating reports whether a namespace is known to be terminating.
func isTerminating(ctx context.Context, live client.Reader, name string) bool {
	var namespace corev1.Namespace
	if err := live.Get(ctx, client.ObjectKey{Name: name}, &namespace); err != nil {
		return false
	}
	return !namespace.DeletionTimestamp.IsZero()
}
