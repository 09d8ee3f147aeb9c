package verify

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/member/membertest"
	"github.com/strongroom/strongroom/internal/storage/barrier"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

func TestRehearse(t *testing.T) {
	m, _, _ := membertest.StartLeader(t, seal.Shamir)
	other := newState(t)
	other.put(member.RecoveryKeyPath, "another verifier")
	for replaced, want := range map[string]string{
		"": "<nil>", member.SealPath: "predates", member.RecoveryKeyPath: "predates", barrier.KeyringPath: "keyring is damaged", "mount/u/s/a": "1 of its",
	} {
		s := &state{barrier: m.Barrier, records: map[string][]byte{}}
		for key, err := range m.Store.Keys(t.Context(), "", "") {
			s.records[must(key, err)] = must(m.Store.Get(t.Context(), key)).Value
		}
		if replaced != "" {
			s.records[replaced] = other.records[replaced]
		}
		if err := CheckRestorable(t.Context(), m, bytes.NewReader(s.archive(t, nil))); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("with another cluster's %q: got %v, want %q", replaced, err, want)
		}
	}
}
