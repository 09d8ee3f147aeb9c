package kubectl

import (
	"testing"

	"github.com/strongroom/strongroom/internal/base/reconnect/reconnecttest"
)

func TestPluginLeavesASealedPod(t *testing.T) {
	reconnecttest.Run(t, 2, reconnecttest.Respond(`{"data":{}}`), func(t *testing.T, service *reconnecttest.Service) {
		client, err := new(call).dial(&account{address: service.URL, ca: []byte(service.CACert)})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := client.Logical().WriteWithContext(t.Context(), "auth/kubernetes/login", map[string]any{"role": "app"}); err != nil {
			t.Error(err)
		}
	})
}
