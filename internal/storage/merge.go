package storage

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"
)

// Merge is an atomic batch of any size.
type Merge struct {
	// Puts yields the writes in ascending key order. A value is valid until the next one is yielded.
	// An existing key is a conflict unless Checks names it: a merge never overwrites what it has not read.
	Puts iter.Seq2[Write, error]
	// Deletes must be in Checks, and must not be in Puts.
	Deletes []string
	Checks  []Check
	// Empty are prefixes under which no key may exist before the merge.
	Empty []string
}

// Merger is a Store that applies a Merge. Its errors give the same guarantees as those of Store.Apply.
type Merger interface {
	Merge(ctx context.Context, m Merge) error
}

// ApplyMerge applies m to store, which must be a Merger.
func ApplyMerge(ctx context.Context, store Store, m Merge) error {
	merger, ok := store.(Merger)
	if !ok {
		return fmt.Errorf("storage: a %T cannot merge", store)
	}
	return merger.Merge(ctx, m)
}

// Batch returns only the checks and deletes of m.
func (m Merge) Batch() Batch {
	b := Batch{Checks: m.Checks}
	for _, key := range m.Deletes {
		b.Writes = append(b.Writes, Write{Key: key, Delete: true})
	}
	return b
}

// Merge implements Merger.
func (m *Mem) Merge(ctx context.Context, merge Merge) error {
	batch := merge.Batch()
	batch.Checks = slices.Clone(batch.Checks)
	for w, err := range merge.Puts {
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(merge.Checks, func(c Check) bool { return c.Key == w.Key }) {
			batch.Checks = append(batch.Checks, Check{Key: w.Key}) // version 0: the key must not exist
		}
		batch.Writes = append(batch.Writes, Write{Key: w.Key, Value: slices.Clone(w.Value)})
	}

	if err := ctx.Err(); err != nil {
		return fmt.Errorf("storage: merge: %w", err)
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	for _, prefix := range merge.Empty {
		if at, _ := slices.BinarySearch(m.keys, prefix); at < len(m.keys) && strings.HasPrefix(m.keys[at], prefix) {
			return ErrConflict
		}
	}
	return m.apply(batch)
}
