package namespace

import (
	"hash/maphash"
	"maps"
)

// shardCount keeps a shard at about 40 entries with MaxNumber namespaces.
const shardCount = 256

// index is a copy-on-write map. A clone shares all shards with the original, and copies only those that it changes.
type index struct {
	seed   maphash.Seed
	shards [shardCount]map[string]*Namespace
	owned  [shardCount]bool
	count  int
}

func newIndex() index { return index{seed: maphash.MakeSeed()} }

// clone returns a copy of x, which must not be changed afterwards.
func (x *index) clone() index { return index{seed: x.seed, shards: x.shards, count: x.count} }

func (x *index) get(key string) *Namespace {
	return x.shards[maphash.String(x.seed, key)%shardCount][key]
}

// set maps key to n, or deletes key if n is nil.
func (x *index) set(key string, n *Namespace) {
	i := maphash.String(x.seed, key) % shardCount
	switch {
	case x.shards[i] == nil:
		x.shards[i] = map[string]*Namespace{}
	case !x.owned[i]:
		x.shards[i] = maps.Clone(x.shards[i])
	}
	x.owned[i] = true

	sizeBefore := len(x.shards[i])
	if n == nil {
		delete(x.shards[i], key)
	} else {
		x.shards[i][key] = n
	}
	x.count += len(x.shards[i]) - sizeBefore
}

func (x *index) values(yield func(*Namespace) bool) {
	for _, shard := range &x.shards {
		for _, n := range shard {
			if !yield(n) {
				return
			}
		}
	}
}
