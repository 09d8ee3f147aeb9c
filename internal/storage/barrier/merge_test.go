package barrier_test

import (
	"bytes"
	"errors"
	"testing"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/barrier"
	"github.com/strongroom/strongroom/internal/storage/secret"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

func TestMergeEncrypts(t *testing.T) {
	below := storage.NewMem()
	b := barrier.New(below)
	if _, err := b.Initialize(secret.NewKey()); err != nil {
		t.Fatal(err)
	}
	storagetest.TestMerge(t, b)
	const value = "a value that must not be stored in plain"
	if err := b.Merge(t.Context(), storage.Merge{Puts: storagetest.Puts(storagetest.Put("secret", value))}); err != nil {
		t.Fatal(err)
	}
	if stored := storagetest.Dump(t, below)["secret"]; !stored.Exists() || bytes.Contains(stored.Value, []byte(value)) {
		t.Errorf("stored: %q", stored.Value)
	}
	err := b.Merge(t.Context(), storage.Merge{Puts: func(yield func(storage.Write, error) bool) {
		b.Seal()
		yield(storagetest.Put("late", value), nil)
	}})
	if !errors.Is(err, barrier.ErrSealed) || storagetest.Dump(t, below)["late"].Exists() {
		t.Errorf("a merge while the barrier is sealed: %v", err)
	}
}
