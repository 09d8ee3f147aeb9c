package raftstore_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/cluster/reads"
	"github.com/strongroom/strongroom/internal/storage/raftfix"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

// simNode is a machine with its disk.
type simNode struct {
	sim      *simulation
	id       raft.ServerID
	disk     *vfs.MemFS
	full     atomic.Bool                // the disk reports no free space
	failing  atomic.Bool                // the disk refuses all writes to the log
	readOnly atomic.Bool                // also those of its index, and of a probe
	frozen   atomic.Bool                // writes to the log wait
	delay    atomic.Int64               // the time.Duration that each of those takes in addition
	running  atomic.Pointer[simProcess] // nil after a crash

	isEarlierRelease atomic.Bool // its messages have no timelines and reports
	omitsFork        atomic.Bool // like c61b628d, it reports a fork without its timeline

	beforeRename func() // optional; set it while the node is stopped
}

func newSimNode(s *simulation, id raft.ServerID) *simNode {
	return &simNode{sim: s, id: id, disk: vfs.NewCrashableMem()}
}

// simProcess is a node from its start to its crash. It then runs on until it is closed, but with no network and on a disk that nobody keeps.
type simProcess struct {
	sim       *simulation
	id        raft.ServerID
	store     *raftstore.Store
	guard     *reads.Guard
	transport *simTransport
	crashed   atomic.Bool
	hooks     chan func() // see beforeSomeWrite
}

func (n *simNode) start() error {
	p := &simProcess{sim: n.sim, id: n.id, hooks: make(chan func(), 4)}
	p.transport = newSimTransport(p)

	config := raftstore.Config{
		NodeID:       string(n.id),
		Transport:    p.transport,
		Logger:       simLogger{hclog.NewNullLogger(), p},
		TrailingLogs: n.sim.trailingLogs,
	}
	store, err := raftstore.OpenOn(config, n.faultyDisk(), func(log raftfix.Log) raftfix.Log {
		return &simLog{Log: log, process: p, writing: make(chan struct{}, 1)}
	})
	if err != nil {
		return err
	}

	p.store = store
	p.guard = reads.New(context.Background(), reads.Config{NodeID: string(n.id), Store: store, Port: p.transport, Term: store.Term})
	n.running.Store(p)
	n.sim.history.trace("%s: started", n.id)
	return nil
}

func (n *simNode) stop() {
	if p := n.running.Swap(nil); p != nil {
		p.close()
	}
}

// crash keeps what p has synced, and none, half or all of the rest. It returns false if p has crashed already.
func (n *simNode) crash(p *simProcess) bool {
	if running := n.running.CompareAndSwap(p, nil); !running {
		return false
	}

	p.crashed.Store(true)
	n.disk = n.disk.CrashClone(vfs.CrashCloneCfg{
		UnsyncedDataPercent: oneOf(n.sim.random, 0, 50, 100),
		RNG:                 rand.New(rand.NewPCG(uint64(n.sim.below(1<<62)), 0)),
	})
	n.sim.history.trace("%s: crashed", n.id)
	return true
}

func (p *simProcess) close() {
	if err := p.store.Err(); err != nil && !p.crashed.Load() {
		p.sim.history.fail("%s has stopped: %v", p.id, err)
	}

	if err := p.store.Close(); err != nil {
		p.sim.history.fail("%s does not close: %v", p.id, err)
	}
}

func (p *simProcess) savedStates() []string {
	names, err := p.store.SavedStates()
	if err != nil {
		p.sim.history.fail("%s: %v", p.id, err)
	}
	return names
}

func (p *simProcess) leads() bool { return p.store.Raft().State() == raft.Leader }

// needsVoteOf reports whether the voters that p knows have no majority without id.
func (p *simProcess) needsVoteOf(id raft.ServerID) bool {
	var voters []raft.ServerID
	for _, server := range p.store.Servers() {
		if server.Voter {
			voters = append(voters, raft.ServerID(server.ID))
		}
	}
	return len(voters) < 3 && slices.Contains(voters, id)
}

// pause sometimes stops the calling goroutine, as a busy machine does.
func (p *simProcess) pause() {
	if p.sim.faulty.Load() && p.sim.oneIn(p.sim.pauseOdds) {
		delay := p.sim.upTo(3 * time.Second)
		p.sim.history.trace("%s: a goroutine pauses for %s", p.id, delay)
		time.Sleep(delay)
	}
}

// pauseRarely is pause for places that a run passes thousands of times.
func (p *simProcess) pauseRarely() {
	if p.sim.oneIn(20) {
		p.pause()
	}
}

