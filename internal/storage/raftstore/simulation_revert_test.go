package raftstore_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/cluster/reads"
	"github.com/strongroom/strongroom/internal/observe/health"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

// TestRevertedDisks reverts all disks to random moments, even of histories that were abandoned before. Two nodes start and take
// writes. The third must never serve older data, undo those writes, or lose its own. If the two have different histories, the third
// must end their wait. It takes the variables of TestSimulation.
func TestRevertedDisks(t *testing.T) {
	seed, more := simulationPlan(t)

	runs, forks := 0, 0
	defer func() { t.Logf("%d runs from seed %d, with %d forks", runs, seed, forks) }()

	inBubble(t, func(t *testing.T) {
		for ; more(runs) && !t.Failed(); runs++ {
			forks += runReverts(t, seed+uint64(runs))
		}
	})

	if forks == 0 && runs > 10 {
		t.Error("no run had a fork")
	}
}

func runReverts(t *testing.T, seed uint64) (forks int) {
	s := newSimulation(seed, 3)
	defer s.stop()
	defer s.report(t, seed)

	if err := s.found(); err != nil {
		t.Fatal(err)
	}

	voters := s.ids[:3]
	images := map[raft.ServerID][]*vfs.MemFS{}
	for range 3 {
		for range 4 {
			s.advance(t)
			for _, id := range voters {
				images[id] = append(images[id], cloneDisk(s.nodes[id].disk))
			}
		}

		late, keepsRunning := s.nodes[oneOf(s.random, voters...)], s.oneIn(3)
		reconnect := s.network.disturb(&disturbance{links: s.linksOf(late), kind: refused, percent: 100})
		for _, id := range voters {
			if n := s.nodes[id]; n != late || !keepsRunning {
				n.stop()
				n.disk = cloneDisk(oneOf(s.random, images[id]...))
			}
		}

		time.Sleep(2 * time.Second) // a leader that keeps running loses its quorum
		s.history.forget()
		for _, id := range voters {
			if n := s.nodes[id]; n.running.Load() == nil {
				n.mustStart(t)
			}
		}
		if agree := s.awaitAgreement(t); !agree {
			reconnect()
			s.history.forget()
			time.Sleep(time.Minute)
			noError(t, s.converge())
			continue
		}
		for range 1 + s.below(4) {
			s.advance(t)
		}

		if forked := s.rejoin(t, late.running.Load(), reconnect); forked {
			forks++
		}
	}
	return forks
}

// report saves the trace of a run that has failed.
func (s *simulation) report(t *testing.T, seed uint64) {
	if t.Failed() {
		s.history.fail("see above")
	}
	if err := s.history.report(seed); err != nil {
		t.Error(err)
	}
}

// awaitAgreement reports whether the connected nodes accept a write. They do not if one has reported another history.
func (s *simulation) awaitAgreement(t *testing.T) bool {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	_, err := s.writeToLeader(ctx)
	isForked := func(id raft.ServerID) bool {
		return s.nodes[id].running.Load().store.Fault().HasKind(health.DataForked)
	}
	if err != nil && !slices.ContainsFunc(s.ids, isForked) {
		t.Fatal(err)
	}
	return err == nil
}

// cloneDisk is a volume snapshot: it has only what was synced.
func cloneDisk(disk *vfs.MemFS) *vfs.MemFS { return disk.CrashClone(vfs.CrashCloneCfg{}) }

// advance may change the leader or compact a log, and then writes.
func (s *simulation) advance(t *testing.T) {
	leader := s.awaitLeader(t)

	switch s.below(3) { // a failure only changes the run
	case 0:
		_ = leader.guard.TransferLeadership(t.Context(), "")
	case 1:
		_ = s.nodes[oneOf(s.random, s.ids[:3]...)].running.Load().store.Snapshot(t.Context())
	}
	s.awaitLeader(t)
}

