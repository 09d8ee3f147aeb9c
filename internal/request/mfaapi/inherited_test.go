package mfaapi_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
)

func TestNamespaceCannotChangeInheritedMethod(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		p.s.Must(p.s.Root, engine.Update, "sys/namespaces/team", "{}")

		for kind, settings := range map[string]string{"totp": `{"issuer":"Shop"}`, "webauthn": `{"origins":"https://vault.example.com"}`} {
			created := activetest.Data(t, p.s.Must(p.s.Root, engine.Update, "identity/mfa/method/"+kind, settings))
			path := "identity/mfa/method/" + kind + "/" + created["method_id"].(string)

			for operation, body := range map[engine.Operation]string{engine.Update: settings, engine.Delete: ""} {
				_, err := p.s.DoInNamespace("team", p.s.Root, operation, path, body)
				if err == nil || engine.KindOf(err) != engine.Invalid || !strings.Contains(err.Error(), "root namespace") {
					t.Errorf("%v %s: got %v, want an error that names the method's namespace", operation, path, err)
				}
			}
			p.s.Must(p.s.Root, engine.Read, path, "")

			p.s.Must(p.s.Root, engine.Delete, path, "")
			if _, err := p.s.DoInNamespace("team", p.s.Root, engine.Delete, path, ""); err != nil {
				t.Errorf("deleting a method that does not exist: %v", err)
			}
		}
	})
}
