package ceremony

import (
	"context"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/member/membertest"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// hookedSeal calls onWrap, and encrypts nothing.
type hookedSeal struct {
	seal.Auto
	onWrap func()
}

func (hookedSeal) Type() string { return "static" }

func (s hookedSeal) Wrap(_ context.Context, key []byte) ([]byte, error) {
	s.onWrap()
	return slices.Clone(key), nil
}

func (hookedSeal) Unwrap(_ context.Context, wrapped []byte) ([]byte, error) {
	return slices.Clone(wrapped), nil
}

func TestFailedCommitKeepsThePlansWarnings(t *testing.T) {
	m, _, key := membertest.StartLeader(t, seal.Shamir)
	_, version, err := verifyClusterKey(t.Context(), m, key)
	if err != nil {
		t.Fatal(err)
	}

	want := []string{"Do not restart a node."}
	c := &pendingChange{sealVersion: version, warnings: want}
	auto := hookedSeal{onWrap: func() { m.Barrier.Seal() }} // fails the writes, which follow the check of the peers
	if _, err := c.commit(t.Context(), m, []seal.Named{{Name: "new", Type: "static", Auto: auto}}, key); err == nil {
		t.Fatal("the commit succeeded")
	}

	if got := c.status(1).Warnings; !slices.Equal(got, want) {
		t.Errorf("the warnings are %q, want %q", got, want)
	}
}