// rejoin reads from p while it gets in contact with the others. It reports whether p had data that they lack.
func (s *simulation) rejoin(t *testing.T, p *simProcess, reconnect func()) (forked bool) {
	before, savedBefore := mustContents(t, p.store), p.savedStates()
	want := mustContents(t, s.leader().store)[register]
	reconnect()

	served := 0
	for deadline := time.Now().Add(time.Minute); served < 10; time.Sleep(50 * ms) {
		if time.Now().After(deadline) {
			t.Fatalf("%s serves no reads: %v", p.id, p.store.Fault())
		}
		if p.guard.VerifyLeader(t.Context()) != nil && p.guard.CatchUp(t.Context()) != nil {
			continue
		}

		served++
		if got := mustContents(t, p.store)[register]; got != want {
			t.Fatalf("%s serves %v, want %v", p.id, got, want)
		}
	}

	if err := s.converge(); err != nil {
		t.Fatal(err)
	}

	lastWrite := before[register].value
	if _, kept := mustContents(t, p.store)[lastWrite]; kept || lastWrite == "" {
		return false
	}
	if slices.Equal(savedBefore, p.savedStates()) {
		t.Fatalf("%s has lost the write %s without saving it", p.id, lastWrite)
	}
	return true
}

func mustContents(t *testing.T, store *raftstore.Store) map[string]storedValue {
	t.Helper()
	all, err := contents(store)
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// forkFollower leaves a stopped follower with writes that the others have lost. The last one is only in its log.
func (s *simulation) forkFollower(t *testing.T, leader *simProcess) *simNode {
	followers := s.followers(leader)
	ahead, others := s.nodes[followers[0]], []*simNode{s.nodes[leader.id], s.nodes[followers[1]]}
	images := []*vfs.MemFS{cloneDisk(others[0].disk), cloneDisk(others[1].disk)}

	// The others will use the next term again.
	if err := leader.guard.TransferLeadership(t.Context(), string(followers[1])); err != nil {
		t.Fatal(err)
	}
	for range 5 {
		leader = s.awaitLeader(t)
	}

	noError(t, ahead.running.Load().store.Snapshot(t.Context()))
	others[0].stop()
	if err := s.put(leader, "last"); err != nil {
		t.Fatal(err)
	}
	image := cloneDisk(ahead.disk)
	others[1].stop()
	ahead.stop()
	ahead.disk = image

	time.Sleep(time.Second) // for messages in flight
	s.history.forget()
	for i, n := range others {
		n.disk = images[i]
		n.mustStart(t)
	}
	s.awaitLeader(t)
	return ahead
}

func TestSavedForkIncludesTheLog(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		n := s.forkFollower(t, leader)
		n.mustStart(t)
		p := n.running.Load()
		s.rejoin(t, p, func() {})

		// As docs/operations/data-mismatch.md describes.
		lab := newSimulation(0, 1)
		defer lab.stop()
		reader := lab.nodes["a"]
		if _, err := vfs.Clone(n.disk, reader.disk, "/node/"+p.savedStates()[0], "/node"); err != nil {
			t.Fatal(err)
		}
		reader.recover(t, `[{"id": "a", "address": "a:1"}]`)

		if _, found := mustContents(t, lab.awaitLeader(t).store)["last"]; !found {
			t.Error("the saved data lacks the last acknowledged write")
		}
	})
}

// The node crashes before each write to its log or manifest, while it replaces its data.
func TestCrashWhileAForkIsReplaced(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		n := s.forkFollower(t, leader)

		images := make(chan *vfs.MemFS, 1000)
		n.beforeRename = func() { images <- cloneDisk(n.disk) }
		n.mustStart(t)
		s.rejoin(t, n.running.Load(), func() {})
		n.stop()
		n.beforeRename = nil
		close(images)

		if len(images) < 5 {
			t.Fatalf("only %d crashes", len(images))
		}
		for image := range images {
			n.stop()
			n.disk = image
			n.mustStart(t)

			p := n.running.Load()
			s.rejoin(t, p, func() {})
			if len(p.savedStates()) == 0 {
				t.Fatalf("%s has no saved data", n.id)
			}
		}
	})
}

