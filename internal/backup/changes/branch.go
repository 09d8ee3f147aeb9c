package changes

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
)

// Branch marks the changes of one active node. It is safe for concurrent use.
type Branch struct{ id atomic.Pointer[string] }

// NewBranch returns a branch that no other copy of the cluster has.
func NewBranch() *Branch {
	b := new(Branch)
	b.renew()
	return b
}

func (b *Branch) renew() {
	var id [8]byte
	rand.Read(id[:])
	b.id.Store(new(hex.EncodeToString(id[:])))
}

// ID returns the branch's name in a [Change].
func (b *Branch) ID() string { return *b.id.Load() }

// Mark returns the write that must commit with each change. Its version becomes the change's index.
func (b *Branch) Mark() storage.Write {
	return storage.Write{Key: markPrefix + b.ID(), Value: strconv.AppendInt(nil, time.Now().Unix(), 10)}
}

// Leave moves to a new branch, because another process uses this one: a virtual machine was copied or reverted with its memory.
// shared is a change that both have. Later ones move to the new branch.
func (b *Branch) Leave(ctx context.Context, raw storage.Store, shared Change) error {
	left := b.ID()
	b.renew()

	index, err := raw.Version(ctx, markPrefix+left)
	if err != nil {
		return err
	}
	hasOwnChange := index != 0 && (shared.Branch != left || shared.Index != index)
	if !hasOwnChange {
		return nil
	}

	if err := Add(ctx, raw, Set{shared}); err != nil {
		return err
	}
	return raw.Apply(ctx, storage.Batch{Writes: []storage.Write{{Key: markPrefix + left, Delete: true}}, Routine: true})
}
