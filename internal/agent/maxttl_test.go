package agent_test

import (
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

// A new login runs no command, because that could restart the application.
func testMaxTTL(t *testing.T, w *testEnv) {
	w.write(t, "auth/approle/role/app", map[string]any{"token_ttl": "2s", "token_max_ttl": "4s"})
	defer w.write(t, "auth/approle/role/app", map[string]any{"token_ttl": "1h", "token_max_ttl": 0})

	w.put(t, "one")
	start(t, "-config="+w.configure(t, `
  sink "file" {
    config = { path = "DIR/token" }
  }
}`+appTemplate))
	awaitFile(t, w.path("ran"), "ran\n")

	first, err := os.ReadFile(w.path("token"))
	if err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "the expiry of the first token", func() bool {
		_, err := w.root.Auth().Token().LookupWithContext(t.Context(), strings.TrimSpace(string(first)))
		return err != nil
	})
	awaitFile(t, w.path("ran"), "ran\n")

	w.put(t, "two")
	awaitFile(t, w.path("out/app"), "ada:two")
	awaitFile(t, w.path("ran"), "ran\nran\n")
}