func TestForkOnAVolumeOfAnEarlierRelease(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, _ *simProcess) {
		s.trailingLogs = 10_000
		for _, n := range s.nodes {
			n.stop()
			n.mustStart(t)
		}

		n := s.forkFollower(t, s.awaitLeader(t))
		noError(t, raftstore.DropTimeline(n.disk))
		for range 10 {
			s.awaitLeader(t) // until the logs seem to match
		}

		n.mustStart(t)
		s.rejoin(t, n.running.Load(), func() {})
	})
}

func TestForkThatLacksATable(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		n := s.forkFollower(t, leader)
		reconnect := s.network.disturb(&disturbance{links: s.linksOf(n), kind: refused, percent: 100})
		n.mustStart(t)
		p := n.running.Load()
		mustContents(t, p.store) // opens the tables

		const dir = "/node/state-000001/"
		names, err := n.disk.List(dir)
		noError(t, err)
		table := slices.IndexFunc(names, func(name string) bool { return strings.HasSuffix(name, ".sst") })
		noError(t, n.disk.Remove(dir+names[table]))

		noError(t, p.store.Verify(t.Context()))
		s.rejoin(t, p, reconnect)
	})
}

func TestLostNodesReturnAfterARecovery(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, _ *simProcess) {
		for _, n := range s.nodes {
			n.stop()
		}
		s.nodes["a"].recover(t, `[{"id": "a", "address": "a:1"}]`)
		s.awaitLeader(t) // writes

		s.nodes["b"].mustStart(t)
		s.nodes["c"].mustStart(t)
		time.Sleep(20 * time.Second)
		s.nodes["b"].stop()
		s.nodes["c"].stop()
	})
}

// The reverted nodes run first, and then meet the others one by one.
func TestDisksFromBeforeTheClusterGrew(t *testing.T) {
	afterRevertToSmallerCluster(t, func(t *testing.T, s *simulation) {
		for _, id := range s.ids[2:5] {
			s.nodes[id].mustStart(t)
			time.Sleep(15 * time.Second)
		}

		for _, id := range s.ids[:5] {
			store := s.nodes[id].running.Load().store
			noError(t, store.Fault().Err())
			if _, found := mustContents(t, store)["of five"]; !found {
				t.Fatalf("%s lacks a write that three of five disks had", id)
			}
		}
	})
}

func TestOneDiskOfALargerClusterWinsNoElection(t *testing.T) {
	afterRevertToSmallerCluster(t, func(t *testing.T, s *simulation) {
		s.nodes["c"].mustStart(t)
		for range 3 {
			for _, id := range s.ids[:2] {
				s.nodes[id].stop()
				s.nodes[id].mustStart(t)
			}
			time.Sleep(15 * time.Second)
		}

		if _, found := mustContents(t, s.awaitLeader(t).store)["of three"]; !found {
			t.Fatal("one disk has undone a write that two had")
		}
		if err := s.nodes["c"].running.Load().store.Fault(); err == nil || !strings.Contains(err.Error(), "fewer voters") {
			t.Fatalf("c reports: %v", err)
		}
	})
}

// afterRevertToSmallerCluster runs f with several seeds. Only a and b run, reverted to when three of the five nodes were members.
func afterRevertToSmallerCluster(t *testing.T, f func(*testing.T, *simulation)) {
	inBubble(t, func(t *testing.T) {
		for seed := range uint64(8) {
			func() {
				s := newSimulation(seed, 5)
				defer s.stop()

				s.growAndRevert(t, seed >= 6)
				f(t, s)
			}()
		}
	})
}

