package tokenapi_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
)

func TestTokens(t *testing.T) {
	t.Parallel()
	s := activetest.Start(t)
	s.SetUpFixtures()
	created := s.Must(s.Root, engine.Update, "auth/token/create", `{"policies":["reader"],"ttl":"1h"}`)
	parent := created.Auth.ClientToken
	if !strings.HasPrefix(parent, "hvs.") || created.Auth.LeaseDuration != time.Hour {
		t.Fatalf("created %+v", created.Auth)
	}
	for policies, want := range map[string]string{`"reader","none"`: "[Policy \"none\" does not exist]", `"READER","default"`: "[]", `"root"`: "[]"} {
		if got := s.Must(s.Root, engine.Update, "auth/token/create", `{"policies":[`+policies+`]}`).Warnings; fmt.Sprint(got) != want {
			t.Errorf("a token with %s: %v, want %s", policies, got, want)
		}
	}
	s.Must(s.Root, engine.Update, "sys/policy/maker", `{"policy":"path \"auth/token/create\" { capabilities = [\"update\"] }"}`)
	maker := s.Must(s.Root, engine.Update, "auth/token/create", `{"policies":["maker","reader"]}`).Auth.ClientToken
	child := s.Must(maker, engine.Update, "auth/token/create", `{"policies":["reader"]}`).Auth.ClientToken
	s.Fails(engine.Invalid, "cannot grant that policy", maker, engine.Update, "auth/token/create", `{"policies":["other"]}`)
	s.Fails(engine.Invalid, "only a root token can grant", maker, engine.Update, "auth/token/create", `{"policies":["root"]}`)
	s.Fails(engine.Invalid, "orphan", maker, engine.Update, "auth/token/create", `{"no_parent":true}`)
	s.Must(child, engine.Read, "secret/data/app/db", "")
	s.Must(s.Root, engine.Update, "auth/token/revoke", `{"token":"`+maker+`"}`)
	s.Fails(engine.Denied, "invalid token", child, engine.Read, "secret/data/app/db", "") // with its parent, at once

	twice := s.Must(s.Root, engine.Update, "auth/token/create", `{"policies":["reader"],"num_uses":2}`).Auth.ClientToken
	s.Must(twice, engine.Read, "secret/data/app/db", "")
	s.Fails(engine.Denied, "permission denied", twice, engine.Read, "secret/data/other", "")
	s.Must(twice, engine.Read, "secret/data/app/db", "")
	s.Fails(engine.Denied, "invalid token", twice, engine.Read, "secret/data/app/db", "")

	self := activetest.Data(t, s.Must(parent, engine.Read, "auth/token/lookup-self", ""))
	if self["id"] != parent || self["path"] != "auth/token/create" || self["orphan"] != false {
		t.Errorf("lookup-self: %v", self)
	}
	s.Fails(engine.Denied, "auth methods cannot create root tokens", "", engine.Update, "auth/login/login", `{"policies":"root"}`)
	s.Fails(engine.Denied, "bad token", s.Root, engine.Update, "auth/token/lookup", `{"token":"hvs.no"}`)
	bound, _ := s.Login(`{"policies":"reader","cidrs":"10.9.0.0/16"}`)
	s.Fails(engine.Denied, "permission denied", bound, engine.Read, "secret/data/app/db", "")
	s.Must(parent, engine.Update, "auth/token/revoke-self", "")
	s.Fails(engine.Denied, "invalid token", parent, engine.Read, "auth/token/lookup-self", "")
}

// Tokens end when their time is over, renewals stay within their maximum, and
// the sweeper leaves nothing of them.
func TestExpiry(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := activetest.Start(t)
		s.SetUpFixtures()
		tok, resp := s.Login(`{"policies":"reader","ttl":"60s","max_ttl":"100s"}`)
		if resp.Auth.LeaseDuration != time.Minute {
			t.Errorf("ttl %v", resp.Auth.LeaseDuration)
		}
		time.Sleep(50 * time.Second)
		renewed := s.Must(tok, engine.Update, "auth/token/renew-self", `{"increment":"1h"}`)
		if renewed.Auth.LeaseDuration != 50*time.Second || len(renewed.Warnings) != 1 {
			t.Errorf("renewed for %v with %q", renewed.Auth.LeaseDuration, renewed.Warnings)
		}
		time.Sleep(49 * time.Second)
		s.Must(tok, engine.Read, "secret/data/app/db", "")
		time.Sleep(2 * time.Second)
		s.Fails(engine.Denied, "invalid token", tok, engine.Read, "secret/data/app/db", "")
		time.Sleep(2 * time.Second)
		synctest.Wait()
		for k := range s.Store.Keys(t.Context(), "lease/due/", "") {
			t.Errorf("the sweeper left %s", k)
		}
		periodic, _ := s.Login(`{"policies":"reader","period":"30s"}`)
		for range 5 {
			time.Sleep(29 * time.Second)
			s.Must(periodic, engine.Update, "auth/token/renew-self", "")
		}
		s.Session.Close()
	})
}

