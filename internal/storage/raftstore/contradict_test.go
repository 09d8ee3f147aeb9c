package raftstore

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/storage"
)

// applyHistory returns a state with one entry for each word of history. "a=1" is a put, and "a" is a delete.
func applyHistory(t *testing.T, history string) *fsm {
	t.Helper()
	h, err := openHome(vfs.NewMem(), "/node", hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = h.close() })

	f, err := newFSM(h, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}

	for i, word := range strings.Fields(history) {
		key, value, isPut := strings.Cut(word, "=")
		batch := storage.Batch{Writes: []storage.Write{{Key: key, Value: []byte(value), Delete: !isPut}}}
		if err, _ := f.Apply(&raft.Log{Index: uint64(i + 1), Data: encodeEntry(batch)}).(error); err != nil {
			t.Fatal(err)
		}
	}
	return f
}

func exportHistory(t *testing.T, history string) []byte {
	t.Helper()
	h := applyHistory(t, history).home
	s, err := h.acquire()
	if err != nil {
		t.Fatal(err)
	}

	stream, _, err := h.export(s)
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Close()

	data, err := io.ReadAll(stream)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func TestSnapshotContradictsState(t *testing.T) {
	tests := []struct {
		name, own, leader string
		want              bool
	}{
		{"empty node", "", "a=1", false},
		{"same data", "a=1 b=2", "a=1 b=2", false},
		{"later writes", "a=1 b=2", "a=1 b=2 a=3 c=4", false},
		{"later delete", "a=1 b=2", "a=1 b=2 b", false},
		{"deleted and written again", "a=1 a", "a=1 a a=1", false},
		{"late snapshot", "a=1 b=2 a=3 b", "a=1 b=2", false},

		{"old password returns", "a=1 a=2", "a=1 x c=3", true},
		{"revoked token returns", "a=1 a", "a=1 x c=3", true},
		{"other value at one index", "a=1", "a=2 c=3", true},
		{"same value at another index", "a=1 x", "x a=1 c=3", true},
		{"other key at one index", "a=1 b=2", "a=1 aa=2 c=3", true},
		{"other key after the last", "a=1 b=2", "a=1 z=2 c=3", true},
		{"leader has fewer entries", "a=1 b=2 c=3", "a=1 x", true},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			received, err := snapshots{applyHistory(t, test.own).home}.Receive(bytes.NewReader(exportHistory(t, test.leader)))
			if err != nil {
				t.Fatal(err)
			}
			defer received.Discard()

			if got := received.ContradictsState(); got != test.want {
				t.Errorf("got %t, want %t", got, test.want)
			}
		})
	}
}

// A leader sends its snapshot again if the response is late.
func TestReplacedStateIsNotContradicted(t *testing.T) {
	f, stream := applyHistory(t, "a=1"), exportHistory(t, "a=2 b=2")
	second, err := snapshots{f.home}.Receive(bytes.NewReader(stream))
	if err != nil {
		t.Fatal(err)
	}
	defer second.Discard()

	if err := receive(f, stream, 2); err != nil {
		t.Fatal(err)
	}
	if second.ContradictsState() {
		t.Error("the node would save a copy of the leader's own data")
	}
}
