package kubectl

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/dynamic/fake"

	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

func TestAppsTokenGoesOnlyWhereTheCallerSays(t *testing.T) {
	const address = "http://127.0.0.1:1" // never dialed, because the fake issues no token
	for _, test := range []struct{ flag, mount, namespace, want string }{
		{"", "kubernetes", "", "pass --address"},
		{address, "team", "", "only at auth/kubernetes"},
		{address, "kubernetes", "team", "only at auth/kubernetes"},
		{address, "kubernetes", "", "create a token"},
	} {
		c := &call{Getenv: func(string) string { return "" }, address: test.flag, kube: fake.NewSimpleDynamicClient(runtime.NewScheme())}
		at := &account{
			address: address, serverNamespace: test.namespace, method: "kubernetes", mount: test.mount,
			role: "any", serviceAccount: "default", audiences: []string{"other", vaultclient.AppsAudience},
		}

		if _, _, err := c.enter(t.Context(), at, "shop"); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%+v: %v", test, err)
		}
	}
}

func TestUnnamedLoginAsksForNoAddress(t *testing.T) {
	if _, _, err := new(call).enter(t.Context(), &account{}, "shop"); err == nil || strings.Contains(err.Error(), "--address") {
		t.Errorf("--address would not help: %v", err)
	}
}
