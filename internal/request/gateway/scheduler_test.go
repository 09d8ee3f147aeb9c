package gateway_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/rotation"
	"github.com/strongroom/strongroom/internal/observe/metrics"
	"github.com/strongroom/strongroom/internal/storage"
)

var (
	errHangs   = errors.New("hangs")
	errRefused = errors.New("connection refused")
)

// fleet is an engine with several external systems. Its leases and rotations are named SYSTEM/NUMBER.
type fleet struct {
	mu     sync.Mutex
	faults map[string]error // by system or item
	done   map[string]int   // successful calls, by system
	next   int
}

func (f *fleet) fail(name string, err error) { f.mu.Lock(); defer f.mu.Unlock(); f.faults[name] = err }

func (f *fleet) count(system string) int { f.mu.Lock(); defer f.mu.Unlock(); return f.done[system] }

func (f *fleet) call(ctx context.Context, id string) error {
	system := f.LeaseSystem([]byte(id))
	f.mu.Lock()
	err := errors.Join(f.faults[system], f.faults[id])
	if err == nil {
		f.done[system]++
	}
	f.mu.Unlock()
	if errors.Is(err, errHangs) {
		<-ctx.Done()
	}
	return err
}

func (f *fleet) Routes() []engine.Route {
	fields := []engine.Field{{Name: "kind"}, {Name: "system"}, {Name: "at", Type: engine.Int}}
	return []engine.Route{{Path: "{kind}/{system}", Fields: fields, Write: func(_ context.Context, req *engine.Request) (*engine.Response, error) {
		f.next++
		id, after := fmt.Sprintf("%s/%d", req.Data.String("system"), f.next), time.Duration(req.Data.Int("at"))*time.Second
		if req.Data.String("kind") == "leases" {
			return &engine.Response{Lease: &engine.Lease{TTL: after, Revoke: []byte(id)}}, nil
		}
		req.Work.Add(time.Now().Add(after).Unix(), id)
		return nil, nil
	}}}
}

func (f *fleet) LeaseSystem(revoke []byte) string {
	system, _, _ := strings.Cut(string(revoke), "/")
	return system
}

func (f *fleet) Revoke(ctx context.Context, _ *engine.Request, revoke []byte) error {
	return f.call(ctx, string(revoke))
}

func (f *fleet) Work(ctx context.Context, committer engine.Committer, _ int64, id string) error {
	err := f.call(ctx, id)
	if err == nil {
		return nil
	}
	return errors.Join(err, committer.Commit(context.WithoutCancel(ctx), func(_ context.Context, req *engine.Request) error {
		req.Storage.Put("failed/"+id, nil)
		return nil
	}))
}

func (f *fleet) RotationStatus(ctx context.Context, req *engine.Request, id string) (*engine.RotationStatus, error) {
	e, err := req.Storage.Get(ctx, "failed/"+id)
	return &engine.RotationStatus{System: f.LeaseSystem([]byte(id)), Failed: e.Exists()}, err
}

// withFleet runs test with a fleet at fleet/, on a store that counts its reads.
func withFleet(t *testing.T, test func(t *testing.T, s *activetest.Server, f *fleet)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := &fleet{faults: map[string]error{}, done: map[string]int{}}
		s := activetest.StartWith(t, map[string]mount.Type{"fleet": {Factory: func(engine.Env) (engine.Engine, error) { return f, nil }}})
		s.Session.Close()
		s.Store = &activetest.CountingStore{Store: s.Store}
		s.Reopen()
		defer func() { s.Session.Close() }()
		s.Must(s.Root, engine.Update, "sys/mounts/fleet", `{"type":"fleet"}`)
		test(t, s, f)
	})
}

// add creates n leases or rotations at path, which are due in that many seconds.
func add(s *activetest.Server, path string, n, seconds int) {
	for range n {
		s.Must(s.Root, engine.Update, path, fmt.Sprintf(`{"at":%d}`, seconds))
	}
}

