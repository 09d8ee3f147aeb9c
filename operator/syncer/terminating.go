package syncer

import (
	"context"
	"errors"
	"net/url"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/operator/vaultclient"
)

// ServerDeletedWith reports whether err is the outage of a server that is being deleted along with the resource's namespace.
// Waiting for that server is a deadlock: it cannot be installed again until the namespace is gone.
func ServerDeletedWith(ctx context.Context, live client.Reader, resource client.Object, operatorNamespace string, err error) bool {
	outage, ok := errors.AsType[*vaultclient.Outage](err)
	return ok && serviceNamespace(outage.Address, operatorNamespace) == resource.GetNamespace() && isTerminating(ctx, live, resource.GetNamespace())
}

// isTerminating reports whether a namespace is known to be terminating.
func isTerminating(ctx context.Context, live client.Reader, name string) bool {
	var namespace corev1.Namespace
	return live.Get(ctx, client.ObjectKey{Name: name}, &namespace) == nil && !namespace.DeletionTimestamp.IsZero()
}

// serviceNamespace returns the namespace of the Service that a URL names, or "".
func serviceNamespace(address, operatorNamespace string) string {
	parsed, err := url.Parse(address)
	if err != nil || strings.Contains(parsed.Hostname(), ":") {
		return ""
	}
	name, _, qualified := strings.Cut(parsed.Hostname()+".", ".svc.")
	switch labels := strings.Split(strings.TrimSuffix(name, "."), "."); {
	case len(labels) == 1:
		return operatorNamespace
	case qualified || len(labels) == 2:
		return labels[len(labels)-1]
	}
	return ""
}
