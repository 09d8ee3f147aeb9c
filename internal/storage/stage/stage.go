// Package stage handles changes that are too large for one batch. A Store collects the changes outside the real store,
// so requests and background jobs cannot see them. Commit makes all the changes visible atomically. Discarding a Store
// without committing it changes nothing.
package stage

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"

	"github.com/strongroom/strongroom/internal/storage"
)

// stagedVersionOffset keeps staged versions distinct from all versions in the base store.
const stagedVersionOffset = 1 << 62

// Store is a storage.Store that stages writes to a base store until Commit. Reads include the staged writes.
// A Store is not safe for concurrent use.
type Store struct {
	base          storage.Store
	staged        storage.Store
	readVersions  map[string]uint64 // the version of each key that a read found in base
	deleted       map[string]bool   // keys to delete from base
	emptyPrefixes []string
}

// New returns a Store on top of base. Uncommitted writes go to staged, which must be empty.
func New(base, staged storage.Store) *Store {
	return &Store{base: base, staged: staged, readVersions: map[string]uint64{}, deleted: map[string]bool{}}
}

// ExistsError means that the caller staged a change to an existing key without reading it.
type ExistsError struct{ Key string }

func (e *ExistsError) Error() string { return fmt.Sprintf("stage: %s already exists", e.Key) }

func (s *Store) Get(ctx context.Context, key string) (storage.Entry, error) {
	e, err := s.staged.Get(ctx, key)
	if err != nil {
		return e, err
	}
	if e.Exists() {
		e.Version += stagedVersionOffset
		return e, nil
	}
	if s.deleted[key] {
		return e, nil
	}

	e, err = s.base.Get(ctx, key)
	if err != nil {
		return e, err
	}

	if before, ok := s.readVersions[key]; ok && before != e.Version {
		return storage.Entry{}, storage.ErrConflict
	}
	if e.Exists() {
		s.readVersions[key] = e.Version
	}
	return e, nil
}

func (s *Store) Version(ctx context.Context, key string) (uint64, error) {
	e, err := s.Get(ctx, key)
	clear(e.Value)
	return e.Version, err
}

// FolderChanges returns the zero value, because a Store does not track changes.
func (s *Store) FolderChanges(context.Context, string, uint64) (storage.Changes, error) {
	return storage.Changes{}, nil
}

func (s *Store) Keys(ctx context.Context, prefix, after string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		next, stop := iter.Pull2(s.base.Keys(ctx, prefix, after))
		defer stop()
		baseKey, baseErr, more := next()

		// yieldBaseKeysBefore yields the base keys that sort before key, and skips key itself. "" yields all remaining keys.
		yieldBaseKeysBefore := func(key string) bool {
			for ; more; baseKey, baseErr, more = next() {
				if baseErr != nil {
					yield("", baseErr)
					return false
				}
				if key != "" && baseKey > key {
					break
				}
				if baseKey == key || s.deleted[baseKey] {
					continue
				}
				if !yield(baseKey, nil) {
					return false
				}
			}
			return true
		}

		for key, err := range s.staged.Keys(ctx, prefix, after) {
			if err != nil {
				yield("", err)
				return
			}
			if !yieldBaseKeysBefore(key) {
				return
			}
			if !yield(key, nil) {
				return
			}
		}
		yieldBaseKeysBefore("")
	}
}

// Apply only stages the batch, so it never calls b.Applied. It can ignore b.Checks, because s has no concurrent callers
// and Commit verifies every read from s.base.
func (s *Store) Apply(ctx context.Context, b storage.Batch) error {
	for _, w := range b.Writes {
		if !w.Delete {
			delete(s.deleted, w.Key)
			continue
		}

		version, err := s.base.Version(ctx, w.Key)
		if err != nil {
			return err
		}
		if _, read := s.readVersions[w.Key]; read {
			s.deleted[w.Key] = true
		} else if version != 0 {
			return &ExistsError{w.Key}
		}
	}

	return s.staged.Apply(ctx, storage.Batch{Writes: b.Writes})
}

// RequireEmpty makes Commit fail if, at commit time, any key in s.base begins with prefix.
func (s *Store) RequireEmpty(prefix string) { s.emptyPrefixes = append(s.emptyPrefixes, prefix) }

// Check returns an *ExistsError if Commit would overwrite a key in s.base that the caller has not read.
func (s *Store) Check(ctx context.Context) error {
	for key, err := range s.base.Keys(ctx, "", "") {
		if err != nil {
			return err
		}
		if _, read := s.readVersions[key]; read {
			continue
		}

		version, err := s.staged.Version(ctx, key)
		if err != nil {
			return err
		}
		if version != 0 {
			return &ExistsError{key}
		}
	}
	return nil
}

// Commit applies the staged changes to the base, which must be a storage.Merger. It changes nothing and returns storage.ErrConflict
// if another writer has changed a key that the Store found there, or created a key that the Store staged.
func (s *Store) Commit(ctx context.Context) error {
	m := storage.Merge{Deletes: slices.Sorted(maps.Keys(s.deleted)), Empty: s.emptyPrefixes}
	for _, key := range slices.Sorted(maps.Keys(s.readVersions)) {
		m.Checks = append(m.Checks, storage.Check{Key: key, Version: s.readVersions[key]})
	}

	m.Puts = func(yield func(storage.Write, error) bool) {
		for key, err := range s.staged.Keys(ctx, "", "") {
			if err != nil {
				yield(storage.Write{Key: key}, err)
				return
			}
			e, err := s.staged.Get(ctx, key)
			if err != nil {
				yield(storage.Write{Key: key}, err)
				return
			}

			more := yield(storage.Write{Key: key, Value: e.Value}, nil)
			clear(e.Value)
			if !more {
				return
			}
		}
	}

	return storage.ApplyMerge(ctx, s.base, m)
}
