package tokenapi_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
)

// A batch token is not stored, costs no entry of the log, and ends with its
// parent, its time and its auth method.
func TestBatchTokens(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := activetest.Start(t)
		defer func() { s.Session.Close() }()
		s.SetUpFixtures()
		parent, _ := s.Create(s.Root, "create", `{"policies":["reader","default"]}`)
		batch, got := s.Create(s.Root, "create", `{"type":"batch","policies":"reader","ttl":"1m","meta":{"team":"x"}}`)
		for name, want := range map[string]any{"type": "batch", "accessor": "", "renewable": false, "orphan": false, "num_uses": 0.0, "ttl": 60.0, "id": batch,
			"meta": map[string]any{"team": "x"}, "path": "auth/token/create", "policies": "[default reader]"} {
			if fmt.Sprint(got[name]) != fmt.Sprint(want) {
				t.Errorf("%s is %v, want %v", name, got[name], want)
			}
		}
		if !strings.HasPrefix(batch, "hvb.") {
			t.Errorf("a batch token begins %.4s", batch)
		}
		before := slices.Collect(activetest.Keys(t, s.Store))
		s.Must(batch, engine.Read, "secret/data/app/db", "")
		s.Must("b."+strings.TrimPrefix(batch, "hvb."), engine.Read, "secret/data/app/db", "")
		s.Must("s."+strings.TrimPrefix(parent, "hvs."), engine.Read, "secret/data/app/db", "")
		if after := slices.Collect(activetest.Keys(t, s.Store)); !slices.Equal(before, after) {
			t.Errorf("a batch token left something in storage")
		}
		s.Fails(engine.Denied, "invalid token", batch[:len(batch)-1]+"_", engine.Read, "secret/data/app/db", "")
		s.Fails(engine.Denied, "invalid token", "hvb.", engine.Read, "secret/data/app/db", "")
		s.Fails(engine.Invalid, "cannot be renewed", batch, engine.Update, "auth/token/renew-self", "")
		s.Fails(engine.Invalid, "cannot be revoked", batch, engine.Update, "auth/token/revoke-self", "")
		s.Fails(engine.Invalid, "cannot be revoked", s.Root, engine.Update, "auth/token/revoke-orphan", `{"token":"`+batch+`"}`)
		for _, body := range []string{`{"explicit_max_ttl":"1h"}`, `{"num_uses":1}`, `{"period":"1h"}`, `{"id":"x"}`} {
			s.Fails(engine.Invalid, "batch tokens cannot have", s.Root, engine.Update, "auth/token/create", `{"type":"batch","policies":"reader",`+body[1:])
		}
		s.Fails(engine.Invalid, "cannot be root", s.Root, engine.Update, "auth/token/create", `{"type":"batch"}`)
		maker, _ := s.Create(s.Root, "create", `{"type":"batch","policies":"sudo"}`)
		s.Must(s.Root, engine.Update, "sys/policy/sudo", `{"policy":`+activetest.Quote(`path "auth/token/create*" { capabilities = ["update", "sudo"] }`)+`}`)
		s.Fails(engine.Invalid, "cannot create more tokens", maker, engine.Update, "auth/token/create", "")
		s.Fails(engine.Invalid, "cannot create more tokens", maker, engine.Update, "auth/token/create-orphan", "")

		time.Sleep(61 * time.Second)
		s.Fails(engine.Denied, "invalid token", batch, engine.Read, "secret/data/app/db", "")

		mine, _ := s.Create(s.Root, "create", `{"policies":["sudo","reader"]}`)
		child, _ := s.Create(mine, "create", `{"type":"batch","policies":"reader"}`)
		orphan, _ := s.Create(mine, "create-orphan", `{"type":"batch","policies":"reader"}`)
		s.Must(child, engine.Read, "secret/data/app/db", "")
		s.Must(mine, engine.Update, "auth/token/revoke-self", "")
		s.Fails(engine.Denied, "invalid token", child, engine.Read, "secret/data/app/db", "")
		s.Must(orphan, engine.Read, "secret/data/app/db", "")
	})
}

// An auth method issues what it, or its mount, asks for.
func TestBatchLogins(t *testing.T) {
	t.Parallel()
	s := activetest.Start(t)
	s.SetUpFixtures()
	for _, c := range []struct{ tuned, asked, want string }{
		{"", "", "service"}, {"", "default", "service"}, {"", "batch", "batch"}, {"default-batch", "", "batch"}, {"default-batch", "service", "service"},
		{"service", "batch", "service"}, {"batch", "service", "batch"},
	} {
		if c.tuned != "" {
			s.Must(s.Root, engine.Update, "sys/auth/login/tune", `{"token_type":"`+c.tuned+`"}`)
		}
		raw, resp := s.Login(`{"policies":"reader","type":"` + c.asked + `"}`)
		if got := resp.Auth.Token.Kind(); got != c.want {
			t.Errorf("tuned to %q and asked for %q gives %s", c.tuned, c.asked, got)
		}
		s.Must(raw, engine.Read, "secret/data/app/db", "")
	}
	_, err := s.Do("", engine.Update, "auth/login/login", `{"num_uses":2}`)
	if engine.KindOf(err) != engine.Invalid {
		t.Errorf("a batch token with a number of uses: %v", err)
	}
	s.Fails(engine.Invalid, "can only be modified on auth mounts", s.Root, engine.Update, "sys/auth/token/tune", `{"token_type":"batch"}`)
	raw, _ := s.Login(`{"policies":"reader"}`)
	s.Must(s.Root, engine.Delete, "sys/auth/login", "")
	s.Fails(engine.Denied, "invalid token", raw, engine.Read, "secret/data/app/db", "")
}
