package raftstore

import (
	"fmt"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

// Version says what Get says, to whoever has been told of a write, while others
// read and write the same keys and more keys are asked for than are remembered.
func TestExhaustiveVersionsFollowWrites(t *testing.T) {
	t.Parallel()
	rounds := 20
	if raceEnabled {
		rounds = 5
	}
	s, err := Open(Config{NodeID: "a"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	if err := s.Bootstrap(""); err != nil {
		t.Fatal(err)
	}
	<-s.Leadership()
	var wg sync.WaitGroup
	for w := range 4 {
		wg.Go(func() {
			for i := range 200 {
				key := fmt.Sprintf("k%d", w)
				write := storagetest.Put(key, fmt.Sprint(i))
				if i%3 == 2 {
					write = storagetest.Delete(key)
				}
				if err := s.Apply(t.Context(), storage.Batch{Writes: []storage.Write{write}}); err != nil {
					t.Error(err)
					return
				}
				e, err := s.Get(t.Context(), key)
				v, verr := s.Version(t.Context(), key)
				if err != nil || verr != nil || v != e.Version || string(e.Value) != string(write.Value) || e.Exists() == write.Delete {
					t.Errorf("%s after write %d: Version %d (%v), Get %d (%v)", key, i, v, verr, e.Version, err)
					return
				}
			}
		})
		wg.Go(func() {
			for i := range rounds * versionLimit {
				s.Version(t.Context(), fmt.Sprintf("k%d", (w+i)%4))
				s.Version(t.Context(), fmt.Sprintf("other%d", w*1_000_000+i))
			}
		})
	}
	wg.Wait()
}

// While a change is committed, and its goroutine may be kept from going on, a version
// is what the state says, before the change and after it, and not what is remembered.
func TestVersionWhileChanging(t *testing.T) {
	t.Parallel()
	v := newVersions()
	state := map[string]uint64{"asked": 1, "deleted": 1, "new": 0}
	expect := func(when string, key string, want uint64) {
		t.Helper()
		if got, err := v.get(key, func() (uint64, error) { return state[key], nil }); err != nil || got != want {
			t.Errorf("%s: version %d of %q (%v), want %d", when, got, key, err, want)
		}
	}
	expect("before", "asked", 1)
	expect("before", "deleted", 1)
	if err := v.change(map[string]uint64{"asked": 2, "deleted": 0, "new": 2}, func() error {
		for key := range state {
			expect("not yet changed", key, state[key])
		}
		for i := range len(v.shards) * versionLimit * 2 { // more than are remembered
			expect("meanwhile", fmt.Sprint(i), 0)
		}
		state = map[string]uint64{"asked": 2, "new": 2}
		for _, key := range []string{"asked", "deleted", "new"} {
			expect("changed", key, state[key])
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{"asked", "deleted", "new"} {
		expect("after", key, state[key])
		expect("remembered", key, state[key])
	}
}

// A version that a reader found is remembered only if the key cannot have changed meanwhile.
func TestVersionsTakeNoOldOffer(t *testing.T) {
	t.Parallel()
	v := newVersions()
	expect := func(when string, want uint64, known bool) (seq uint64) {
		t.Helper()
		version, seq, ok := v.peek("k")
		if ok != known || known && version != want {
			t.Errorf("%s: version %d, %v, want %d, %v", when, version, ok, want, known)
		}
		return seq
	}
	change := func(version uint64, meanwhile func()) {
		if err := v.change(map[string]uint64{"k": version}, func() error { meanwhile(); return nil }); err != nil {
			t.Fatal(err)
		}
	}
	before := expect("at first", 0, false)
	var during uint64
	change(5, func() {
		v.offer("k", 4, before)
		during = expect("while it changes", 0, false)
		v.offer("k", 4, during)
		expect("after an offer", 0, false)
	})
	v.offer("k", 4, before)
	v.offer("k", 4, during)
	now := expect("after old offers", 0, false)
	v.offer("k", 5, now)
	expect("after a new one", 5, true)
	change(6, func() {})
	now = expect("after another change", 6, true)
	v.replace(func() {})
	v.offer("k", 6, now)
	expect("with other data", 0, false)
}

// A version that is read without a lock is gone before its key changes, and before the data is replaced.
func TestQuickVersionsAreNeverOld(t *testing.T) {
	t.Parallel()
	v := newVersions()
	ask := func(want uint64) {
		t.Helper()
		for range 2 {
			if got, err := v.get("k", func() (uint64, error) { return want, nil }); got != want || err != nil {
				t.Fatalf("version %d (%v), want %d", got, err, want)
			}
		}
	}
	quick := func(when string, want uint64) {
		t.Helper()
		if got, ok := v.quick("k"); got != want || ok != (want != 0) {
			t.Errorf("%s: version %d, %v, want %d", when, got, ok, want)
		}
	}
	ask(1)
	quick("at first", 1)
	if err := v.change(map[string]uint64{"k": 2}, func() error { ask(1); quick("during a change", 0); return nil }); err != nil {
		t.Fatal(err)
	}
	ask(2)
	quick("after it", 2)
	v.replace(func() { quick("during a restore", 0) })
	ask(9)
}
