package gateway_test

import (
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

const notWrapping = "wrapping token is not valid or does not exist"

func TestWrapAndUnwrap(t *testing.T) {
	s := activetest.Start(t)
	s.SetUpFixtures()
	tok, _ := s.Login(`{"policies":"reader"}`)
	resp, err := s.DoWrapped(90*time.Second, tok, engine.Read, "secret/data/app/db", "")
	if err != nil {
		t.Fatal(err)
	}
	w := resp.WrapInfo
	if !strings.HasPrefix(w.Token, "hvs.") || w.TTL != 90*time.Second || w.Path != "secret/data/app/db" || w.Accessor == "" || w.WrappedAccessor != "" || w.Created.IsZero() {
		t.Errorf("wrap_info: %+v", w)
	}
	look := activetest.Data(t, s.Must("", engine.Update, "sys/wrapping/lookup", `{"token":"`+w.Token+`"}`)) // by anybody, as often as they like
	if look["creation_path"] != "secret/data/app/db" || look["creation_ttl"] != 90.0 || look["creation_time"] != w.Created.Format(time.RFC3339Nano) {
		t.Errorf("lookup: %v", look)
	}
	s.Must(w.Token, engine.Update, "sys/wrapping/lookup", "")

	// The wrapping token can do nothing else, and no attempt spends it.
	s.Fails(engine.Denied, "permission denied", w.Token, engine.Read, "secret/data/app/db", "")
	s.Fails(engine.Denied, "permission denied", w.Token, engine.Read, "auth/token/lookup-self", "")
	s.Fails(engine.Denied, "permission denied", w.Token, engine.Update, "auth/token/create", "")
	s.Fails(engine.Denied, "permission denied", w.Token, engine.Read, "cubbyhole/other", "")
	s.Fails(engine.Denied, "permission denied", w.Token, engine.Update, "cubbyhole/response", `{"response":"forged"}`)

	got := activetest.Data(t, s.Must(w.Token, engine.Update, "sys/wrapping/unwrap", ""))
	if got["data"].(map[string]any)["k"] != "v" || got["metadata"].(map[string]any)["version"] != 1.0 {
		t.Errorf("unwrapped: %v", got)
	}
	for name, body := range map[string]string{"by itself": "", "in the body": `{"token":"` + w.Token + `"}`} {
		token := w.Token
		if body != "" {
			token = tok
		}
		_, err := s.Do(token, engine.Update, "sys/wrapping/unwrap", body)
		if engine.KindOf(err) != engine.Invalid || err.Error() != notWrapping {
			t.Errorf("a second unwrap %s: %v", name, err)
		}
	}
	s.Fails(engine.Invalid, notWrapping, "", engine.Update, "sys/wrapping/lookup", `{"token":"`+w.Token+`"}`)
	s.Fails(engine.Invalid, notWrapping, tok, engine.Update, "sys/wrapping/unwrap", `{"token":"`+tok+`"}`) // not a wrapping token
	s.Fails(engine.Invalid, notWrapping, tok, engine.Update, "sys/wrapping/unwrap", "")
	s.Must(tok, engine.Read, "secret/data/app/db", "") // and it lives on
	for _, prefix := range []string{"ns/root/token/wrap/", "ns/root/token/empty/"} {
		if n := s.CountKeys(prefix); n != 0 {
			t.Errorf("%d keys are left below %s", n, prefix)
		}
	}
}

func TestWrapEverything(t *testing.T) {
	s := activetest.Start(t)
	s.SetUpFixtures()
	tok, _ := s.Login(`{}`)

	// A login, by whose wrapping nobody on the way sees the token.
	login := s.Must(tok, engine.Update, "sys/wrapping/unwrap", `{"token":"`+s.Wrap("", engine.Update, "auth/login/login", `{"policies":"reader","ttl":"1h"}`)+`"}`)
	if login.Auth == nil || login.Auth.LeaseDuration != time.Hour || !slices.Contains(login.Auth.Token.Policies, "reader") {
		t.Fatalf("an unwrapped login: %+v", login.Auth)
	}
	s.Must(login.Auth.ClientToken, engine.Read, "secret/data/app/db", "")
	made, err := s.DoWrapped(time.Minute, s.Root, engine.Update, "auth/token/create", `{"policies":["reader"]}`)
	if err != nil || made.WrapInfo.WrappedAccessor == "" {
		t.Fatalf("a wrapped token: %+v, %v", made, err)
	}
	inside := s.Must(made.WrapInfo.Token, engine.Update, "sys/wrapping/unwrap", "")
	if inside.Auth.Token.Accessor != made.WrapInfo.WrappedAccessor {
		t.Errorf("wrapped_accessor is %s, the token's %s", made.WrapInfo.WrappedAccessor, inside.Auth.Token.Accessor)
	}

	// The caller's own data, whatever its names, and numbers as they were written.
	own := s.Must(tok, engine.Update, "sys/wrapping/unwrap", `{"token":"`+s.Wrap(tok, engine.Update, "sys/wrapping/wrap", `{"token":"x","n":12345678901234567890,"f":1.50}`)+`"}`)
	if b, err := json.Marshal(own.Data); err != nil || string(b) != `{"token":"x","n":12345678901234567890,"f":1.50}` {
		t.Errorf("unwrapped data: %s", b)
	}
	s.Fails(engine.Invalid, "endpoint requires response wrapping to be used", tok, engine.Update, "sys/wrapping/wrap", `{"a":1}`)

	// What repeats its data beside "data" does so unwrapped, too; lists and warnings survive.
	list := s.Must(s.Wrap(s.Root, engine.List, "sys/policies/acl", ""), engine.Update, "sys/wrapping/unwrap", "")
	if fields, ok := list.Data.(map[string]any); !list.TopLevel || !ok || fields["keys"] == nil {
		t.Errorf("an unwrapped list: %+v", list)
	}
	warned := s.Must(s.Wrap(s.Root, engine.Update, "auth/token/create", `{"policies":["nonesuch"]}`), engine.Update, "sys/wrapping/unwrap", "")
	if len(warned.Warnings) != 1 {
		t.Errorf("warnings: %q", warned.Warnings)
	}

	// Nothing is not wrapped, nor is what is not there, nor an error.
	if resp, err := s.DoWrapped(time.Minute, s.Root, engine.Update, "sys/policy/x", `{"policy":"path \"a\" { capabilities = [\"read\"] }"}`); err != nil || !resp.Empty || resp.WrapInfo != nil {
		t.Errorf("a write without an answer: %+v, %v", resp, err)
	}
	s.Must(s.Root, engine.Delete, "secret/data/app/db", "")
	if resp, err := s.DoWrapped(time.Minute, s.Root, engine.Read, "secret/data/app/db", ""); err != nil || !resp.Missing || resp.WrapInfo != nil {
		t.Errorf("a deleted version: %+v, %v", resp, err)
	}
	if n := s.CountKeys("ns/root/token/wrap/"); n != 0 {
		t.Errorf("%d answers are kept", n)
	}
}

func TestRewrap(t *testing.T) {
	s := activetest.Start(t)
	s.SetUpFixtures()
	old := s.Wrap("", engine.Update, "auth/login/login", `{"policies":"reader"}`)
	resp := s.Must(s.Root, engine.Update, "sys/wrapping/rewrap", `{"token":"`+old+`"}`)
	w := resp.WrapInfo
	if w == nil || w.Token == old || w.TTL != time.Minute || w.Path != "auth/login/login" || w.WrappedAccessor == "" {
		t.Fatalf("rewrapped: %+v", resp)
	}
	s.Fails(engine.Invalid, notWrapping, s.Root, engine.Update, "sys/wrapping/rewrap", `{"token":"`+old+`"}`)
	s.Fails(engine.Invalid, notWrapping, old, engine.Update, "sys/wrapping/unwrap", "")
	login := s.Must(w.Token, engine.Update, "sys/wrapping/unwrap", "")
	s.Must(login.Auth.ClientToken, engine.Read, "secret/data/app/db", "")
}

// Wrapping and unwrapping, by the token itself or by another, are one entry of
// the log each.
func TestWrappingIsOneEntry(t *testing.T) {
	s := activetest.Start(t)
	s.SetUpFixtures()
	store := storagetest.NewFaults(s.Store, nil)
	s.Session.Close()
	s.Store = store
	s.Reopen()
	tok, _ := s.Login(`{}`)
	one := func(what string, do func()) {
		t.Helper()
		before := store.Applies()
		do()
		if n := store.Applies() - before; n != 1 {
			t.Errorf("%s: %d entries, want 1", what, n)
		}
	}
	var a, b string
	one("a wrapped read", func() { a = s.Wrap(s.Root, engine.Read, "secret/data/app/db", "") })
	one("a wrapped login", func() { b = s.Wrap("", engine.Update, "auth/login/login", `{}`) })
	one("unwrapping by the token itself", func() { s.Must(a, engine.Update, "sys/wrapping/unwrap", "") })
	one("unwrapping by another", func() { s.Must(tok, engine.Update, "sys/wrapping/unwrap", `{"token":"`+b+`"}`) })
}

// However many try at once, one gets the answer.
func TestUnwrapOnce(t *testing.T) {
	s := activetest.Start(t)
	s.SetUpFixtures()
	w := s.Wrap(s.Root, engine.Read, "secret/data/app/db", "")
	var got atomic.Int32
	var wg sync.WaitGroup
	for i := range 16 {
		wg.Go(func() {
			op, path := engine.Update, "sys/wrapping/unwrap"
			if i%2 == 0 {
				op, path = engine.Read, "cubbyhole/response"
			}
			if _, err := s.Do(w, op, path, ""); err == nil {
				got.Add(1)
			}
		})
	}
	wg.Wait()
	if got.Load() != 1 {
		t.Errorf("%d of 16 unwrapped one token", got.Load())
	}
}

// What nobody unwraps in time is gone.
func TestWrappedAnswersEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := activetest.Start(t)
		defer s.Session.Close()
		s.SetUpFixtures()
		late := s.Wrap(s.Root, engine.Read, "secret/data/app/db", "")
		s.Must(s.Root, engine.Update, "auth/token/revoke", `{"token":"`+s.Wrap(s.Root, engine.Read, "secret/data/app/db", "")+`"}`)
		if n := s.CountKeys("ns/root/token/wrap/"); n != 1 {
			t.Errorf("%d answers are kept, want 1", n)
		}
		time.Sleep(time.Minute + time.Second)
		s.Fails(engine.Invalid, notWrapping, late, engine.Update, "sys/wrapping/unwrap", "")
		s.Fails(engine.Invalid, notWrapping, "", engine.Update, "sys/wrapping/lookup", `{"token":"`+late+`"}`)
		time.Sleep(time.Minute)
		synctest.Wait()
		if n := s.CountKeys("ns/root/token/wrap/"); n != 0 {
			t.Errorf("%d answers are left", n)
		}
	})
}

