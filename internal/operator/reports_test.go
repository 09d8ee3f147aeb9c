package operator

import (
	"testing"

	"k8s.io/apimachinery/pkg/types"

	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

func TestReportsToOwnServerOnly(t *testing.T) {
	options := Options{ReportOwnServer: true, ServerTLS: types.NamespacedName{Namespace: "vault", Name: "vault-tls"}}
	for address, want := range map[string]bool{
		"https://vault.vault:8200":                     true,
		"https://vault-active.vault.svc.cluster.local": true,
		"https://vault.tenant:8200":                    false,
		"https://vault.vault.svc.example.com":          false,
		"https://vault.vault@example.com":              false,
	} {
		if got := newReporter(nil, options).Accepts(vaultclient.Server{Address: address}); got != want {
			t.Errorf("%s gets reports: %t", address, got)
		}
	}

	options.ReportAs = "prod"
	if newReporter(nil, options).Accepts != nil {
		t.Error("a cluster with a name no longer reports to every server")
	}
}
