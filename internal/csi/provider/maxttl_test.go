package provider

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

// No mount request fails, or gets an old value, while the volume's tokens reach their maximum.
func testMaxTTL(t *testing.T, w *testEnv) {
	w.write(t, "auth/jwt/role/brief", map[string]any{
		"role_type": "jwt", "user_claim": "sub", "bound_audiences": "vault",
		"token_policies": "app", "token_ttl": "2s", "token_max_ttl": "4s",
	})
	path := t.TempDir()
	class := map[string]string{"roleName": "brief", "objects": `[{secretPath: secret/data/app, secretKey: password}]`}

	logins := map[any]bool{}
	version := 0
	poll.Within(t, poll.Timeout, func() error {
		version++
		password := strconv.Itoa(version)
		w.write(t, "secret/data/app", map[string]any{"data": map[string]any{"password": password}})
		if files, _, err := w.mount(t, path, class); err != nil || files["password"] != password {
			t.Fatalf("the volume has %v, want the password %s: %v", files, password, err)
		}

		accessors, err := w.root.Logical().ListWithContext(t.Context(), "auth/token/accessors")
		if err != nil {
			t.Fatal(err)
		}
		for _, accessor := range accessors.Data["keys"].([]any) {
			token, err := w.root.Auth().Token().LookupAccessorWithContext(t.Context(), accessor.(string))
			if err == nil && token.Data["role"] == "brief" {
				logins[accessor] = true
			}
		}
		if len(logins) < 3 {
			return fmt.Errorf("the volume has logged in %d times", len(logins))
		}
		return nil
	})
}
