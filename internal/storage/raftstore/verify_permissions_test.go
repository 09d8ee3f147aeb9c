package raftstore

import (
	"context"
	"io"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// The test injects the error, because root may read any file.
func TestRestoredPermissionsAreNotARepair(t *testing.T) {
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	var isForbidden atomic.Bool
	disk := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if isForbidden.Load() && op.Kind == errorfs.OpOpen && strings.HasSuffix(op.Path, ".sst") {
			return syscall.EACCES
		}
		return nil
	}))
	_, transport := raft.NewInmemTransport("n")
	s, err := open(Config{Dir: "/node", NodeID: "n", Transport: transport}, disk,
		func(ctx context.Context, logger hclog.Logger) (logStore, io.Closer, error) {
			return logOn(ctx, disk, logger)
		})
	must(err)
	t.Cleanup(func() { _ = s.Close() })

	must(s.Bootstrap(""))
	batch := storage.Batch{Writes: []storage.Write{{Key: "a", Value: []byte("1")}}}
	poll.Within(t, poll.Timeout, func() error { return s.Apply(t.Context(), batch) })
	must(s.Flush())

	isForbidden.Store(true)
	must(s.Verify(t.Context()))
	if s.Damage() == nil {
		t.Fatal("the verification has read the forbidden table")
	}

	isForbidden.Store(false)
	must(s.Verify(t.Context()))
	if repair := s.LastRepair(); repair != nil {
		t.Errorf("the disk is blamed for: %v", repair.Damage)
	}
}

// Nothing repairs the index, so a finding would outlast the wrong permissions.
func TestForbiddenLogIndexIsNotDamage(t *testing.T) {
	files := &logFiles{hasSum: true}
	err := files.recordIndexDamage(func(string) ([]byte, error) { return nil, syscall.EACCES })
	if err == nil || files.indexDamage() != nil {
		t.Errorf("the check returns %v, and records the damage %v", err, files.indexDamage())
	}
}
