package stage

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

func newScratch(t *testing.T, dir string) *Scratch {
	t.Helper()
	s, err := OpenScratch(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

func write(t *testing.T, s storage.Store, w storage.Write) {
	t.Helper()
	if err := s.Apply(t.Context(), storage.Batch{Writes: []storage.Write{w}}); err != nil {
		t.Fatal(err)
	}
}

// listPairs lists the keys and values of s, in the order of s.Keys.
func listPairs(t *testing.T, s storage.Store, prefix, after string) (all []string) {
	t.Helper()
	for key, err := range s.Keys(t.Context(), prefix, after) {
		e, failed := s.Get(t.Context(), key)
		if err != nil || failed != nil || !e.Exists() {
			t.Fatalf("%s: %v, %v", key, err, failed)
		}
		all = append(all, key+"="+string(e.Value))
	}
	return all
}

// The test applies the same writes to a Store and to an in-memory model, and both must return the same data.
// The Store's base is unchanged until Commit. After Commit, the base equals the model.
func TestModel(t *testing.T) {
	for seed := range uint64(30) {
		r := rand.New(rand.NewPCG(seed, 0))
		key := func() string { return fmt.Sprintf("%c/%d", 'a'+r.IntN(3), r.IntN(6)) }
		base, model := storage.NewMem(), storage.NewMem()
		for range 8 {
			w := storagetest.Put(key(), "old")
			write(t, base, w)
			write(t, model, w)
		}
		before, s := storagetest.Dump(t, base), New(base, newScratch(t, ""))
		for step := range 40 {
			w := storagetest.Put(key(), fmt.Sprint(step))
			if r.IntN(3) == 0 {
				w = storagetest.Delete(w.Key)
			}
			if _, err := s.Version(t.Context(), w.Key); err != nil {
				t.Fatal(err)
			}
			write(t, s, w)
			write(t, model, w)
			prefix, after := key()[:r.IntN(3)], key()[:r.IntN(4)]
			if got, want := listPairs(t, s, prefix, after), listPairs(t, model, prefix, after); !slices.Equal(got, want) {
				t.Fatalf("seed %d, step %d, below %q after %q: %v, want %v", seed, step, prefix, after, got, want)
			}
		}
		if !reflect.DeepEqual(storagetest.Dump(t, base), before) {
			t.Fatalf("seed %d: the base has changed before the commit", seed)
		}
		if err := errors.Join(s.Check(t.Context()), s.Commit(t.Context())); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if got, want := listPairs(t, base, "", ""), listPairs(t, model, "", ""); !slices.Equal(got, want) {
			t.Fatalf("seed %d: %v, want %v", seed, got, want)
		}
	}
}

func TestUnreadKeysAreNeverChanged(t *testing.T) {
	base := storage.NewMem()
	write(t, base, storagetest.Put("theirs", "1"))
	s := New(base, newScratch(t, ""))
	var exists *ExistsError
	if err := s.Apply(t.Context(), storage.Batch{Writes: []storage.Write{storagetest.Delete("theirs")}}); !errors.As(err, &exists) {
		t.Errorf("a delete: %v", err)
	}
	write(t, s, storagetest.Put("theirs", "2"))
	if err := s.Check(t.Context()); !errors.As(err, &exists) || exists.Key != "theirs" {
		t.Errorf("the check: %v", err)
	}
	if err := s.Commit(t.Context()); !errors.Is(err, storage.ErrConflict) || !slices.Equal(listPairs(t, base, "", ""), []string{"theirs=1"}) {
		t.Errorf("the commit: %v", err)
	}
}

func TestScratchFilesAreEncryptedAndRemoved(t *testing.T) {
	const value = "a value that must not be stored in plain"
	dir := t.TempDir()
	s := newScratch(t, dir)
	write(t, s, storagetest.Put("a-staged-key", value))
	if err := s.db.Flush(); err != nil {
		t.Fatal(err)
	}
	var all []byte
	if err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		content, _ := os.ReadFile(path) // for a directory, ReadFile fails and content is empty
		all = append(all, content...)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	if !bytes.Contains(all, []byte("a-staged-key")) || bytes.Contains(all, []byte(value)) {
		t.Error("the files must have the key, and not the value")
	}
	if err := errors.Join(os.Mkdir(filepath.Join(dir, "raft"), 0o700), RemoveLeftovers(dir)); err != nil {
		t.Fatal(err)
	}
	if left, _ := os.ReadDir(dir); len(left) != 1 || left[0].Name() != "raft" {
		t.Errorf("left: %v", left)
	}
}

// nearlyFull is a disk whose free space is diskReserve plus 1 MiB.
type nearlyFull struct{ vfs.FS }

func (nearlyFull) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{AvailBytes: diskReserve + 1<<20}, nil
}

func TestScratchLeavesRoomForTheCommit(t *testing.T) {
	s := newScratch(t, "")
	s.fs = nearlyFull{s.fs}
	value := make([]byte, 300<<10)
	write(t, s, storage.Write{Key: "first", Value: value})
	var full *DiskFullError
	if err := s.Apply(t.Context(), storage.Batch{Writes: []storage.Write{{Key: "second", Value: value}}}); !errors.As(err, &full) {
		t.Errorf("got %v", err)
	}
}
