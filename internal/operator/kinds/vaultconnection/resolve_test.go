package vaultconnection

import (
	"reflect"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

func TestWithServerTLS(t *testing.T) {
	secret := &corev1.Secret{Namespace: "vault", Name: "tls", Data: map[string][]byte{caKey: []byte("CA")}}
	r := Resolver{Live: fake.NewFakeClient(secret), ServerTLS: client.ObjectKeyFromObject(secret)}
	type server = vaultclient.Server
	for _, c := range []struct{ given, want server }{
		{server{Address: "http://vault.vault:8200", SkipTLSVerify: true}, server{Address: "https://vault.vault:8200", CACert: "CA"}},
		{server{Address: "http://a.b.Vault.svc"}, server{Address: "https://a.b.Vault.svc:80", CACert: "CA"}},
		{server{Address: "https://a.vault.svc.cluster.local.:8200"}, server{Address: "https://a.vault.svc.cluster.local.:8200", CACert: "CA"}},
		{given: server{Address: "https://vault.vault:8200", CACert: "own"}},
		{given: server{Address: "https://vault.vault:8200", SkipTLSVerify: true}},
		{given: server{Address: "https://a.vault.example.com"}},
		{given: server{Address: "https://outside.example.vault"}},
		{given: server{Address: "http://vault.myvault.svc:8200"}},
		{given: server{Address: "http://pod.vault.other.svc:8200"}},
	} {
		if c.want.Address == "" {
			c.want = c.given
		}
		if got, err := r.WithServerTLS(t.Context(), c.given); err != nil || !reflect.DeepEqual(got, c.want) {
			t.Errorf("%+v: got %+v, %v", c.given, got, err)
		}
	}
	r.ServerTLS.Name = "missing"
	if got, err := r.WithServerTLS(t.Context(), server{Address: "http://vault.vault:8200"}); err == nil {
		t.Errorf("without the Secret: got %+v", got)
	}
}
