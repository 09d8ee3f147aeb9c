package vaultconnection

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/url"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/validate/content"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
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

	ServerTLS types.NamespacedName // see WithServerTLS; zero disables it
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
	return r.WithServerTLS(ctx, server)
}

// WithServerTLS switches to TLS if server is a Service in the namespace of the Secret ServerTLS, and uses that Secret's CA
// by default. Manifests then keep working when the servers get TLS, or a new CA after a rebuild.
func (r Resolver) WithServerTLS(ctx context.Context, server vaultclient.Server) (vaultclient.Server, error) {
	address, err := url.Parse(server.Address)
	if err != nil || r.ServerTLS.Name == "" || vaultclient.ServiceNamespace(server.Address, "") != r.ServerTLS.Namespace {
		return server, nil // the client reports a bad address
	}
	if address.Scheme == "http" { // skipTLSVerify had no effect there, so it must not weaken this connection
		address.Scheme, address.Host = "https", net.JoinHostPort(address.Hostname(), cmp.Or(address.Port(), "80"))
		server.Address, server.SkipTLSVerify = address.String(), false
	}
	if server.CACert != "" || server.SkipTLSVerify {
		return server, nil
	}
	secret := &corev1.Secret{}
	if err := r.Live.Get(ctx, r.ServerTLS, secret); client.IgnoreNotFound(err) != nil {
		return server, fmt.Errorf("get the servers' CA certificate: %w", err)
	}
	if server.CACert = string(secret.Data[caKey]); server.CACert == "" {
		return server, condition.Problemf(v1beta1.ReasonServerUnreachable,
			"the CA of %s should be in key %s of Secret %s, which does not exist: install the servers with TLS, or correct the operator's serverTLSSecret",
			server.Address, caKey, r.ServerTLS)
	}
	return server, nil
}
