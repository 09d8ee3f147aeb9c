package gateway_test

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
)

// A rule holds for every spelling that the handler takes for the same thing.
func TestLessonRulesHoldForEverySpelling(t *testing.T) {
	s := activetest.Start(t)
	s.SetUpFixtures()
	tok := s.Grant("some", `
path "sys/policy/*"        { capabilities = ["create", "read", "update", "delete"] }
path "sys/policy/reader"   { capabilities = ["deny"] }
path "sys/mounts/*"        { capabilities = ["create", "read", "update", "delete"] }
path "sys/mounts/secret"   { capabilities = ["deny"] }
path "sys/mounts/+/tune"   { capabilities = ["read"] }
path "sys/auth/*"          { capabilities = ["create", "read", "update", "delete"] }`)
	s.Must(tok, engine.Read, "sys/policy/DEFAULT", "")
	s.Fails(engine.Denied, "permission denied", tok, engine.Read, "sys/policy/reader", "")
	s.Fails(engine.Denied, "permission denied", tok, engine.Read, "sys/policy/READER", "")
	s.Fails(engine.Denied, "permission denied", tok, engine.Delete, "sys/policy/Reader", "")
	s.Fails(engine.Denied, "permission denied", tok, engine.Delete, "sys/mounts/secret", "")
	s.Fails(engine.Denied, "permission denied", tok, engine.Delete, "sys/mounts/secret/", "")
	s.Fails(engine.Denied, "permission denied", tok, engine.Update, "sys/mounts/secret/tune/", `{"description":"mine"}`)

	// Auth methods are for those with sudo, and only at sys/auth; tuning is Vault's exception.
	s.Fails(engine.Denied, "permission denied", tok, engine.Delete, "sys/auth/login", "")
	s.Fails(engine.Denied, "permission denied", tok, engine.Update, "sys/auth/more", `{"type":"login"}`)
	s.Fails(engine.Invalid, "sys/auth/", tok, engine.Delete, "sys/mounts/auth/login", "")
	s.Fails(engine.Invalid, "sys/auth/", tok, engine.Update, "sys/mounts/auth/more", `{"type":"login"}`)
	s.Must(tok, engine.Update, "sys/mounts/auth/login/tune", `{"description":"d"}`)
	s.Fails(engine.Unsupported, "unsupported operation", tok, engine.Delete, "sys/mounts/auth/login/tune", "")
	s.Fails(engine.Unsupported, "unsupported operation", s.Root, engine.Delete, "sys/mounts/secret/tune/", "")
	s.Fails(engine.Unsupported, "unsupported operation", s.Root, engine.Delete, "sys/auth/login/tune", "")
	s.Must(s.Root, engine.Update, "sys/remount", `{"from":"auth/login","to":"auth/moved/tune"}`)
	s.Fails(engine.Unsupported, "unsupported operation", tok, engine.Delete, "sys/mounts/auth/moved/tune", "")
	s.Must(s.Root, engine.Delete, "sys/auth/moved/tune", "")
	s.Fails(engine.Unsupported, "unsupported operation", s.Root, engine.Delete, "sys/auth/moved/tune", "") // it is gone
	s.Must(s.Root, engine.Delete, "sys/auth/login/", "")

	// What a later release serves, or every token's default policy grants, is nobody's to take.
	for _, path := range []string{"cubbyhole", "identity/x", "audit", "sys/x"} {
		s.Fails(engine.Invalid, "reserved by the server", s.Root, engine.Update, "sys/mounts/"+path, `{"type":"kv"}`)
	}
	s.Fails(engine.Invalid, "cannot downgrade", s.Root, engine.Update, "sys/mounts/secret/tune", `{"options":{"version":""}}`)
}

// Parameter rules see all that a handler gets, and a write takes nothing from the URL.
func TestLessonRulesSeeEveryParameter(t *testing.T) {
	s := activetest.Start(t)
	s.SetUpFixtures()
	s.Must(s.Root, engine.Update, "secret/data/app/db", `{"data":{"k":"w"}}`)
	tok := s.Grant("some", `
path "auth/token/create" {
  capabilities      = ["create", "update", "sudo"]
  denied_parameters = { "policies" = ["reader"], "ttl" = [] }
}

path "secret/data/app/db" {
  capabilities      = ["read"]
  denied_parameters = { "version" = [] }
}`)
	ask := func(op engine.Operation, path, body string, query map[string][]string) (*gateway.Response, error) {
		return s.Serve(t.Context(), &gateway.Request{ID: "id", Operation: op, Path: path, Token: tok, Body: []byte(body), Query: query, Remote: netip.MustParseAddrPort("10.0.0.1:1")})
	}
	s.Fails(engine.Denied, "permission denied", tok, engine.Update, "auth/token/create", `{"policies":["reader"]}`)
	resp, err := ask(engine.Update, "auth/token/create", `{"policies":["default"]}`, map[string][]string{"policies": {"reader"}, "ttl": {"1h"}})
	if err != nil || slices.Contains(resp.Auth.Token.Policies, "reader") || resp.Auth.LeaseDuration == time.Hour {
		t.Errorf("a write takes parameters from the query: %+v, %v", resp, err)
	}
	if _, err := ask(engine.Read, "secret/data/app/db", "", nil); err != nil {
		t.Error(err)
	}
	if resp, err := ask(engine.Read, "secret/data/app/db", "", map[string][]string{"version": {"1"}}); engine.KindOf(err) != engine.Denied {
		t.Errorf("a denied parameter in the query passes: %+v, %v", resp, err)
	}
}

