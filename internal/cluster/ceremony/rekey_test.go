package ceremony

import (
	"errors"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/member/membertest"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

func TestNonces(t *testing.T) {
	c := leadership{term: 7}
	mine, past := newNonce(7), newNonce(6)
	for _, term := range []uint64{0, 7, 1<<48 - 1} {
		if got, ok := nonceTerm(newNonce(term)); !ok || got != term {
			t.Errorf("term %d comes back as %d, %t", term, got, ok)
		}
	}
	for _, tc := range []struct{ given, nonce, want string }{
		{mine, mine, ""}, {past, mine, "another node became active"}, {past, "", "another node became active"},
		{newNonce(7), mine, "incorrect nonce"}, {newNonce(7), "", "no rekey in progress"}, {"", mine, "nonce is missing"},
		{"", "", "no rekey in progress"}, {"x", mine, "incorrect nonce"}, {"f81d4fae-7dec-41d0-a765-00a0c91e6bf6", mine, "incorrect nonce"},
	} {
		err := c.checkNonce("rekey", tc.given, tc.nonce, rekeyInitCommand)
		if (err == nil) != (tc.want == "") || err != nil && !strings.Contains(err.Error(), tc.want) {
			t.Errorf("given %q of %q: %v, want %q", tc.given, tc.nonce, err, tc.want)
		}
	}
}

// An auto seal's rekey replaces the recovery key and leaves the rest as it was.
func TestRewriteKeys(t *testing.T) {
	for _, kind := range []string{seal.Shamir, "static"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			ctx := t.Context()
			m, _, old := membertest.StartLeader(t, kind)
			before, err := m.Barrier.RootKey(ctx)
			if err != nil {
				t.Fatal(err)
			}
			_, version, err := verifyClusterKey(ctx, m, old)
			if err != nil {
				t.Fatal(err)
			}
			next := seal.Key(secret.NewKey())
			r := &rekey{newConfig: seal.Config{Shares: 1, Threshold: 1}, newKey: next, sealVersion: version}
			wrote, err := rewriteKeys(ctx, m, r, nil)
			if err != nil {
				t.Fatal(err)
			}
			if _, _, err := verifyClusterKey(ctx, m, old); err == nil {
				t.Error("the old key still counts")
			}
			if _, _, err := verifyClusterKey(ctx, m, next); err != nil {
				t.Error("the new key does not count:", err)
			}
			after, err := m.Barrier.RootKey(ctx)
			if same := string(after) == string(before); err != nil || same != (kind != seal.Shamir) {
				t.Errorf("the root key stayed: %t, %v", same, err)
			}
			if _, err := rewriteKeys(ctx, m, r, nil); !errors.Is(err, storage.ErrConflict) {
				t.Errorf("what was proven before the seal changed still counts: %v", err)
			}
			// A batch whose outcome was unknown is found, or found missing.
			if err := resolveUnknownCommit(ctx, m, wrote, storage.ErrUnknownOutcome); err != nil {
				t.Error(err)
			}
			wrote.Value = []byte("never stored")
			if err := resolveUnknownCommit(ctx, m, wrote, storage.ErrUnknownOutcome); !errors.Is(err, storage.ErrConflict) {
				t.Error(err)
			}
		})
	}
}