func TestCreateOrphanGrantsNothingMore(t *testing.T) {
	t.Parallel()
	s := activetest.Start(t)
	for _, capabilities := range []string{`"update"`, `"update", "sudo"`} {
		maker := s.Grant("maker", `path "auth/token/create-orphan" { capabilities = [`+capabilities+`] }`)
		if got := s.Must(maker, engine.Update, "auth/token/create-orphan", "").Auth.Token; got.Parent != "" || got.Path != "auth/token/create-orphan" {
			t.Errorf("created %+v", got)
		}
		for body, text := range map[string]string{`{"policies":"other"}`: "cannot grant that policy", `{"policies":"root"}`: "only a root token", `{"period":"1h"}`: "needs sudo", `{"id":"x"}`: "only a root token"} {
			s.Fails(engine.Invalid, text, maker, engine.Update, "auth/token/create-orphan", body)
		}
	}
}

func TestLookupOfEmptyTokenIsNotTheCaller(t *testing.T) {
	t.Parallel()
	s := activetest.Start(t)
	if got := activetest.Data(t, s.Must(s.Root, engine.Update, "auth/token/lookup", `{}`)); got["id"] != s.Root {
		t.Errorf("without the parameter: %v", got)
	}
	s.Fails(engine.Invalid, "missing token", s.Root, engine.Update, "auth/token/lookup", `{"token":""}`)
	s.Fails(engine.Invalid, "missing token", s.Root, engine.Update, "auth/token/lookup", `{"token":null}`)
}

// The parameter rules on auth/token/create must not be bypassed by taking its sudo to create-orphan.
func TestCreateOrphanNeedsSudoOnBothPaths(t *testing.T) {
	t.Parallel()
	s := activetest.Start(t)
	const create = `path "auth/token/create" { capabilities = ["update", "sudo"], allowed_parameters = { policies = ["app"] } }
`
	limited := s.Grant("limited", create+`path "auth/token/create-orphan" { capabilities = ["update"] }`)
	s.Must(limited, engine.Update, "auth/token/create", `{"policies":"app"}`)
	s.Fails(engine.Invalid, "cannot grant that policy", limited, engine.Update, "auth/token/create-orphan", `{"policies":"admin"}`)
	s.Fails(engine.Invalid, "sudo on auth/token/create and auth/token/create-orphan", limited, engine.Update, "auth/token/create-orphan", `{"period":"1h"}`)
	both := s.Grant("both", create+`path "auth/token/create-orphan" { capabilities = ["update", "sudo"] }`)
	s.Must(both, engine.Update, "auth/token/create-orphan", `{"policies":"admin","period":"1h"}`)
}

// The token would work again after the unlock.
func TestRevocationInALockedNamespaceFails(t *testing.T) {
	t.Parallel()
	s := activetest.Start(t)
	id := activetest.Data(t, s.Must(s.Root, engine.Update, "sys/namespaces/team", ""))["id"].(string)
	created := s.Must(s.Root, engine.Update, "team/auth/token/create", `{"policies":"default"}`).Auth
	s.Must(s.Root, engine.Update, "sys/namespaces/api-lock/lock/team", "")
	s.Fails(engine.Unavailable, "locked", s.Root, engine.Update, "auth/token/revoke", `{"token":"`+created.ClientToken+`"}`)
	s.Fails(engine.Unavailable, "locked", s.Root, engine.Update, "auth/token/revoke-accessor", `{"accessor":"`+created.Token.Accessor+`"}`)
	s.Fails(engine.Unavailable, "locked", s.Root, engine.Update, "sys/leases/revoke", `{"lease_id":"db/creds/a/b.`+id+`"}`)
}
