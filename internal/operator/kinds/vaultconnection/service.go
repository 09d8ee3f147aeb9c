package vaultconnection

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
	"github.com/strongroom/strongroom/internal/usertext"
)

// MainService returns the Service that the certificate in ServerTLS names, whatever the release and the Secret are called.
func (r Resolver) MainService(ctx context.Context) (vaultclient.Server, error) {
	secret := &corev1.Secret{}
	if err := r.Live.Get(ctx, r.ServerTLS, secret); client.IgnoreNotFound(err) != nil {
		return vaultclient.Server{}, fmt.Errorf("get the servers' certificate: %w", err)
	}

	var hosts []string
	if chain, _ := usertext.Certificates(string(secret.Data[corev1.TLSCertKey]), usertext.Servers); len(chain) > 0 {
		hosts = slices.DeleteFunc(chain[0].DNSNames, func(host string) bool { return !r.IsServerHost(host) })
	}
	if len(hosts) == 0 {
		return vaultclient.Server{}, condition.Problemf(v1beta1.ReasonConnectionNotFound,
			"Secret %s is missing, or its tls.crt names no Service in that namespace: "+
				"install the servers, or set serverTLSSecret or defaultVaultConnection in the operator's chart", r.ServerTLS)
	}

	host := slices.MinFunc(hosts, func(a, b string) int { return len(a) - len(b) }) // other Services add a suffix, such as -standby
	if slices.Contains(hosts, host+".svc") {
		host += ".svc" // NO_PROXY usually lists this form
	}
	return r.WithServerTLS(ctx, vaultclient.Server{Address: "https://" + host + ":8200", CACert: string(secret.Data[caKey])})
}

// IsServerHost reports whether host is a Service in the namespace of ServerTLS.
func (r Resolver) IsServerHost(host string) bool {
	service, domain, _ := strings.Cut(host, ".")
	namespace := r.ServerTLS.Namespace
	return service != "*" && slices.Contains([]string{namespace, namespace + ".svc", namespace + ".svc.cluster.local"}, domain)
}
