package gateway_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// cubbyholes is where all tokens' cubbyholes are stored.
func cubbyholes(s *activetest.Server) string {
	s.T.Helper()
	table, err := mount.Load(s.T.Context(), storage.Begin(s.Store), "root")
	if err != nil {
		s.T.Fatal(err)
	}
	e, ok := table.Find("cubbyhole/")
	if !ok {
		s.T.Fatal("nothing is mounted at cubbyhole/")
	}
	return mount.DataPrefix(e.UUID)
}

func TestLessonCubbyholeIsTheTokensOwn(t *testing.T) {
	s := activetest.Start(t)
	s.SetUpFixtures()
	one, _ := s.Login(`{}`)
	two, _ := s.Login(`{}`)
	s.Must(one, engine.Update, "cubbyhole/a", `{"k":"1"}`)
	s.Must(two, engine.Update, "cubbyhole/a", `{"k":"2"}`)
	for token, want := range map[string]string{one: "1", two: "2"} {
		if got := activetest.Data(t, s.Must(token, engine.Read, "cubbyhole/a", "")); got["k"] != want {
			t.Errorf("a cubbyhole holds %v, want %s", got, want)
		}
	}
	s.Fails(engine.NotFound, "", s.Root, engine.Read, "cubbyhole/a", "") // not even root's
	s.Fails(engine.NotFound, "", s.Root, engine.List, "cubbyhole", "")
	s.Fails(engine.Invalid, "cannot disable", s.Root, engine.Delete, "sys/mounts/cubbyhole", "")
	s.Fails(engine.Invalid, "plugin not found in the catalog", s.Root, engine.Update, "sys/mounts/mine", `{"type":"cubbyhole"}`)
	s.Fails(engine.Invalid, "the path is reserved by the server", s.Root, engine.Update, "sys/mounts/cubbyhole/x", `{"type":"kv"}`)
}

// A cubbyhole goes with its token, however that ends, in bounded batches; tokens
// that put nothing in it cost nothing.
func TestCubbyholeEndsWithItsToken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := activetest.Start(t)
		defer s.Session.Close()
		s.SetUpFixtures()
		revoked, _ := s.Login(`{}`)
		expires, _ := s.Login(`{"ttl":"1m"}`)
		spent, _ := s.Login(`{"num_uses":2}`)
		kept, _ := s.Login(`{}`)
		empty, _ := s.Login(`{}`)
		for i := range 1200 {
			s.Must(revoked, engine.Update, fmt.Sprintf("cubbyhole/f/%d", i), `{"k":"v"}`)
		}
		for _, token := range []string{expires, spent, spent, kept} { // spent's last use writes
			s.Must(token, engine.Update, "cubbyhole/a", `{"k":"v"}`)
		}
		if n := s.CountKeys(cubbyholes(s)); n != 1203 {
			t.Fatalf("%d keys in cubbyholes, want 1203", n)
		}
		s.Must(s.Root, engine.Update, "auth/token/revoke", `{"token":"`+empty+`"}`)
		if n := s.CountKeys("ns/root/token/empty/"); n != 1 { // spent's
			t.Errorf("%d cubbyholes are to be emptied, want 1", n)
		}
		s.Must(revoked, engine.Update, "auth/token/revoke-self", "")
		time.Sleep(2 * time.Minute)
		synctest.Wait()
		if n := s.CountKeys(cubbyholes(s)); n != 1 {
			t.Errorf("%d keys are left in cubbyholes, want the living token's 1", n)
		}
		if n := s.CountKeys("ns/root/token/empty/"); n != 0 {
			t.Errorf("%d cubbyholes are still to be emptied", n)
		}
		s.Must(kept, engine.Read, "cubbyhole/a", "")
	})
}

// A store from before cubbyholes gets its mount when it is next led.
func TestOlderStoresGetTheMountsOfTheServer(t *testing.T) {
	s := activetest.Start(t)
	tx := storage.Begin(s.Store)
	old, err := mount.Load(t.Context(), tx, "root")
	if err != nil {
		t.Fatal(err)
	}
	old.Entries = slices.DeleteFunc(old.Entries, func(e mount.Entry) bool { return e.Path == "cubbyhole/" })
	if err := old.Save(tx, "root"); err != nil {
		t.Fatal(err)
	}
	if err := tx.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.Fails(engine.NotFound, "no handler for route", s.Root, engine.Read, "cubbyhole/a", "")
	s.Session.Close()
	s.Reopen()
	s.Must(s.Root, engine.Update, "cubbyhole/a", `{"k":"v"}`)
	accessor := activetest.Data(t, s.Must(s.Root, engine.Read, "sys/mounts", ""))["cubbyhole/"].(map[string]any)["accessor"].(string)
	if !strings.HasPrefix(accessor, "cubbyhole_") {
		t.Errorf("accessor %q", accessor)
	}
	s.Session.Close()
	s.Reopen() // and only once
	s.Must(s.Root, engine.Read, "cubbyhole/a", "")
}
