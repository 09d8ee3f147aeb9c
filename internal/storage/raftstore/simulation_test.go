package raftstore_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

const ms = time.Millisecond

// TestSimulation runs three or five real stores on a simulated network and simulated disks, with overlapping faults. It knows of no
// particular bug. A seed decides the faults, but not Raft's timeouts or Go's scheduling, so a failure leaves a trace in a file.
//
//	SIMULATION_MINUTES  how long to run; without it, a few fixed seeds run
//	SIMULATION_SEED     the first seed; with SIMULATION_MINUTES, the default is random
//
// It must not run beside other tests: Pebble's pools would carry channels into and out of the bubble.
func TestSimulation(t *testing.T) {
	seed, more := simulationPlan(t)

	runs := 0
	defer func() { t.Logf("%d runs from seed %d", runs, seed) }()

	inBubble(t, func(t *testing.T) {
		for ; more(runs) && !t.Failed(); runs++ {
			seed := seed + uint64(runs)
			s := newSimulation(seed, []int{3, 3, 5}[seed%3])

			// Other nodes' timers keep the clock running, so synctest would not notice a deadlock in one node.
			watchdog := time.AfterFunc(time.Hour, func() {
				s.history.fail("the run does not end")
				panic(s.history.report(seed))
			})
			s.run()
			watchdog.Stop()

			if err := s.history.report(seed); err != nil {
				t.Error(err)
			}
		}
	})
}

// simulationPlan returns the first seed, and a function that reports whether another run follows.
func simulationPlan(t *testing.T) (seed uint64, more func(runs int) bool) {
	fixedRuns := 20
	if raftstore.RaceEnabled {
		fixedRuns = 3
	}
	more = func(runs int) bool { return runs < fixedRuns }

	if text := os.Getenv("SIMULATION_MINUTES"); text != "" {
		minutes, err := strconv.ParseFloat(text, 64)
		if err != nil {
			t.Fatalf("SIMULATION_MINUTES: %v", err)
		}

		var expired atomic.Bool // the bubble has no real clock
		time.AfterFunc(time.Duration(minutes*float64(time.Minute)), func() { expired.Store(true) })
		more = func(runs int) bool { return runs == 0 || !expired.Load() }
		seed = uint64(rand.Uint32()) << 20
	}

	if text := os.Getenv("SIMULATION_SEED"); text != "" {
		var err error
		if seed, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("SIMULATION_SEED: %v", err)
		}
	}
	return seed, more
}

// inBubble is synctest.Test, but tolerates goroutines that outlive f. Raft never resolves a future that is queued at its shutdown (upstream's #498).
func inBubble(t *testing.T, f func(*testing.T)) {
	emptyPools := func() { runtime.GC(); runtime.GC() }
	emptyPools()
	defer emptyPools()

	finished := false
	defer func() {
		if finished {
			_ = recover()
		}
	}()

	synctest.Test(t, func(t *testing.T) {
		f(t)
		finished = true
	})
}

// simulation is one run.
type simulation struct {
	*random
	history *history
	network *simNetwork
	ids     []raft.ServerID // the founders, and one spare
	nodes   map[raft.ServerID]*simNode

	// Each run has its own parameters, so that one kind of fault is sometimes frequent while the others are rare.
	trailingLogs  uint64
	faultInterval time.Duration
	writeInterval time.Duration
	pauseOdds     int // a goroutine pauses at one of so many chances
	coldDiskOdds  int // one of so many writes is slow, if it is the first of a term

	faulty  atomic.Bool
	newTerm chan struct{} // a node has stored its first entry of a term; see awaitEnd
	tasks   sync.WaitGroup
}

