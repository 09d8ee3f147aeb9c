package gateway_test

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/internal/storage"
)

func TestPolicyDecides(t *testing.T) {
	s := activetest.Start(t)
	s.SetUpFixtures()
	tok, resp := s.Login(`{"policies":"reader"}`)
	if want := []string{"default", "reader"}; !slices.Equal(resp.Auth.Token.Policies, want) || resp.Auth.Token.DisplayName != "login-me" {
		t.Errorf("login granted %+v", resp.Auth.Token)
	}
	s.Must(tok, engine.Read, "secret/data/app/db", "")
	s.Fails(engine.Denied, "permission denied", tok, engine.Update, "secret/data/app/db", `{"data":{}}`)
	s.Fails(engine.Denied, "permission denied", tok, engine.Read, "secret/data/other", "")
	s.Fails(engine.Denied, "permission denied", tok, engine.Read, "nowhere/at/all", "")
	s.Fails(engine.Denied, "permission denied", tok, engine.Update, "sys/seal", "")
	s.Fails(engine.Denied, "permission denied", "", engine.Read, "secret/data/app/db", "")
	s.Fails(engine.Denied, "invalid token", "hvs.nonsense", engine.Read, "secret/data/app/db", "")
	s.Fails(engine.NotFound, "no handler for route", s.Root, engine.Read, "nowhere/at/all", "")
	s.Fails(engine.Unsupported, "unsupported operation", s.Root, engine.Delete, "sys/capabilities-self", "")

	// A policy is what it is now, not what it was at login.
	s.Must(s.Root, engine.Update, "sys/policy/reader", `{"policy":"path \"secret/data/app/*\" { capabilities = [\"deny\"] }"}`)
	s.Fails(engine.Denied, "permission denied", tok, engine.Read, "secret/data/app/db", "")
	s.Must(s.Root, engine.Delete, "sys/policy/reader", "")
	s.Fails(engine.Denied, "permission denied", tok, engine.Read, "secret/data/app/db", "")
}

// A use-limited token is spent by exactly as many requests as it has uses, no
// matter how many come at once.
func TestUsesUnderConcurrency(t *testing.T) {
	s := activetest.Start(t)
	s.SetUpFixtures()
	tok := s.Must(s.Root, engine.Update, "auth/token/create", `{"policies":["reader"],"num_uses":5}`).Auth.ClientToken
	var wg sync.WaitGroup
	served := make(chan bool, 20)
	for range 20 {
		wg.Go(func() {
			_, err := s.Do(tok, engine.Read, "secret/data/app/db", "")
			served <- err == nil
		})
	}
	wg.Wait()
	close(served)
	n := 0
	for ok := range served {
		if ok {
			n++
		}
	}
	if n != 5 {
		t.Errorf("%d of 20 requests were served with 5 uses", n)
	}
}

// What a request relied on may change while it runs; then it runs again.
func TestConcurrentWrites(t *testing.T) {
	s := activetest.Start(t)
	s.SetUpFixtures()
	const writers, each = 8, 25
	var wg sync.WaitGroup
	for range writers {
		wg.Go(func() {
			for range each {
				if _, err := s.Do(s.Root, engine.Update, "secret/data/app/hot", `{"data":{"x":1}}`); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	var doc struct{ Metadata struct{ Version int } }
	b, _ := json.Marshal(s.Must(s.Root, engine.Read, "secret/data/app/hot", "").Data)
	if err := json.Unmarshal(b, &doc); err != nil || doc.Metadata.Version != writers*each {
		t.Errorf("version %d after %d writes (%v)", doc.Metadata.Version, writers*each, err)
	}
}

// Whatever fails underneath, an error is an error: a write whose fate is
// unknown is never reported as done or as not done.
func TestUnknownOutcome(t *testing.T) {
	s := activetest.Start(t)
	s.SetUpFixtures()
	s.Store = lost{s.Store}
	s.Reopen()
	_, err := s.Do(s.Root, engine.Update, "secret/data/app/db", `{"data":{}}`)
	if !errors.Is(err, storage.ErrUnknownOutcome) {
		t.Errorf("got %v", err)
	}
}

type lost struct{ storage.Store }

func (lost) Apply(context.Context, storage.Batch) error { return storage.ErrUnknownOutcome }

func TestHelp(t *testing.T) {
	s := activetest.Start(t)
	s.SetUpFixtures()
	tok, _ := s.Login(`{}`)
	help := func(token, path string) (string, error) {
		resp, err := s.Serve(t.Context(), &gateway.Request{Operation: engine.Read, Path: path, Token: token, Query: map[string][]string{"help": {"1"}}})
		if err != nil {
			return "", err
		}
		return string(resp.Raw.Body), nil
	}
	for path, want := range map[string]string{"secret": "data/{path...}", "secret/": "metadata/{path...}", "secret/data/app/db": "Matching Route: secret/data/{path...}", "sys/policy/x": "policy (string)"} {
		if got, err := help(tok, path); err != nil || !strings.Contains(got, want) {
			t.Errorf("help of %s: %s (%v), want %s", path, got, err, want)
		}
	}
	if _, err := help("", "secret"); engine.KindOf(err) != engine.Denied {
		t.Errorf("help without a token: %v", err)
	}
	if _, err := help(tok, "none"); engine.KindOf(err) != engine.NotFound {
		t.Errorf("help of nothing: %v", err)
	}
}