// Nor is there a way round a parameter rule by another spelling of the value, or another name of the parameter.
func TestParameterRulesHoldForEverySpelling(t *testing.T) {
	s, _ := activetest.StartMethods(t)
	tok := s.Grant("some", `
path "auth/userpass/users/*" {
  capabilities      = ["create", "update"]
  denied_parameters = { "token_policies" = ["admin"], "token_no_default_policy" = [true] }
}

path "auth/token/create" {
  capabilities       = ["create", "update", "sudo"]
  allowed_parameters = { "*" = [], "ttl" = ["1h"], "policies" = ["dev-*"] }
}`)
	for _, body := range []string{
		`{"token_policies":"default,admin"}`, `{"token_policies":["ADMIN"]}`, `{"token_policies":["admin "]}`, `{"policies":"admin"}`, `{"policies":["x","Admin"]}`,
		`{"token_no_default_policy":"t"}`, `{"token_no_default_policy":1}`,
	} {
		s.Fails(engine.Denied, "permission denied", tok, engine.Update, "auth/userpass/users/eve", strings.Replace(body, "{", `{"password":"x",`, 1))
	}
	s.Must(tok, engine.Update, "auth/userpass/users/eve", `{"password":"x","token_policies":"default,administrator","token_no_default_policy":"f"}`)
	for _, body := range []string{`{"lease":"2h"}`, `{"ttl":"2h"}`, `{"policies":"dev-a,admin"}`} {
		s.Fails(engine.Denied, "permission denied", tok, engine.Update, "auth/token/create", body)
	}
}

// What a token makes has nothing that the token lacks, and ends with the auth method that gave it.
func TestChildren(t *testing.T) {
	s := activetest.Start(t)
	s.SetUpFixtures()
	s.Must(s.Root, engine.Update, "sys/policy/maker", `{"policy":`+activetest.Quote(`path "auth/token/create" { capabilities = ["update"] }`)+`}`)
	bare := s.Must(s.Root, engine.Update, "auth/token/create", `{"policies":["maker"],"no_default_policy":true}`).Auth.ClientToken
	for _, body := range []string{`{}`, `{"policies":["maker"]}`} {
		if got := s.Must(bare, engine.Update, "auth/token/create", body).Auth.Token.Policies; !slices.Equal(got, []string{"maker"}) {
			t.Errorf("%s by a token without the default policy gives %v", body, got)
		}
	}
	s.Fails(engine.Invalid, "cannot grant that policy", bare, engine.Update, "auth/token/create", `{"policies":["default"]}`)

	tok, _ := s.Login(`{"policies":["maker","reader"]}`)
	child := s.Must(tok, engine.Update, "auth/token/create", `{}`).Auth.ClientToken
	grandchild := s.Must(child, engine.Update, "auth/token/create", `{}`).Auth.ClientToken
	s.Must(grandchild, engine.Read, "secret/data/app/db", "")
	s.Must(s.Root, engine.Delete, "sys/auth/login", "")
	for _, raw := range []string{tok, child, grandchild} {
		s.Fails(engine.Denied, "invalid token", raw, engine.Read, "secret/data/app/db", "")
	}

	// The longest renewal there is does not end a token.
	long := s.Must(s.Root, engine.Update, "auth/token/create", `{"policies":["reader"],"explicit_max_ttl":"9223372036s"}`).Auth.ClientToken
	if got := s.Must(long, engine.Update, "auth/token/renew-self", `{"increment":"9223372036s"}`).Auth.LeaseDuration; got < 767*time.Hour {
		t.Errorf("renewed for %v", got)
	}
	s.Must(long, engine.Read, "secret/data/app/db", "")
}

// Whoever shows no token gets no more of the server's memory than a login needs.
func TestLessonPublicBodiesAreBounded(t *testing.T) {
	s := activetest.Start(t)
	s.SetUpFixtures()
	body := `{"policies":"reader","x":"` + strings.Repeat("x", 1<<20) + `"}`
	s.Fails(engine.TooLarge, "without a token", "", engine.Update, "auth/login/login", body)
}

// Every request looks at all ancestors of its token, so there are not too many.
func TestLessonTokenDepthIsBounded(t *testing.T) {
	s := activetest.Start(t)
	tok := s.Root
	for i := range 100 {
		resp, err := s.Do(tok, engine.Update, "auth/token/create", `{"policies":["root"]}`)
		if err != nil {
			if i != 64 || !strings.Contains(err.Error(), "ancestors") {
				t.Errorf("after %d generations: %v", i, err)
			}
			return
		}
		tok = resp.Auth.ClientToken
	}
	t.Error("a token has 100 ancestors")
}
