package remote

import (
	"testing"

	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/base/reconnect/reconnecttest"
)

// Each agent, whether standalone or an injected sidecar, has its own connections. All CSI volumes on a node share one connection pool.
func TestClientsLeaveASealedPod(t *testing.T) {
	for _, shared := range []bool{false, true} {
		reconnecttest.Run(t, 2, reconnecttest.Respond(`{"data":{}}`), func(t *testing.T, service *reconnecttest.Service) {
			server := config.Server{Address: service.URL, CACert: service.CAFile}
			if shared {
				var err error
				if server.Connections, err = NewSharedTransport(server); err != nil {
					t.Fatal(err)
				}
			}
			client, err := New(server, "templating")
			if err != nil {
				t.Fatal(err)
			}
			for i, sealed := range []bool{true, true, false} {
				if _, err := client.Logical().ReadWithContext(t.Context(), "secret/app"); (err != nil) != sealed {
					t.Errorf("shared connections %v, read %d: %v", shared, i+1, err)
				}
			}
		})
	}
}
