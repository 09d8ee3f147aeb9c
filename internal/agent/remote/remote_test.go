package remote

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

func TestTimeout(t *testing.T) {
	for text, want := range map[string]time.Duration{"": requestTimeout, "9s": 9 * time.Second} {
		t.Setenv("VAULT_CLIENT_TIMEOUT", text)
		client, err := New(config.Server{Address: "http://127.0.0.1:1"}, "templating")
		if err != nil || client.ClientTimeout() != want {
			t.Errorf("%q: %v, %v", text, client.ClientTimeout(), err)
		}
	}
}
