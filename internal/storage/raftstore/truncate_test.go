package raftstore

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/test/helpers/race"
)

// Random appends, truncations and restarts leave the log equal to a slice that got the same operations.
// Large entries fill a segment, so many truncations directly follow the start of a rotation.
func TestTruncationsMatchAModel(t *testing.T) {
	race.SkipSlow(t)
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute) // a failing truncation retries until then
	defer cancel()
	for seed := range uint64(20) {
		rng, disk := rand.New(rand.NewPCG(seed, 0)), vfs.NewMem()
		var model []*raft.Log
		next := uint64(1)
		for restart := range 8 {
			log, files, err := logOn(ctx, disk, hclog.NewNullLogger())
			if err != nil {
				t.Fatalf("seed %d, restart %d: %v", seed, restart, err)
			}
			if err := matchModel(log, model); err != nil {
				t.Fatalf("seed %d, restart %d: %v", seed, restart, err)
			}
			for range 12 {
				entry := &raft.Log{Index: next, Term: rng.Uint64(), Data: bytes.Repeat([]byte{byte(next)}, 1+rng.IntN(testSegment/2))}
				err := log.StoreLog(entry)
				model, next = append(model, entry), next+1
				switch at := rng.IntN(len(model)); rng.IntN(6) {
				case 0, 1:
					err = errors.Join(err, log.DeleteRange(model[at].Index, entry.Index))
					model, next = model[:at], model[at].Index
				case 2:
					err = errors.Join(err, log.DeleteRange(model[0].Index, model[at].Index))
					model = model[at+1:]
				}
				if err = errors.Join(err, matchModel(log, model)); err != nil {
					t.Fatalf("seed %d, restart %d: %v", seed, restart, err)
				}
			}
			if err := files.Close(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// matchModel reads every entry from the log's files, bypassing the cache of recent entries.
func matchModel(log logStore, model []*raft.Log) error {
	files := checkedLog{log.(*retryLog).now.Load()}
	var wantFirst, wantLast uint64
	if len(model) > 0 {
		wantFirst, wantLast = model[0].Index, model[len(model)-1].Index
	}
	first, firstErr := files.FirstIndex()
	last, lastErr := files.LastIndex()
	if err := errors.Join(firstErr, lastErr); err != nil {
		return err
	}
	if first != wantFirst || last != wantLast {
		return fmt.Errorf("the log has entries %d to %d, want %d to %d", first, last, wantFirst, wantLast)
	}
	for _, want := range model {
		var got raft.Log
		if err := files.GetLog(want.Index, &got); err != nil {
			return fmt.Errorf("entry %d: %w", want.Index, err)
		}
		if got.Term != want.Term || !bytes.Equal(got.Data, want.Data) {
			return fmt.Errorf("entry %d is not the one that was stored last", want.Index)
		}
	}
	return nil
}

// The frames that seal a truncated segment equal those that raft-wal writes to a full one.
func TestIndexBatchMatchesRaftWAL(t *testing.T) {
	t.Parallel()
	for entries := 1; entries <= 4; entries++ {
		dir := t.TempDir()
		log, files, err := openLog(t.Context(), dir, testSegment, hclog.NewNullLogger())
		if err != nil {
			t.Fatal(err)
		}
		for i := 1; i <= entries; i++ {
			size := 10 * i
			if i == entries {
				size = testSegment
			}
			err = errors.Join(err, log.StoreLog(&raft.Log{Index: uint64(i), Data: make([]byte, size)}))
		}
		if err = errors.Join(err, files.Close()); err != nil {
			t.Fatal(err)
		}
		full, err := os.ReadFile(filepath.Join(dir, logName, "00000000000000000001-0000000000000000.wal"))
		if err != nil {
			t.Fatal(err)
		}
		scan := scanTail(full)
		if scan.index == 0 || len(scan.offsets) != entries {
			t.Fatalf("raft-wal did not seal a segment of %d entries: %+v", entries, scan)
		}
		// The last four bytes differ: raft-wal's checksum also covers the last entry.
		got, want := indexBatch(scan.offsets), full[scan.index-walFrame:scan.end]
		if !bytes.Equal(got[:len(got)-4], want[:len(want)-4]) {
			t.Errorf("%d entries: got %x, want %x", entries, got, want)
		}
		unsealed := full[:walHeader:walHeader]
		unsealed = append(unsealed, frameCommit, 0, 0, 0)
		unsealed = binary.LittleEndian.AppendUint32(unsealed, crc32.Checksum(full[:walHeader], castagnoli))
		if scan := scanTail(append(unsealed, got...)); scan.index != walHeader+2*walFrame {
			t.Errorf("%d entries: the batch fails its checksum: %+v", entries, scan)
		}
	}
}
