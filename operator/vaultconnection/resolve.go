package vaultconnection

import (
	"context"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/validate/content"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/operator/condition"
	"github.com/strongroom/strongroom/operator/vaultclient"
)

const (
	caKey      = "ca.crt"
	minTimeout = 100 * time.Millisecond
	maxTimeout = time.Minute
)

// Resolver turns VaultConnections into Servers.
type Resolver struct {
	Cache client.Reader // of VaultConnections
	Live  client.Reader // of Secrets with CA certificates, which are not cached
}

// Server gives what connection says. Errors are Problems: InvalidSpec.
func (r Resolver) Server(ctx context.Context, connection *v1beta1.VaultConnection) (vaultclient.Server, error) {
	spec := connection.Spec
	server := vaultclient.Server{
		Address: strings.TrimSuffix(spec.Address, "/"), SkipTLSVerify: spec.SkipTLSVerify,
		TLSServerName: spec.TLSServerName, Headers: spec.Headers,
	}
	if spec.Timeout != "" {
		timeout, err := time.ParseDuration(spec.Timeout)
		if err != nil || timeout < minTimeout {
			return server, condition.Problemf(v1beta1.ReasonInvalidSpec,
				"timeout %q of VaultConnection %s must be a duration of at least %s", spec.Timeout, connection.Name, minTimeout)
		}
		server.Timeout = min(timeout, maxTimeout)
	}
	if spec.CACertPath != "" {
		return server, condition.Problemf(v1beta1.ReasonInvalidSpec,
			"VaultConnection %s sets caCertPath, but this operator does not read files from paths given in a resource: store the certificates in a Secret in namespace %s under the key %s, and set caCertSecretRef",
			connection.Name, connection.Namespace, caKey)
	}
	if len(content.IsPathSegmentName(spec.CACertSecretRef)) > 0 {
		return server, condition.Problemf(v1beta1.ReasonInvalidSpec,
			"caCertSecretRef %q of VaultConnection %s is not a valid name for a Secret in namespace %s: Secrets in other namespaces cannot be used",
			spec.CACertSecretRef, connection.Name, connection.Namespace)
	}
	if spec.CACertSecretRef != "" {
		secret := &corev1.Secret{}
		name := types.NamespacedName{Namespace: connection.Namespace, Name: spec.CACertSecretRef}
		err := r.Live.Get(ctx, name, secret)
		if err != nil && !apierrors.IsNotFound(err) {
			return server, fmt.Errorf("get the CA certificate: %w", err)
		}
		server.CACert = string(secret.Data[caKey])
		if server.CACert == "" {
			return server, condition.Problemf(v1beta1.ReasonInvalidSpec,
				"VaultConnection %s reads its CA certificate from key %s of Secret %s, but the Secret or the key does not exist in namespace %s",
				connection.Name, caKey, spec.CACertSecretRef, connection.Namespace)
		}
	}
	return server, nil
}
