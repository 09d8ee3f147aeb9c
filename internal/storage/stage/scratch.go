package stage

import (
	"context"
	"crypto/cipher"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

const (
	scratchPattern = ".import-*" // matches scratch directories, and the temporary files that hold an import's upload
	memtableSize   = 8 << 20
	cacheSize      = 4<<20 + 2*memtableSize // Pebble counts its memtables against the cache size
	// diskReserve is the disk space that a Scratch leaves free for the running server, beyond what Store.Commit needs.
	diskReserve = 96 << 20
)

// DiskFullError means that the disk is too full to stage and commit the changes. The sizes are in bytes.
type DiskFullError struct{ Free, Needed uint64 }

func (e *DiskFullError) Error() string {
	return fmt.Sprintf("only %d MiB of disk space is free, but more than %d MiB is needed", e.Free>>20, e.Needed>>20)
}

// Scratch is a temporary storage.Store for staged changes. Its encryption key exists only in memory, so files left by a crash
// are unreadable. Apply ignores a batch's Checks. It is not safe for concurrent use.
type Scratch struct {
	db      *pebble.DB
	fs      vfs.FS
	dir     string
	aead    cipher.AEAD
	version uint64
	size    uint64 // bytes written
}

// OpenScratch creates a Scratch in a new subdirectory of dir. If dir is "", the Scratch is kept in memory.
func OpenScratch(dir string) (s *Scratch, err error) {
	key := secret.NewKey()
	defer key.Zero()

	s = &Scratch{fs: vfs.NewMem()}
	s.aead, err = secret.NewAEAD(key)
	if err != nil {
		return nil, err
	}

	if dir != "" {
		s.dir, err = os.MkdirTemp(dir, scratchPattern)
		if err != nil {
			return nil, fmt.Errorf("stage: %w", err)
		}
		s.fs = vfs.Default
	}

	opts := &pebble.Options{
		FS:           s.fs,
		DisableWAL:   true,
		CacheSize:    cacheSize,
		MemTableSize: memtableSize,
		MaxOpenFiles: 200,
		Logger:       discardLogger{},
	}
	opts.L0CompactionThreshold = 12
	opts.L0StopWritesThreshold = 36
	opts.ApplyCompressionSettings(func() pebble.DBCompressionSettings { return pebble.DBCompressionNone })
	for i := range opts.Levels {
		opts.Levels[i].FilterPolicy = bloom.FilterPolicy(10)
	}

	s.db, err = pebble.Open(s.dir, opts)
	if err != nil {
		return nil, fmt.Errorf("stage: %w", errors.Join(err, os.RemoveAll(s.dir)))
	}
	return s, nil
}

// Close deletes the Scratch.
func (s *Scratch) Close() error { return errors.Join(s.db.Close(), os.RemoveAll(s.dir)) }

// RemoveLeftovers deletes the temporary files that an import left in dir when the server crashed.
func RemoveLeftovers(dir string) error {
	entries, _ := os.ReadDir(dir) // if dir does not exist, there is nothing to remove
	for _, e := range entries {
		if matched, _ := filepath.Match(scratchPattern, e.Name()); matched {
			if err := os.RemoveAll(filepath.Join(dir, e.Name())); err != nil {
				return fmt.Errorf("stage: delete the files of an interrupted import: %w", err)
			}
		}
	}
	return nil
}

func (s *Scratch) Get(ctx context.Context, key string) (storage.Entry, error) {
	if err := ctx.Err(); err != nil {
		return storage.Entry{}, fmt.Errorf("stage: read: %w", err)
	}

	stored, closer, err := s.db.Get([]byte(key))
	if errors.Is(err, pebble.ErrNotFound) {
		return storage.Entry{}, nil
	}
	if err != nil {
		return storage.Entry{}, fmt.Errorf("stage: read: %w", err)
	}
	defer closer.Close()

	version, n := binary.Uvarint(stored)
	ciphertext := stored[max(n, 0):] // n is negative if the version is corrupt, and decryption then fails
	value, err := s.aead.Open([]byte{}, nil, ciphertext, []byte(key))
	if err != nil {
		return storage.Entry{}, fmt.Errorf("stage: the staged value of %s is corrupt", key)
	}
	return storage.Entry{Value: value, Version: version}, nil
}

func (s *Scratch) Version(ctx context.Context, key string) (uint64, error) {
	e, err := s.Get(ctx, key)
	clear(e.Value)
	return e.Version, err
}

// FolderChanges returns the zero value, because a Scratch does not track changes.
func (s *Scratch) FolderChanges(context.Context, string, uint64) (storage.Changes, error) {
	return storage.Changes{}, nil
}

func (s *Scratch) Keys(ctx context.Context, prefix, after string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		it, err := s.db.NewIterWithContext(ctx, nil)
		if err != nil {
			yield("", fmt.Errorf("stage: list: %w", err))
			return
		}
		defer func() { _ = it.Close() }() // it.Error() below reports the same error

		for ok := it.SeekGE([]byte(max(prefix, after))); ok && ctx.Err() == nil; ok = it.Next() {
			key := string(it.Key())
			if !strings.HasPrefix(key, prefix) {
				return
			}
			if key == after {
				continue
			}
			if !yield(key, nil) {
				return
			}
		}

		if err := errors.Join(it.Error(), ctx.Err()); err != nil {
			yield("", fmt.Errorf("stage: list: %w", err))
		}
	}
}

// Apply returns a *DiskFullError if too little space would remain to commit.
func (s *Scratch) Apply(ctx context.Context, b storage.Batch) error {
	if err := errors.Join(b.Validate(), ctx.Err()); err != nil {
		return err
	}

	s.size += uint64(b.Size() + len(b.Writes)*storage.BatchOverhead)
	// Store.Commit needs space for two more copies of the data in s: one in the Raft log, and one in the state database.
	if usage, err := s.fs.GetDiskUsage(s.dir); err == nil && usage.AvailBytes < diskReserve+2*s.size {
		return &DiskFullError{Free: usage.AvailBytes, Needed: diskReserve + 2*s.size}
	}

	s.version++
	batch := s.db.NewBatch()
	defer func() { _ = batch.Close() }() // only frees memory

	var stored []byte
	for _, w := range b.Writes {
		var err error
		key := []byte(w.Key)
		if w.Delete {
			err = batch.Delete(key, nil)
		} else {
			stored = s.aead.Seal(binary.AppendUvarint(stored[:0], s.version), nil, w.Value, key)
			err = batch.Set(key, stored, nil)
		}
		if err != nil {
			return fmt.Errorf("stage: write: %w", err)
		}
	}

	if err := batch.Commit(pebble.NoSync); err != nil {
		return fmt.Errorf("stage: write: %w", err)
	}
	return nil
}

// discardLogger drops Pebble's log messages. Pebble returns the important errors to its caller anyway.
type discardLogger struct{}

func (discardLogger) Infof(string, ...any)  {}
func (discardLogger) Errorf(string, ...any) {}

// Fatalf panics, because Pebble expects Fatalf never to return.
func (discardLogger) Fatalf(format string, args ...any) {
	panic("stage: " + fmt.Sprintf(format, args...))
}
