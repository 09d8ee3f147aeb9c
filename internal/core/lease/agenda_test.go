package lease

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
)

// journaled is a store that reports its moves, like Raft's, and counts its scans. A version is a position in moves, plus one.
type journaled struct {
	storage.Store
	moves []storage.Move
	scans int

	forgetsMoves, hidesVersion, failsScans bool
}

func (j *journaled) Apply(ctx context.Context, b storage.Batch) error {
	for _, w := range b.Writes {
		j.moves = append(j.moves, storage.Move{Key: w.Key, Gone: w.Delete})
	}
	return j.Store.Apply(ctx, b)
}

func (j *journaled) FolderChanges(_ context.Context, _ string, since uint64) (storage.Changes, error) {
	if j.hidesVersion {
		return storage.Changes{}, nil
	}

	changes := storage.Changes{Version: uint64(len(j.moves)) + 1}
	if since != 0 && !j.forgetsMoves {
		changes.Moves, changes.Complete = j.moves[since-1:], true
	}
	return changes, nil
}

var errScan = errors.New("the scan failed")

func (j *journaled) Keys(ctx context.Context, prefix, after string) iter.Seq2[string, error] {
	j.scans++
	if j.failsScans {
		return func(yield func(string, error) bool) { yield("", errScan) }
	}
	return j.Store.Keys(ctx, prefix, after)
}

func leaseQueue(mount int) string { return Open("root").queue(fmt.Sprint("mount-", mount)) }

func TestAgendaReadsOnlyDueQueues(t *testing.T) {
	store := &journaled{Store: storage.NewMem()}
	for mount := range 100 {
		put(t, store, DueKey(1000, leaseQueue(mount), "later"))
	}
	agenda := NewLeaseAgenda(store)
	if _, err := agenda.Due(t.Context(), time.Unix(1, 0)); err != nil {
		t.Fatal(err)
	}

	store.scans = 0
	put(t, store, DueKey(2, "token", "login"), DueKey(2, WorkKind("mount-1", "root"), "rotation"), DueKey(2, leaseQueue(7), "soon"))
	due, err := agenda.Due(t.Context(), time.Unix(2, 0))
	if err != nil {
		t.Fatal(err)
	}

	want := []MountQueue{{leaseQueue(7), "mount-7", "root"}}
	if !slices.Equal(due, want) || store.scans != 1 {
		t.Errorf("%d scans found %v, want one to find %v", store.scans, due, want)
	}
}

// The agenda finds the same queues as a full scan, even if the store forgets its changes or the clock jumps.
func TestAgendaMissesNothing(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	store := &journaled{Store: storage.NewMem()}
	agenda := NewLeaseAgenda(store)

	var items []Item
	for step := range 5000 {
		tx := storage.Begin(store)
		switch choice := random.IntN(3); {
		case choice == 0 && len(items) < 20:
			it := Item{At: random.Int64N(100), Kind: leaseQueue(random.IntN(8)), ID: fmt.Sprint(step)}
			tx.Put(it.Key(), nil)
			items = append(items, it)
		case choice == 1 && len(items) > 0:
			i := random.IntN(len(items))
			tx.Delete(items[i].Key())
			items = slices.Delete(items, i, i+1)
		}
		if err := tx.Commit(t.Context()); err != nil {
			t.Fatal(err)
		}

		store.forgetsMoves = random.IntN(20) == 0
		store.hidesVersion = random.IntN(20) == 0
		store.failsScans = random.IntN(20) == 0
		now := random.Int64N(100)
		due, err := agenda.Due(t.Context(), time.Unix(now, 0))
		if store.failsScans && errors.Is(err, errScan) {
			continue
		}
		if err != nil {
			t.Fatal(err)
		}

		var got, want []string
		for _, q := range due {
			got = append(got, q.Kind)
		}
		for _, it := range items {
			if it.At <= now && !slices.Contains(want, it.Kind) {
				want = append(want, it.Kind)
			}
		}
		slices.Sort(got)
		slices.Sort(want)
		if !slices.Equal(got, want) {
			t.Fatalf("step %d: due are %s, want %s", step, strings.Join(got, " "), strings.Join(want, " "))
		}
	}
}
