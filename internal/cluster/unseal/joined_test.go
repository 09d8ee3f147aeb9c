package unseal

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/member/membertest"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// A node that has just joined by a key may still receive the seal of before the rekey
// that made the key. It waits. It never takes the right shares for wrong ones, even if
// nothing more comes.
func TestJoinedInMidRekey(t *testing.T) {
	t.Parallel()
	m, _, _ := membertest.StartLeader(t, seal.Shamir)
	u := New(Config{})
	root := secret.NewKey()
	put := func(key seal.Key) {
		t.Helper()
		wrapped, err := key.Wrap(t.Context(), root)
		if err != nil {
			t.Fatal(err)
		}
		tx := storage.Begin(m.Store)
		if err := errors.Join(storage.PutJSON(tx, member.SealPath, seal.Config{Type: "shamir", Shares: 1, Threshold: 1, Wrapped: wrapped}), tx.Commit(t.Context())); err != nil {
			t.Fatal(err)
		}
	}
	former, proven := seal.Key(secret.NewKey()), seal.Key(secret.NewKey())
	put(former)
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	if c, err := u.joinedConfig(ctx, m, proven); !errors.Is(err, errDataAway) {
		t.Fatalf("with the seal of before the rekey: %+v, %v", c, err)
	}
	type outcome struct {
		c   seal.Config
		err error
	}
	done := make(chan outcome, 1)
	go func() {
		c, err := u.joinedConfig(t.Context(), m, proven)
		done <- outcome{c, err}
	}()
	put(proven)
	got := <-done
	if got.err != nil {
		t.Fatal(got.err)
	}
	if _, err := proven.Unwrap(t.Context(), got.c.Wrapped); err != nil {
		t.Error(err)
	}
}
