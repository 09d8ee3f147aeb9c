package namespace

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/strongroom/strongroom/internal/storage"
)

// Forest caches the tree of one store. Safe for concurrent use.
type Forest struct {
	cached   atomic.Pointer[Tree]
	updating sync.Mutex // so that concurrent requests decode a change only once
}

// NewForest returns an empty cache.
func NewForest() *Forest {
	f := &Forest{}
	f.cached.Store(emptyTree(f))
	return f
}

// Tree returns the stored tree and the version of Key. If the tree is unchanged, it only checks that version.
func (f *Forest) Tree(ctx context.Context, store storage.Store) (*Tree, uint64, error) {
	version, err := store.Version(ctx, Key)
	if err != nil {
		return nil, 0, err
	}

	t := f.cached.Load()
	if t.version != version {
		t, err = f.update(ctx, store)
		if err != nil {
			return nil, 0, err
		}
	}
	return t, t.version, nil
}

func (f *Forest) update(ctx context.Context, store storage.Store) (*Tree, error) {
	f.updating.Lock()
	defer f.updating.Unlock()

	get := func(key string) ([]byte, error) {
		e, err := store.Get(ctx, key)
		return e.Value, err
	}

	for {
		e, err := store.Get(ctx, Key)
		if err != nil {
			return nil, err
		}

		t := f.cached.Load()
		switch {
		case e.Version == t.version:
			return t, nil
		case e.Exists():
			t, err = t.decode(e.Value, get)
		default:
			t = emptyTree(f)
		}
		if err == nil {
			t.version = e.Version
			f.cached.Store(t)
			return t, nil
		}

		// Retry if Key has changed, because a compaction may have deleted the log meanwhile.
		if currentVersion, versionErr := store.Version(ctx, Key); versionErr != nil || currentVersion == e.Version {
			return nil, err
		}
	}
}

// Load returns the committed tree, and makes tx conflict with any change to it.
func (f *Forest) Load(ctx context.Context, tx *storage.Tx) (*Tree, error) {
	t, version, err := f.Tree(ctx, tx.Store())
	if err != nil {
		return nil, err
	}
	return t, tx.Expect(Key, version)
}

// Load is Forest.Load without a cache.
func Load(ctx context.Context, tx *storage.Tx) (*Tree, error) { return NewForest().Load(ctx, tx) }

// Reload calls Load on the Forest that t came from.
func (t *Tree) Reload(ctx context.Context, tx *storage.Tx) (*Tree, error) {
	return t.forest.Load(ctx, tx)
}