func newSimulation(seed uint64, voters int) *simulation {
	r := &random{source: rand.New(rand.NewPCG(seed, 0))}
	s := &simulation{
		random:        r,
		history:       newHistory(),
		newTerm:       make(chan struct{}),
		ids:           []raft.ServerID{"a", "b", "c", "d", "e", "f"}[:voters+1],
		nodes:         map[raft.ServerID]*simNode{},
		trailingLogs:  oneOf[uint64](r, 1, 8, 64, 10_000),
		faultInterval: oneOf(r, 400*ms, 1500*ms, 4*time.Second),
		writeInterval: oneOf(r, 100*ms, 600*ms),
		pauseOdds:     oneOf(r, 15, 50, 1000),
		coldDiskOdds:  oneOf(r, 2, 1000),
	}
	s.network = newSimNetwork(s)

	for _, id := range s.ids {
		s.nodes[id] = newSimNode(s, id)
	}
	return s
}

func (s *simulation) run() {
	defer s.stop()

	if err := s.found(); err != nil {
		s.history.fail("start: %v", err)
		return
	}

	s.faulty.Store(true)
	for i, id := range s.ids {
		s.tasks.Go(func() { s.write(s.nodes[id], 2*i) })
		s.tasks.Go(func() { s.write(s.nodes[id], 2*i+1) })
		s.tasks.Go(func() { s.read(s.nodes[id]) })
	}

	faults := s.chooseFaults()
	for range 40 {
		time.Sleep(s.upTo(s.faultInterval))
		fault := oneOf(s.random, faults...)
		s.tasks.Go(fault)
	}

	time.Sleep(s.upTo(s.faultInterval))
	lost := s.loseNode()

	s.faulty.Store(false)
	s.tasks.Wait()
	s.history.trace("the faults have ended")

	time.Sleep(longestDelay) // for late messages
	if lost != nil {
		if err := s.progressWithout(lost.id); err != nil {
			s.history.fail("no progress without %s: %v", lost.id, err)
		}

		if err := lost.start(); err != nil {
			s.history.fail("%s does not start again: %v", lost.id, err)
			return
		}
	}

	if err := s.converge(); err != nil {
		s.history.fail("no progress after the faults: %v", err)
	}

	for id, n := range s.nodes {
		if p := n.running.Load(); p != nil && len(p.savedStates()) > 0 {
			s.history.fail("%s saw another history, although no disk was reverted", id)
		}
	}
}

// found starts all nodes, and creates a cluster of all but the spare.
func (s *simulation) found() error {
	var founders raft.Configuration
	for _, id := range s.ids[:len(s.ids)-1] {
		founders.Servers = append(founders.Servers, raft.Server{ID: id, Address: raft.ServerAddress(id)})
	}

	for _, n := range s.nodes {
		if err := n.start(); err != nil {
			return err
		}
	}
	return s.nodes["a"].running.Load().store.Raft().BootstrapCluster(founders).Error()
}

func (s *simulation) stop() {
	for _, n := range s.nodes {
		n.stop()
	}
	s.network.close()
}

// leader returns a process that believes that it leads, or nil.
func (s *simulation) leader() *simProcess {
	var leaders []*simProcess
	for _, id := range s.ids {
		if p := s.nodes[id].running.Load(); p != nil && p.leads() {
			leaders = append(leaders, p)
		}
	}

	if len(leaders) == 0 {
		return nil
	}
	return oneOf(s.random, leaders...)
}

// write writes to a node whenever it leads. Each write sets one shared register, and a key of its own.
func (s *simulation) write(n *simNode, client int) {
	for i := 0; s.faulty.Load(); i++ {
		time.Sleep(s.upTo(s.writeInterval))

		if p := n.running.Load(); p != nil && p.leads() {
			_ = s.put(p, fmt.Sprintf("%d/%d", client, i)) // the history has the outcome
		}
	}
}

func (s *simulation) put(p *simProcess, key string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()

	var version atomic.Uint64
	err := p.store.Apply(ctx, storage.Batch{
		Writes:  []storage.Write{{Key: key, Value: []byte(key)}, {Key: register, Value: []byte(key)}},
		Applied: version.Store,
	})

	switch {
	case p.crashed.Load(): // the client never hears the outcome
	case err == nil:
		s.history.observe(key, version.Load(), true)
	case errors.Is(err, storage.ErrNotLeader):
		s.history.refused(key)
	}
	return err
}

