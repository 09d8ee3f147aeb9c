package raftstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// A leader whose volume neither writes nor fails is replaced, and follows once the volume is back.
func TestADiskThatHangsMovesTheLead(t *testing.T) {
	t.Parallel()
	var hangs atomic.Pointer[chan struct{}]
	back := make(chan struct{})
	var stores []*Store
	var links []*raft.InmemTransport
	for i := range 3 {
		id := fmt.Sprint("n", i)
		disk := vfs.FS(vfs.NewMem())
		if i == 0 {
			disk = errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
				if gate := hangs.Load(); gate != nil && op.Kind.ReadOrWrite() == errorfs.OpIsWrite {
					<-*gate
				}
				return nil
			}))
		}
		_, trans := raft.NewInmemTransport(raft.ServerAddress(id))
		s, err := open(Config{Dir: "/node", NodeID: id, Transport: trans, Heartbeat: 300 * time.Millisecond}, disk,
			func(ctx context.Context, logger hclog.Logger) (logStore, io.Closer, error) {
				return logOn(ctx, disk, logger)
			})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = s.Close() })
		stores, links = append(stores, s), append(links, trans)
	}
	for i, from := range links {
		for j, to := range links {
			if i != j {
				from.Connect(raft.ServerAddress(fmt.Sprint("n", j)), to)
			}
		}
	}
	if err := stores[0].Bootstrap(""); err != nil {
		t.Fatal(err)
	}
	awaitTerm(t, stores[0])
	for _, id := range []string{"n1", "n2"} {
		if err := stores[0].AddVoter(t.Context(), id, id); err != nil {
			t.Fatal(err)
		}
	}
	must(t, stores[0], "before", "v")

	// Close waits for the disk. Cleanups run in reverse order, so a failed test releases the disk first.
	release := sync.OnceFunc(func() { hangs.Store(nil); close(back) })
	t.Cleanup(release)
	ctx, cancel := context.WithTimeout(t.Context(), hangLimit+25*time.Second)
	defer cancel()
	hangs.Store(&back)
	told := make(chan error, 1)
	go func() { told <- stores[0].Apply(context.Background(), put("lost", "v")) }()
	next := awaitLeader(ctx, t, stores[1:])
	must(t, next, "after", "v")
	awaitError(ctx, t, "a write that the disk blocks", told, storage.ErrUnknownOutcome)
	go func() { told <- stores[0].Apply(context.Background(), put("late", "v")) }()
	awaitError(ctx, t, "a new write to the node whose disk hangs", told, storage.ErrNotLeader)
	release()
	ctx, cancel = context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	if err := stores[0].WaitApplied(ctx, next.Applied()); err != nil {
		t.Fatal(err)
	}
	if e, err := stores[0].Get(t.Context(), "after"); err != nil || string(e.Value) != "v" {
		t.Errorf("the former leader has %q, %v", e.Value, err)
	}
}

// awaitLeader returns the first of stores that leads.
func awaitLeader(ctx context.Context, t *testing.T, stores []*Store) *Store {
	t.Helper()
	var i int
	if err := poll.Wait(ctx, func(ctx context.Context) error {
		if i = slices.IndexFunc(stores, func(s *Store) bool { return s.Barrier(ctx) == nil }); i < 0 {
			return errors.New("no leader")
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return stores[i]
}

// awaitError fails the test unless result delivers want before ctx is done.
func awaitError(ctx context.Context, t *testing.T, what string, result <-chan error, want error) {
	t.Helper()
	select {
	case err := <-result:
		if !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", what, err, want)
		}
	case <-ctx.Done():
		t.Fatalf("%s does not return, want %v", what, want)
	}
}
