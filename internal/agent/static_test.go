//go:build services

package agent_test

import (
	"fmt"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/ldaptest"
	"github.com/strongroom/strongroom/test/helpers/pgtest"
)

// The agent renders the new password after a manual rotation, even if the agent was not subscribed to events during the rotation.
func TestFileFollowsAStaticRole(t *testing.T) {
	w := newTestEnv(t)
	pg := pgtest.StaticRole(t, "db", func(path string, body map[string]any) { w.write(t, path, body) })
	w.write(t, "sys/policies/acl/static", map[string]any{"policy": `path "db/static-creds/app" { capabilities = ["read"] }`})
	w.write(t, "auth/approle/role/app", map[string]any{"token_policies": "app,static"})
	a := start(t, "-log-level=debug", "-config="+w.configure(t, `}
template_config { static_secret_render_interval = "24h" }
template {
  contents    = "{{ with secret \"db/static-creds/app\" }}{{ .Data.password }}{{ end }}"
  destination = "DIR/password"
}`))
	rotate := func() {
		t.Helper()
		w.write(t, "db/rotate-role/app", nil)
		creds, err := w.root.Logical().ReadWithContext(t.Context(), "db/static-creds/app")
		if err != nil {
			t.Fatal(err)
		}
		password := fmt.Sprint(creds.Data["password"])
		awaitFile(t, w.path("password"), password)
		if err := pg.Login("app", password); err != nil {
			t.Error(err)
		}
	}
	a.awaitLog(t, "subscribed to events")
	rotate()
	rotate()
	if err := w.root.Sys().SealWithContext(t.Context()); err != nil {
		t.Fatal(err)
	}
	a.awaitLog(t, "the server is unreachable")
	if err := w.Unseal(t.Context(), w.Nodes[0]); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Leader(t.Context()); err != nil {
		t.Fatal(err)
	}
	rotate()
}

func TestFileFollowsAStaticLDAPRole(t *testing.T) {
	w := newTestEnv(t)
	directory, dn := ldaptest.StaticRole(t, "ldap", func(path string, body map[string]any) { w.write(t, path, body) })
	w.write(t, "sys/policies/acl/ldap", map[string]any{"policy": `path "ldap/static-cred/team/ada" { capabilities = ["read"] }`})
	w.write(t, "auth/approle/role/app", map[string]any{"token_policies": "app,ldap"})
	a := start(t, "-log-level=debug", "-config="+w.configure(t, `}
template_config { static_secret_render_interval = "24h" }
template {
  contents    = "{{ with secret \"ldap/static-cred/team/ada\" }}{{ .Data.password }}{{ end }}"
  destination = "DIR/password"
}`))
	a.awaitLog(t, "subscribed to events")
	for range 3 {
		w.write(t, "ldap/rotate-role/team/ada", nil)
		creds, err := w.root.Logical().ReadWithContext(t.Context(), "ldap/static-cred/team/ada")
		if err != nil {
			t.Fatal(err)
		}
		password := fmt.Sprint(creds.Data["password"])
		awaitFile(t, w.path("password"), password)
		if err := directory.Login(dn, password); err != nil {
			t.Error(err)
		}
	}
}
