package raftstore

import (
	"errors"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

// The server gives up on a shutdown that waits two seconds for a read-only volume, and then exits with an error.
func TestCloseDoesNotRetryAFlushOnAReadOnlyVolume(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var isReadOnly atomic.Bool
		abortAtFirstTable := func(op errorfs.Op) error {
			isTable := strings.HasSuffix(op.Path, ".sst")
			if isTable {
				isReadOnly.Store(true)
			}

			isProbe := strings.HasSuffix(op.Path, probeName)
			if isReadOnly.Load() && (isTable || isProbe) {
				return syscall.EROFS
			}
			return nil
		}

		s := openOn(t, errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(abortAtFirstTable)), 5)
		if err := s.Bootstrap(""); err != nil {
			t.Fatal(err)
		}
		awaitTerm(t, s)
		must(t, s, "a", "b")
		for !isReadOnly.Load() {
			time.Sleep(10 * time.Millisecond) // until the periodic flush
		}

		began := time.Now()
		if err := s.Close(); !errors.Is(err, syscall.EROFS) {
			t.Errorf("got %v, want an error about the read-only volume", err)
		}
		if took := time.Since(began); took >= 2*time.Second {
			t.Errorf("Close took %v", took)
		}
	})
}
