package gateway_test

import (
	"context"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// racingStore runs before ahead of the next read of the root mount table's value.
type racingStore struct {
	storage.Store
	before chan func()
}

func (r racingStore) Get(ctx context.Context, key string) (storage.Entry, error) {
	if key == "ns/root/mounts" && len(r.before) > 0 {
		(<-r.before)()
	}
	return r.Store.Get(ctx, key)
}

func TestTokenIsKnownWhileMountsChange(t *testing.T) {
	s := activetest.Start(t)
	config := s.Config()
	racing := racingStore{s.Store, make(chan func(), 1)}
	config.Store, config.Standby = racing, true
	reader := s.Open(config)
	s.Must(s.Root, engine.Update, "sys/mounts/first", `{"type":"kv"}`)
	racing.before <- func() { s.Must(s.Root, engine.Update, "sys/mounts/second", `{"type":"kv"}`) }
	if known := reader.Knows(t.Context(), s.Root); !known || len(racing.before) > 0 {
		t.Errorf("known: %v; changes that did not run: %d", known, len(racing.before))
	}
}

func TestChildNamespacesBelongToOneTenant(t *testing.T) {
	s := activetest.Start(t)
	s.Must(s.Root, engine.Update, "sys/namespaces/a", `{}`)
	s.Must(s.Root, engine.Update, "a/sys/namespaces/b", `{}`)

	for prefix, want := range map[string]string{"": "", "a/": "a", "a/b/": "a"} {
		raw := s.Must(s.Root, engine.Update, prefix+"auth/token/create", `{"policies":["default"]}`).Auth.ClientToken
		if got, err := s.Session.TenantOf(t.Context(), raw); got != want || err != nil {
			t.Errorf("a token of %q: %q, %v", prefix, got, err)
		}
	}
}