func wait(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// A backlog of several pages delays no other system of the mount, costs a bounded amount, and is cleared when its system is back.
func TestSystemsAreIsolated(t *testing.T) {
	const backlog, healthy = 1500, 450
	for _, kind := range []string{"leases", "rotations"} {
		for _, fault := range []error{errHangs, errRefused} {
			t.Run(kind+"/"+fault.Error(), func(t *testing.T) {
				withFleet(t, func(t *testing.T, s *activetest.Server, f *fleet) {
					idle := runtime.NumGoroutine()
					f.fail("broken", fault)
					add(s, "fleet/"+kind+"/broken", backlog, 1)
					add(s, "fleet/"+kind+"/healthy", healthy, 1) // between and behind the backlog's keys
					wait(2 * time.Second)
					if n := f.count("healthy"); n != healthy {
						t.Errorf("%d of %d items of the healthy system are done", n, healthy)
					}
					add(s, "fleet/"+kind+"/healthy", 1, 3)
					wait(4 * time.Second)
					if f.count("healthy") != healthy+1 {
						t.Error("an item that became due later was delayed")
					}
					store := s.Store.(*activetest.CountingStore)
					before := store.Gets.Load() + store.Keyed.Load()
					wait(time.Second)
					if reads := store.Gets.Load() + store.Keyed.Load() - before; reads > 600 || runtime.NumGoroutine() > idle+50 {
						t.Errorf("%d reads a second, and %d more goroutines", reads, runtime.NumGoroutine()-idle)
					}
					f.fail("broken", nil)
					wait(2*time.Minute + 5*time.Second)
					if n := f.count("broken"); n != backlog || queued(s) != 0 || len(leaseKeys(s)) != 0 {
						t.Errorf("%d of %d items are done after the outage", n, backlog)
					}
				})
			})
		}
	}
}

// An item that hangs takes one worker, and holds up no other item of its system.
func TestSlowItem(t *testing.T) {
	for _, kind := range []string{"leases", "rotations"} {
		withFleet(t, func(t *testing.T, s *activetest.Server, f *fleet) {
			f.fail("one/1", errHangs)
			add(s, "fleet/"+kind+"/one", 1, 1)
			add(s, "fleet/"+kind+"/one", 700, 2)
			if wait(3 * time.Second); f.count("one") != 700 {
				t.Errorf("%d of 700 %s are done", f.count("one"), kind)
			}
		})
	}
}

// An item can be added with a time in the past, behind the scan's cursor.
func TestBackdatedItem(t *testing.T) {
	withFleet(t, func(t *testing.T, s *activetest.Server, f *fleet) {
		f.fail("broken", errHangs)
		add(s, "fleet/rotations/broken", 500, -3600)
		wait(5 * time.Second)
		add(s, "fleet/rotations/healthy", 1, -60)
		if wait(5 * time.Second); f.count("healthy") != 1 {
			t.Error("the item was not found")
		}
	})
}

func TestHungNamespaceDeletion(t *testing.T) {
	withFleet(t, func(t *testing.T, s *activetest.Server, f *fleet) {
		s.Must(s.Root, engine.Update, "sys/namespaces/team", "")
		s.Must(s.Root, engine.Update, "team/sys/mounts/fleet", `{"type":"fleet"}`)
		f.fail("broken", errRefused)
		add(s, "team/fleet/leases/broken", 3, 1)
		wait(5 * time.Minute)
		f.fail("broken", errHangs)
		s.Must(s.Root, engine.Delete, "sys/namespaces/team", "")
		add(s, "fleet/leases/healthy", 1, 5)
		if wait(7 * time.Second); f.count("healthy") != 1 {
			t.Error("a lease in another namespace was delayed")
		}
	})
}

func TestParentNamesTheChildThatWaits(t *testing.T) {
	withFleet(t, func(t *testing.T, s *activetest.Server, f *fleet) {
		s.Must(s.Root, engine.Update, "sys/namespaces/a", "")
		s.Must(s.Root, engine.Update, "a/sys/namespaces/b", "")
		s.Must(s.Root, engine.Update, "a/b/sys/mounts/fleet", `{"type":"fleet"}`)
		add(s, "a/b/fleet/leases/gone", 1, 3600)
		f.fail("gone", errRefused)
		s.Must(s.Root, engine.Delete, "a/sys/namespaces/b", "")
		s.Fails(engine.Invalid, "vault delete a/sys/namespaces/b force=true", s.Root, engine.Delete, "sys/namespaces/a", "")
		s.Must(s.Root, engine.Delete, "a/sys/namespaces/b", `{"force":true}`)
		wait(5 * time.Second)
		s.Must(s.Root, engine.Delete, "sys/namespaces/a", "")
	})
}

func TestNamespaceDeletionOutlastsAnOutage(t *testing.T) {
	withFleet(t, func(t *testing.T, s *activetest.Server, f *fleet) {
		for _, name := range []string{"returns", "gone"} {
			s.Must(s.Root, engine.Update, "sys/namespaces/"+name, "")
			s.Must(s.Root, engine.Update, name+"/sys/mounts/fleet", `{"type":"fleet"}`)
			add(s, name+"/fleet/leases/"+name, 3, 3600)
			f.fail(name, errRefused)
			s.Must(s.Root, engine.Delete, "sys/namespaces/"+name, "")
		}
		wait(time.Hour)
		s.Fails(engine.Invalid, "vault delete sys/namespaces/gone force=true", s.Root, engine.Update, "sys/namespaces/gone", "")
		f.fail("returns", nil)
		resp, err := s.Do(s.Root, engine.Delete, "sys/namespaces/gone", `{"force":true}`)
		if err != nil || !strings.Contains(fmt.Sprint(resp.Warnings), "Removed 3 of 3 leases") {
			t.Errorf("%+v, %v", resp, err)
		}
		if wait(rotation.MaxBackoff + 5*time.Second); f.count("returns") != 3 {
			t.Errorf("%d of 3 leases are revoked", f.count("returns"))
		}
		s.Must(s.Root, engine.Update, "sys/namespaces/returns", "")
		s.Must(s.Root, engine.Update, "sys/namespaces/gone", "")
	})
}

// A conflict is not a failure of the engine, even if it persists.
func TestConflictIsNotRecorded(t *testing.T) {
	withFleet(t, func(t *testing.T, s *activetest.Server, f *fleet) {
		f.fail("one", fmt.Errorf("%w: key read twice", storage.ErrConflict))
		add(s, "fleet/leases/one", 1, 1)
		wait(3 * time.Second)
		s.Fails(engine.Unavailable, "try again", s.Root, engine.Update, "sys/leases/revoke-force/fleet", "")
		f.fail("one", nil)
		if wait(time.Second); f.count("one") != 1 {
			t.Error("the lease was postponed or dropped")
		}
	})
}

func TestStuckMetrics(t *testing.T) {
	withFleet(t, func(t *testing.T, s *activetest.Server, f *fleet) {
		want := func(when, want string) {
			t.Helper()
			gauges := map[string]any{}
			s.Session.Usage(t.Context(), func(name string, value float64, _ ...metrics.Label) { gauges[name] = value })
			if got := fmt.Sprint(gauges["expire.num_irrevocable_leases"], gauges["expire.num_overdue_leases"], gauges["rotation.num_failing"]); got != want {
				t.Errorf("%s: irrevocable, overdue and failing are %s, want %s", when, got, want)
			}
		}
		s.Must(s.Root, engine.Update, "sys/namespaces/team", "")
		s.Must(s.Root, engine.Update, "team/sys/mounts/fleet", `{"type":"fleet"}`)
		f.fail("broken", errRefused)
		for _, mount := range []string{"fleet", "team/fleet"} {
			add(s, mount+"/leases/broken", 2, 1)
			add(s, mount+"/rotations/broken", 1, 1)
			add(s, mount+"/rotations/healthy", 1, 330)
		}
		want("at first", "0 0 0")
		wait(5 * time.Minute)
		want("during an outage", "4 0 2")
		s.Session.Close()
		s.Reopen()
		want("after a failover", "4 0 2")
		f.fail("broken", nil)
		wait(2*time.Minute + time.Second)
		want("after the outage", "0 0 0")

		f.fail("broken", errHangs)
		add(s, "fleet/leases/broken", 100, 1)
		add(s, "fleet/rotations/broken", 100, 1)
		wait(150 * time.Second)
		want("while a system hangs", "0 84 100") // 16 leases have timed out, and are queued again
	})
}

// Mounts whose leases and rotations are not due cost an idle server no reads.
func TestIdleMountsAreNotRead(t *testing.T) {
	withFleet(t, func(t *testing.T, s *activetest.Server, f *fleet) {
		store := s.Store.(*activetest.CountingStore)
		idleReads := func() int64 {
			wait(2 * time.Second)
			before := store.Keyed.Load()
			wait(10 * time.Second)
			return store.Keyed.Load() - before
		}
		withoutItems := idleReads()

		const mounts = 50
		for i := range mounts {
			path := fmt.Sprint("fleet-", i)
			s.Must(s.Root, engine.Update, "sys/mounts/"+path, `{"type":"fleet"}`)
			add(s, path+"/leases/db", 1, 30)
			add(s, path+"/rotations/db", 1, 30)
		}
		if reads := idleReads(); reads > withoutItems {
			t.Errorf("ten idle seconds read %d keys with %d mounts, and %d without", reads, mounts, withoutItems)
		}

		wait(20 * time.Second)
		if n := f.count("db"); n != 2*mounts {
			t.Errorf("%d of %d items are done after their time", n, 2*mounts)
		}
	})
}