func TestPolicyDemandsWrapping(t *testing.T) {
	s := activetest.Start(t)
	s.SetUpFixtures()
	tok := s.Grant("wrapper", "path \"secret/data/app/*\" {\n capabilities = [\"read\"]\n min_wrapping_ttl = \"30s\"\n max_wrapping_ttl = \"90s\"\n}\n"+
		"path \"sys/policy/Reader\" {\n capabilities = [\"read\"]\n min_wrapping_ttl = \"30s\"\n}\npath \"sys/policy/reader\" { capabilities = [\"read\"] }\n"+
		"path \"secret/metadata/app/*\" {\n capabilities = [\"read\"]\n max_wrapping_ttl = \"90s\"\n}")
	for ttl, want := range map[time.Duration]string{
		0: "response wrapping", 10 * time.Second: "at least 30s", 30 * time.Second: "", 90 * time.Second: "", 91 * time.Second: "at most 1m30s",
	} {
		_, err := s.DoWrapped(ttl, tok, engine.Read, "secret/data/app/db", "")
		switch {
		case want == "" && err != nil:
			t.Errorf("wrapped for %s: %v", ttl, err)
		case want != "" && (engine.KindOf(err) != engine.Denied || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "permission denied")):
			t.Errorf("wrapped for %s: %v, want %q", ttl, err, want)
		}
	}
	s.Fails(engine.Denied, "response wrapping", tok, engine.Read, "secret/metadata/app/db", "") // a maximum alone demands it too
	s.Wrap(tok, engine.Read, "secret/metadata/app/db", "")
	s.Fails(engine.Denied, "permission denied", tok, engine.Read, "sys/policy/Reader", "")
	s.Fails(engine.Denied, "permission denied", tok, engine.Read, "secret/data/app/none", "")
}

