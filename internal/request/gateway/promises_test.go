package gateway_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
)

// Even the decrypted storage contains no token and no password.
func TestTokensAndPasswordsAreStoredAsHashes(t *testing.T) {
	s, _ := activetest.StartMethods(t)
	const password = "password-4c1d9e07"
	s.Must(s.Root, engine.Update, "auth/userpass/users/bob", `{"password":"`+password+`"}`)
	login := s.Must("", engine.Update, "auth/userpass/login/bob", `{"password":"`+password+`"}`).Auth
	child := s.Must(s.Root, engine.Update, "auth/token/create", `{"ttl":"1h"}`).Auth.ClientToken
	s.Must(login.ClientToken, engine.Update, "cubbyhole/a", `{"k":"v"}`)
	var stored strings.Builder
	for key := range activetest.Keys(t, s.Store) {
		entry, err := s.Store.Get(t.Context(), key)
		if err != nil {
			t.Fatal(err)
		}
		stored.WriteString(key + "\n" + string(entry.Value) + "\n")
	}
	if !strings.Contains(stored.String(), login.Token.DisplayName) {
		t.Fatal("the token's record is not readable, so this test would miss the token too")
	}
	for what, secret := range map[string]string{"a password": password, "the root token": s.Root, "a login's token": login.ClientToken, "a child token": child} {
		if strings.Contains(stored.String(), strings.TrimPrefix(secret, "hvs.")) {
			t.Errorf("storage contains %s", what)
		}
	}
}

// Of the rules that match a path, the most specific one applies. A deny takes precedence over grants for the same pattern.
func TestDenyBeatsGrantsOfTheSamePattern(t *testing.T) {
	s := activetest.Start(t)
	s.SetUpFixtures()
	s.Must(s.Root, engine.Update, "secret/data/app/open", `{"data":{"k":"v"}}`)
	s.Grant("grants", `
path "secret/data/app/*"    { capabilities = ["read"] }
path "secret/data/app/open" { capabilities = ["read"] }`)
	s.Grant("denies", `path "secret/data/app/*" { capabilities = ["deny"] }`)
	token := s.Must(s.Root, engine.Update, "auth/token/create", `{"policies":["grants","denies"]}`).Auth.ClientToken
	s.Fails(engine.Denied, "permission denied", token, engine.Read, "secret/data/app/db", "")
	s.Must(token, engine.Read, "secret/data/app/open", "")
}

// Not even sudo lets a token create a root token.
func TestOnlyRootCreatesRootTokens(t *testing.T) {
	s := activetest.Start(t)
	for name, capabilities := range map[string]string{"plain": `"update"`, "sudo": `"update", "sudo"`} {
		token := s.Grant(name, `path "auth/token/create" { capabilities = [`+capabilities+`] }`)
		for _, policies := range []string{`["root"]`, `[" ROOT "]`, `["default","root"]`} {
			s.Fails(engine.Invalid, "only a root token can grant", token, engine.Update, "auth/token/create", `{"policies":`+policies+`}`)
		}
	}

	s.Must(s.Root, engine.Update, "auth/token/roles/root", `{"allowed_policies":"root"}`)
	s.Must(s.Root, engine.Update, "sys/namespaces/team", "")
	admin := s.Grant("admin", `path "*" { capabilities = ["update", "sudo"] }`)

	s.Fails(engine.Invalid, "only a root token can grant", admin, engine.Update, "auth/token/create/root", `{}`)
	s.Fails(engine.Invalid, "only a root token can grant", admin, engine.Update, "team/auth/token/create", `{"policies":"root"}`)
}