// beforeSomeWrite runs hook before one of the log's next few writes.
func (p *simProcess) beforeSomeWrite(hook func()) {
	select {
	case p.hooks <- hook:
	default: // this node writes nothing
	}
}

// simLogger adds each line to the trace, and may pause at those of Raft.
type simLogger struct {
	hclog.Logger
	process *simProcess
}

func (l simLogger) Debug(msg string, args ...any) { l.log(msg, args) }
func (l simLogger) Info(msg string, args ...any)  { l.log(msg, args) }
func (l simLogger) Warn(msg string, args ...any)  { l.log(msg, args) }
func (l simLogger) Error(msg string, args ...any) { l.log(msg, args) }

func (l simLogger) log(msg string, args []any) {
	if !l.process.crashed.Load() {
		l.process.sim.history.trace("%s: %s %v", l.process.id, msg, args)
	}

	// Our own code may log under a mutex, and a goroutine that waited for that would stop the bubble's clock.
	_, caller, _, _ := runtime.Caller(2)
	if strings.Contains(caller, "/hashicorp/raft@") || strings.HasSuffix(caller, "/raftlogger.go") {
		l.process.pause()
	}
}

// simLog gives the real log the timing of a disk. It sleeps outside the real log's mutexes, which would stop the bubble's clock.
type simLog struct {
	raftfix.Log
	process *simProcess
	writing chan struct{}             // full during a write
	begun   atomic.Pointer[time.Time] // nil between writes
}

func (l *simLog) write(do func() error) error {
	l.writing <- struct{}{}
	defer func() { <-l.writing }()

	now := time.Now()
	l.begun.Store(&now)
	defer l.begun.Store(nil)

	sim := l.process.sim
	if sim.faulty.Load() && sim.oneIn(2) {
		select {
		case hook := <-l.process.hooks:
			hook()
		default:
		}
	}

	for sim.nodes[l.process.id].frozen.Load() {
		time.Sleep(100 * ms)
	}

	time.Sleep(2*ms + sim.upTo(8*ms) + time.Duration(sim.nodes[l.process.id].delay.Load()))
	return do()
}

// Busy lets the store detect a stalled disk.
func (l *simLog) Busy() time.Duration {
	if begun := l.begun.Load(); begun != nil {
		return time.Since(*begun)
	}
	return 0
}

// LastFailure lets the store detect a failing disk.
func (l *simLog) LastFailure() *raftstore.LogFailure { return raftstore.LastFailure(l.Log) }

func (l *simLog) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

func (l *simLog) StoreLogs(entries []*raft.Log) error {
	return l.write(func() error {
		p, sim, first := l.process, l.process.sim, entries[0]

		var previous raft.Log
		_ = l.Log.GetLog(first.Index-1, &previous) // term 0 if the log starts here
		if first.Term != previous.Term {
			l.beginTerm()
		}

		err := l.Log.StoreLogs(entries)
		if sim.nodes[p.id].running.Load() != p {
			return err
		}
		if err != nil {
			if !errors.Is(err, syscall.EIO) && !errors.Is(err, syscall.EROFS) {
				sim.history.fail("%s cannot store entry %d: %v", p.id, first.Index, err)
			}
			return err
		}

		if first.Index <= p.store.Stats().CommitIndex {
			sim.history.fail("%s replaces entry %d, which it had committed", p.id, first.Index)
		}
		sim.history.stored(p.id, previous.Term, entries)
		return nil
	})
}

// beginTerm may slow down the first write of a term, and then ends a fault that waits for it.
func (l *simLog) beginTerm() {
	sim := l.process.sim
	if sim.faulty.Load() && sim.oneIn(sim.coldDiskOdds) {
		time.Sleep(sim.upTo(4 * time.Second))
	}

	select {
	case sim.newTerm <- struct{}{}:
	default:
	}
}

func (l *simLog) DeleteRange(from, to uint64) error {
	return l.write(func() error {
		if !l.process.crashed.Load() {
			l.process.sim.history.trace("%s: deletes entries %d to %d", l.process.id, from, to)
		}
		return l.Log.DeleteRange(from, to)
	})
}

func (l *simLog) Set(key, value []byte) error {
	return l.write(func() error { return l.Log.Set(key, value) })
}

func (l *simLog) SetUint64(key []byte, value uint64) error {
	return l.write(func() error { return l.Log.SetUint64(key, value) })
}

func (l *simLog) GetLog(index uint64, entry *raft.Log) error {
	l.process.pauseRarely()
	return l.Log.GetLog(index, entry)
}
