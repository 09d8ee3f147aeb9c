package namespace

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/strongroom/strongroom/internal/storage"
)

// Forest caches the tree of one store. Safe for concurrent use.
type Forest struct {
	allowLog func() bool
	cached   atomic.Pointer[Tree]
	updating sync.Mutex // so that concurrent requests decode a change only once
}

// NewForest returns an empty cache. allowLog reports whether all members can read a log; nil means that they cannot.
func NewForest(allowLog func() bool) *Forest {
	f := &Forest{allowLog: allowLog}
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

// Load is Forest.Load without a cache. A change to its result is stored as a single value.
func Load(ctx context.Context, tx *storage.Tx) (*Tree, error) { return NewForest(nil).Load(ctx, tx) }

// Reload calls Load on the Forest that t came from.
func (t *Tree) Reload(ctx context.Context, tx *storage.Tx) (*Tree, error) {
	return t.forest.Load(ctx, tx)
}

// Flatten replaces a log that is no longer allowed with a single value.
func (f *Forest) Flatten(ctx context.Context, store storage.Store) error {
	t, _, err := f.Tree(ctx, store)
	if err != nil {
		return err
	}
	if t.log.Length == 0 || t.wantsLog() {
		return nil
	}
	return f.FlattenNow(ctx, store)
}

// FlattenNow stores the tree as a single value. Disallow the log first. It writes even if there is no log,
// so that a change in flight conflicts instead of starting one.
func (f *Forest) FlattenNow(ctx context.Context, store storage.Store) error {
	triedCommit := false
	return storage.Retry(ctx, func() error {
		tx := storage.Begin(store)
		t, err := f.Load(ctx, tx)
		if err != nil {
			return err
		}
		if triedCommit && t.log.Length == 0 { // the write that won has the same effect
			return nil
		}

		if t.log.Length == 0 {
			tx.MarkRoutine()
		}
		if err := errors.Join(deleteLog(ctx, tx), storage.PutJSON(tx, Key, t.asEntry())); err != nil {
			return err
		}

		triedCommit = true
		return tx.Commit(ctx)
	})
}