// read reads the register as a server does: under the lease on the leader, and with a read index on the others.
func (s *simulation) read(n *simNode) {
	for s.faulty.Load() {
		time.Sleep(s.upTo(300 * ms))

		if p := n.running.Load(); p != nil {
			s.readOnce(p)
		}
	}
}

func (s *simulation) readOnce(p *simProcess) {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()

	newest := s.history.newestVersion()
	isCurrent := p.guard.VerifyLeader(ctx) == nil || p.guard.CatchUp(ctx) == nil
	p.pauseRarely()

	// Even a node that may not serve the value must never have applied one that was not committed.
	entry, err := p.store.Get(context.Background(), register)
	if err != nil || p.crashed.Load() {
		return
	}
	if entry.Exists() {
		s.history.observe(string(entry.Value), entry.Version, isCurrent)
	}

	if isCurrent && entry.Version < newest {
		s.history.fail("stale read: %s served version %d after a client had seen %d", p.id, entry.Version, newest)
	}
}

// progressWithout checks that the other nodes accept a write, unless one of them needs the lost node for a majority.
func (s *simulation) progressWithout(lost raft.ServerID) error {
	for _, n := range s.nodes {
		if p := n.running.Load(); p != nil && p.needsVoteOf(lost) {
			return nil
		}
	}

	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()

	_, err := s.writeToLeader(ctx)
	return err
}

// converge checks that a healthy network brings a write to all members, and that they then have the right data.
func (s *simulation) converge() error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()

	leader, err := s.writeToLeader(ctx)
	if err != nil {
		return err
	}

	applied := leader.store.Applied()
	want, err := contents(leader.store)
	if err != nil {
		return err
	}
	s.history.checkData(want)

	for _, member := range leader.store.Servers() {
		store := s.nodes[raft.ServerID(member.ID)].running.Load().store
		if err := store.WaitApplied(ctx, applied); err != nil {
			return fmt.Errorf("%s is at %+v: %w", member.ID, store.Stats(), err)
		}

		got, err := contents(store)
		if err != nil {
			return err
		}
		if !maps.Equal(got, want) {
			s.history.fail("different data on %s and %s", leader.id, member.ID)
		}
	}
	return nil
}

func (s *simulation) writeToLeader(ctx context.Context) (*simProcess, error) {
	err := errors.New("no leader")
	for ctx.Err() == nil {
		if p := s.leader(); p != nil {
			if err = s.put(p, fmt.Sprint("at/", time.Now().UnixNano())); err == nil {
				return p, nil
			}
		}
		time.Sleep(100 * ms)
	}
	return nil, err
}

type storedValue struct {
	value   string
	version uint64
}

func contents(store *raftstore.Store) (map[string]storedValue, error) {
	ctx := context.Background()
	all := map[string]storedValue{}
	for key, err := range store.Keys(ctx, "", "") {
		if err != nil {
			return nil, err
		}

		entry, err := store.Get(ctx, key)
		if err != nil {
			return nil, err
		}
		all[key] = storedValue{string(entry.Value), entry.Version}
	}
	return all, nil
}

// random is a seeded source of random numbers that is safe for concurrent use.
type random struct {
	mu     sync.Mutex
	source *rand.Rand
}

func (r *random) below(n int64) int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.source.Int64N(n)
}

func (r *random) upTo(limit time.Duration) time.Duration {
	return time.Duration(r.below(int64(limit) + 1))
}

func (r *random) oneIn(n int) bool { return r.below(int64(n)) == 0 }

func oneOf[T any](r *random, choices ...T) T { return choices[r.below(int64(len(choices)))] }

// repeated returns n copies of a choice, to make it more likely.
func repeated[T any](choice T, n int) []T { return slices.Repeat([]T{choice}, n) }