// After a crash, the other nodes have the growth only in their logs.
func (s *simulation) growAndRevert(t *testing.T, crash bool) {
	all := s.ids
	s.ids = all[:4]
	noError(t, s.found())
	s.ids = all

	leader := s.awaitLeader(t)
	images := map[raft.ServerID]*vfs.MemFS{"a": cloneDisk(s.nodes["a"].disk), "b": cloneDisk(s.nodes["b"].disk)}

	for _, id := range all[3:5] {
		noError(t, leader.store.Raft().AddVoter(id, raft.ServerAddress(id), 0, 0).Error())
	}
	noError(t, s.put(leader, "of five"))
	noError(t, s.converge())

	if crash {
		for _, id := range all[2:5] {
			images[id] = cloneDisk(s.nodes[id].disk)
		}
	}
	for range 1 + s.below(4) {
		s.advance(t)
	}

	for _, n := range s.nodes {
		n.stop()
	}
	time.Sleep(time.Second) // for messages in flight
	s.history.forget()

	for id, image := range images {
		s.nodes[id].disk = image
	}
	s.nodes["a"].mustStart(t)
	s.nodes["b"].mustStart(t)

	for range s.below(12) {
		_ = s.awaitLeader(t).guard.TransferLeadership(t.Context(), string(oneOf(s.random, all[:2]...))) // a failure only changes the run
	}
	noError(t, s.put(s.awaitLeader(t), "of three"))
	s.awaitLeader(t)
}

// The paused node gets a read index before it hears from Raft. Its leader is back at the same index, in another history.
func TestReadOfANodeThatWasPausedDuringARevert(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		n := s.forkFollower(t, leader)
		reconnect := s.network.disturb(&disturbance{links: s.linksOf(n), kind: refused, percent: 100})
		n.mustStart(t)
		p := n.running.Load()

		paused := pausedStore{p.store, s.leader()}
		guard := reads.New(t.Context(), reads.Config{NodeID: string(p.id), Store: paused, Port: paused})
		if err := guard.CatchUp(t.Context()); err == nil {
			t.Error("the node may serve data from another history")
		}

		s.rejoin(t, p, reconnect)
	})
}

// pausedStore still knows its leader, whose read index happens to be the store's applied index.
type pausedStore struct {
	*raftstore.Store
	leader *simProcess
}

func (s pausedStore) Leader() (id, addr string, ok bool) { return string(s.leader.id), "", true }

func (s pausedStore) ReadIndex(ctx context.Context, _ string) (storage.ReadIndex, error) {
	index, err := s.leader.guard.LeaderReadIndex(ctx)
	index.Index = s.Applied()
	return index, err
}

// In the middle of a restore, the leader's quorum comes to depend on a node that needs its state.
func TestForkIsReplacedDuringARestore(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		forked := s.forkFollower(t, leader)
		leader = s.leader()
		healthy := s.nodes[slices.DeleteFunc(s.followers(leader), func(id raft.ServerID) bool { return id == forked.id })[0]]

		large := storage.Write{Key: "large", Value: make([]byte, 1<<20)} // fills an entry of the restore
		noError(t, leader.store.Apply(t.Context(), storage.Batch{Writes: []storage.Write{large}}))

		backup, err := leader.store.Backup(t.Context())
		noError(t, err)
		stream, err := io.ReadAll(backup)
		noError(t, errors.Join(err, backup.Close()))

		const pause = 20 * time.Second
		open := func() (io.Reader, error) {
			return io.MultiReader(bytes.NewReader(stream), simGap{s.network, pause}), nil
		}
		restored := make(chan error, 1)
		go func() { restored <- leader.store.Restore(t.Context(), open, nil) }()

		time.Sleep(pause + time.Second) // a restore reads its stream twice
		forked.mustStart(t)
		time.Sleep(2 * time.Second)
		healthy.stop()

		select {
		case err := <-restored:
			noError(t, err)
		case <-time.After(2 * pause):
			t.Error("the restore does not finish")
		}

		s.history.forget()
		healthy.mustStart(t)
	})
}
