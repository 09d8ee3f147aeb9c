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

		s := openWithData(t, abortAtFirstTable)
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

func TestCloseFlushesOnADiskThatHasJustRecovered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var isFull atomic.Bool
		slowOrFull := func(op errorfs.Op) error {
			if op.Kind != errorfs.OpCreate || !strings.HasSuffix(op.Path, ".sst") {
				return nil
			}
			if isFull.Load() {
				return syscall.ENOSPC
			}

			time.Sleep(troublePause / 4)
			return nil
		}

		s := openWithData(t, slowOrFull)
		isFull.Store(true)
		time.Sleep(flushEvery + 2*troubleGap + troublePause/2)

		isFull.Store(false)
		if err := s.Flush(); err != nil {
			t.Fatal(err)
		}
		must(t, s, "c", "d")
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
}

// openWithData returns a store that has a write to flush.
func openWithData(t *testing.T, fault errorfs.InjectorFunc) *Store {
	s := openOn(t, errorfs.Wrap(vfs.NewMem(), fault), 5)
	if err := s.Bootstrap(""); err != nil {
		t.Fatal(err)
	}

	awaitTerm(t, s)
	must(t, s, "a", "b")
	return s
}