func TestWrappingPolicyIsNotForOthers(t *testing.T) {
	s := activetest.Start(t)
	s.SetUpFixtures()
	s.Fails(engine.Invalid, "cannot assign policy", s.Root, engine.Update, "auth/token/create", `{"policies":["Response-Wrapping"]}`)
	s.Fails(engine.Invalid, "cannot assign policy", "", engine.Update, "auth/login/login", `{"policies":"response-wrapping"}`)
	s.Fails(engine.Invalid, "cannot update", s.Root, engine.Update, "sys/policy/response-wrapping", `{"policy":"path \"*\" { capabilities = [\"read\"] }"}`)
	if got := activetest.Data(t, s.Must(s.Root, engine.Read, "sys/policies/acl/response-wrapping", "")); !strings.Contains(got["policy"].(string), "sys/wrapping/unwrap") {
		t.Errorf("the policy reads as %v", got)
	}
}

func TestUnwrapByCubbyholeIsAudited(t *testing.T) {
	s, log := activetest.StartAudited(t)
	s.Must(s.Root, engine.Update, "cubbyhole/a", `{"k":"a-value-to-keep-out-of-the-log"}`)
	w := s.Wrap(s.Root, engine.Read, "cubbyhole/a", "")
	log.DrainRecords()
	s.Must(w, engine.Read, "cubbyhole/response", "")
	lines := log.DrainRecords()
	if got := said(t, lines); !slices.Equal(got, []string{"request read cubbyhole/response", "response read cubbyhole/response"}) {
		t.Fatalf("recorded %q", got)
	}
	if records(t, lines)[1].Response.Data["k"] == nil || strings.Contains(lines[1], "keep-out") {
		t.Errorf("the value is not recorded as a hash: %s", lines[1])
	}
}

func TestUnwrapByCubbyholeInNamespaces(t *testing.T) {
	s := activetest.Start(t)
	s.Must(s.Root, engine.Update, "sys/namespaces/a", "")
	s.Must(s.Root, engine.Update, "sys/namespaces/b", "")
	for _, prefix := range []string{"a/", ""} {
		w := s.Wrap(s.Root, engine.Update, "a/sys/wrapping/wrap", `{"k":"v"}`)
		s.Fails(engine.Denied, "permission denied", w, engine.Read, "b/cubbyhole/response", "")
		if got := activetest.Data(t, s.Must(w, engine.Read, prefix+"cubbyhole/response", "")); got["k"] != "v" {
			t.Errorf("in %q: %v", prefix, got)
		}
		s.Fails(engine.Denied, "invalid token", w, engine.Read, prefix+"cubbyhole/response", "")
	}
	// For any other token it is a key like the others.
	s.Must(s.Root, engine.Update, "cubbyhole/response", `{"k":"mine"}`)
	if resp := s.Must(s.Root, engine.Read, "cubbyhole/response", ""); resp.Embedded || activetest.Data(t, resp)["k"] != "mine" {
		t.Errorf("got %+v", resp)
	}
}
