package raftstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// sealSteps exceeds the disk operations of a truncation, and of an append that fills a segment.
const sealSteps = 12

// modelledLog is a log on a disk that can fail, with the entries that it has acknowledged.
type modelledLog struct {
	logStore
	files io.Closer
	mem   *vfs.MemFS
	disk  *faultyDisk
	model []*raft.Log
}

// newModelledLog stores four entries of size bytes. With 800, the fifth fills the segment.
func newModelledLog(t *testing.T, size int) *modelledLog {
	t.Helper()
	l := &modelledLog{}
	l.reopen(t, vfs.NewCrashableMem())
	for range 4 {
		l.append(t, 1, size)
	}
	return l
}

func (l *modelledLog) reopen(t *testing.T, mem *vfs.MemFS) {
	t.Helper()
	l.mem, l.disk = mem, newFaultyDisk(mem)
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // so that a change fails instead of waiting for the disk
	var err error
	if l.logStore, l.files, err = logOn(ctx, l.disk, hclog.NewNullLogger()); err != nil {
		t.Fatal(err)
	}
}

// retry repeats a change that fails, as Raft does.
func retry(t *testing.T, change func() error) {
	t.Helper()
	var err error
	for range 5 {
		if err = change(); err == nil {
			return
		}
	}
	t.Fatal(err)
}

func (l *modelledLog) append(t *testing.T, term uint64, size int) {
	t.Helper()
	index := uint64(len(l.model) + 1)
	entry := &raft.Log{Index: index, Term: term, Data: bytes.Repeat([]byte{byte(index)}, size)}
	retry(t, func() error { return l.StoreLog(entry) })
	l.model = append(l.model, entry)
}

func (l *modelledLog) truncate(t *testing.T) {
	t.Helper()
	retry(t, func() error { return l.DeleteRange(3, 4) })
	l.model = l.model[:2]
}

// checkAfterPowerLoss appends two entries, and compares the log with the model before and after a power loss.
func (l *modelledLog) checkAfterPowerLoss(t *testing.T, size int) {
	t.Helper()
	l.append(t, 2, size)
	l.append(t, 2, size)
	if err := matchModel(l.logStore, l.model); err != nil {
		t.Fatal(err)
	}
	l.disk.fail(0, 0, false)
	if err := l.files.Close(); err != nil {
		t.Fatal(err)
	}
	l.reopen(t, l.mem.CrashClone(vfs.CrashCloneCfg{}))
	if err := errors.Join(matchModel(l.logStore, l.model), l.files.Close()); err != nil {
		t.Errorf("after the power loss: %v", err)
	}
}

// A disk operation that fails while a segment is sealed loses no entry in a later power loss.
func TestDiskFaultWhileSealing(t *testing.T) {
	t.Parallel()
	const size = 800
	for step := 1; step <= sealSteps; step++ {
		for variant := range 8 {
			truncates, takesEffect, faults := variant&1 != 0, variant&2 != 0, 1+variant/4
			t.Run(fmt.Sprintf("step=%d,truncates=%t,takesEffect=%t,faults=%d", step, truncates, takesEffect, faults), func(t *testing.T) {
				l := newModelledLog(t, size)
				l.disk.fail(step, step+faults-1, takesEffect)
				if truncates {
					l.truncate(t)
				}
				l.checkAfterPowerLoss(t, size)
			})
		}
	}
}

// Neither does a crash during a truncation, whatever part of the unsynced data survives it.
func TestCrashWhileSealing(t *testing.T) {
	t.Parallel()
	const size, pageCacheSurvives = 100, -1
	for step := 1; step <= sealSteps; step++ {
		for _, percent := range []int{pageCacheSurvives, 0, 50, 100} {
			t.Run(fmt.Sprintf("step=%d,percent=%d", step, percent), func(t *testing.T) {
				l := newModelledLog(t, size)
				l.disk.fail(step, math.MaxInt32, false)
				_, _ = l.DeleteRange(3, 4), l.files.Close() // they fail from that step on
				mem := l.mem
				if percent != pageCacheSurvives {
					mem = mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: percent, RNG: rand.New(rand.NewPCG(1, uint64(step)))})
				}
				l.reopen(t, mem)
				l.truncate(t)
				l.checkAfterPowerLoss(t, size)
			})
		}
	}
}
