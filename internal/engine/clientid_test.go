package engine_test

import (
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
)

// The hash is that of Vault 2.0.1.
func TestClientID(t *testing.T) {
	c := engine.Caller{Policies: []string{"p", "default"}}
	if got := c.ClientID("root"); got != "B9WcCFncFBURZTx5hOVveNQlG77suEpCEnA/jy7xAs8=" {
		t.Error(got)
	}
	if c.EntityID = "e"; c.ClientID("root") != "e" {
		t.Error("an entity is not its own client")
	}
}
