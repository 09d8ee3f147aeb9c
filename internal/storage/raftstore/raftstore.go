// Package raftstore is the durable storage.Store: a log replicated by
// hashicorp/raft and kept by raft-wal, and a state in Pebble that every node
// computes from it. It owns the storage folder, membership and leadership. It
// never sees plaintext (the barrier above encrypts) and listens to no port (its
// caller brings the transport).
//
// Reads come from this node's own state, which on a node that does not lead, or
// that has just started, may be older than what was acknowledged elsewhere; a
// term on Leadership says that everything is there.
//
// docs/format/raft-entry.md specifies every byte it writes.
package raftstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/raftfix"
)

// Config says where a Store keeps its files and how it reaches its peers.
type Config struct {
	// Dir is the storage folder, made if absent; one process at a time. ""
	// keeps everything in memory, with the same code, until Close.
	Dir string
	// NodeID names this node in the cluster for as long as the folder lives.
	NodeID string
	// Transport carries Raft's messages. It is the Store's from Open on: Close, or
	// an Open that fails, closes it. nil is a node that will never have peers.
	Transport raft.Transport
	// Logger is for Raft and the state; nil is silence.
	Logger hclog.Logger
	// Heartbeat is how long a follower waits for its leader before it stands
	// for election; 0 is DefaultHeartbeat. Failover takes one to two and a half
	// times as long.
	Heartbeat time.Duration
	// TrailingLogs is how many entries stay in the log, behind what is durable
	// in the state, for followers to catch up from; 0 is 10,000.
	TrailingLogs uint64

	maxLog  int64 // for tests; 0 is maxLog
	segment int   // for tests; 0 is segmentSize
}

// DefaultHeartbeat lets a cluster survive short pauses of a small machine and
// replaces a killed leader within about one to one and a half seconds.
const DefaultHeartbeat = 600 * time.Millisecond

// Lease returns how long a leader may serve reads after it started a successful Confirm, for a heartbeat timeout
// where 0 means the default. Other nodes may have a shorter timeout, though outside tests never one below the default.
func Lease(heartbeat time.Duration) time.Duration {
	return min(cmp.Or(heartbeat, DefaultHeartbeat), DefaultHeartbeat) / 2
}

const (
	// maxLog is what the log may take of the disk, in bytes and roughly, before it
	// is cut shorter than TrailingLogs says, to minTrailing entries at the least.
	maxLog      = 128 << 20
	minTrailing = 64

	snapshotEvery     = 5 * time.Second // how often the log is considered for truncation
	snapshotThreshold = 8192            // entries

	// flushEvery is how often a state that has changed is made durable. A node
	// that is killed and finds no quorum afterwards knows no more than that of
	// its data: a sealed one needs its seal's configuration, at least.
	flushEvery = 2 * time.Second
)

// Store is one node's storage. Make one with Open.
type Store struct {
	Reader
	*peer
	proposals  *proposals
	restorer   *restorer
	leadership *leadership
	limit      *logLimit
	log        logStore
	logFile    io.Closer
	transport  raft.Transport
	addr       raft.ServerAddress // this node's own
	logger     hclog.Logger
	stop       context.CancelFunc // ends what waits to write
	running    sync.WaitGroup     // the goroutines that start runs
	repairing  sync.Mutex         // held by repairLog
	watcher    atomic.Pointer[storage.Watcher]
}

// Open opens or makes the storage folder and starts Raft. A node without state
// waits for Bootstrap, or for a leader to add it. A peers.json in the folder
// replaces the membership first, as a quorum lost for good demands. Errors: the
// folder is in use, of another release, or corrupt; peers.json is malformed.
func Open(cfg Config) (*Store, error) {
	if cfg.Dir == "" {
		return open(cfg, vfs.NewMem(), func(context.Context, hclog.Logger) (logStore, io.Closer, error) {
			l := memLog{raft.NewInmemStore()}
			return l, l, nil
		})
	}
	return open(cfg, vfs.Default, func(ctx context.Context, logger hclog.Logger) (logStore, io.Closer, error) {
		return openLog(ctx, cfg.Dir, cmp.Or(cfg.segment, segmentSize), logger)
	})
}

// open is Open on the file system fs with the log that openLog opens, whose ctx
// ends when the Store closes.
func open(cfg Config, fs vfs.FS, openLog func(ctx context.Context, logger hclog.Logger) (logStore, io.Closer, error)) (_ *Store, err error) {
	if cfg.Logger == nil {
		cfg.Logger = hclog.NewNullLogger()
	}
	defer func() {
		if pebble.IsCorruptionError(err) && !errors.Is(err, errCorrupt) {
			err = fmt.Errorf("%w: %w", err, errCorrupt)
		}
		if t, ok := cfg.Transport.(raft.WithClose); ok && err != nil {
			err = errors.Join(err, t.Close())
		}
	}()
	if cfg.NodeID == "" {
		return nil, errors.New("raftstore: no node id: set node_id in the storage stanza")
	}
	dir := cfg.Dir
	if dir == "" {
		dir = "/mem"
	}
	h, err := openHome(fs, dir, cfg.Logger)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, h.close())
		}
	}()
	f, err := newFSM(h, cfg.Logger)
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancel(context.Background())
	log, logFile, err := openLog(ctx, cfg.Logger)
	if err != nil {
		stop()
		return nil, err
	}
	defer func() {
		if err != nil {
			stop()
			err = errors.Join(err, logFile.Close())
		}
	}()
	if err := h.sync(); err != nil { // the log's own folder is new, perhaps
		return nil, err
	}
	if err := raftfix.DropAbandonedLog(log, snapshots{h}); err != nil {
		return nil, fmt.Errorf("raftstore: %w", err)
	}
	if err := checkLog(log, h.manifest, f.applied.Load(), h.hasPeersFile()); err != nil {
		return nil, err
	}
	if err := recoverPeers(h, f, log, raft.ServerID(cfg.NodeID)); err != nil {
		return nil, err
	}
	h.ensureReserve()

	if cfg.Transport == nil {
		_, cfg.Transport = raft.NewInmemTransport(raft.ServerAddress(cfg.NodeID))
	}
	s, err := start(ctx, cfg, h, f, log)
	if err != nil {
		return nil, err
	}
	s.logFile, s.stop = logFile, stop
	return s, nil
}

// start starts Raft on what open has opened. ctx ends the writes that wait.
func start(ctx context.Context, cfg Config, h *home, f *fsm, log logStore) (*Store, error) {
	rc := raftConfig(cfg)
	disk := newDiskMonitor(h, log, rc)
	abstention := new(abstention)
	r, err := raftfix.Start(raftfix.Config{
		Raft:      rc,
		FSM:       f,
		State:     replica{f, log, disk},
		Log:       log,
		Snapshots: snapshots{h},
		Transport: cfg.Transport,
		Lease:     Lease(cfg.Heartbeat),
		Unfit:     func() error { return cmp.Or(disk.checkElectable(), f.paused.Load(), abstention.check()) },
	})
	if err != nil {
		return nil, fmt.Errorf("raftstore: start Raft: %w", err)
	}

	p := &peer{raft: r, fsm: f, disk: disk, commits: newCommitMonitor(), id: rc.LocalID, closed: make(chan struct{})}
	f.peer.Store(p)
	proposals := newProposals(p, ctx)
	s := &Store{
		Reader: Reader{h}, addr: cfg.Transport.LocalAddr(), peer: p, proposals: proposals,
		limit: &logLimit{log: log, peer: p, trailing: rc.TrailingLogs, maxBytes: cmp.Or(cfg.maxLog, maxLog)},
		log:   log, transport: cfg.Transport, logger: cfg.Logger,
	}
	s.restorer = &restorer{proposals: s.proposals, reader: s.Reader, logger: cfg.Logger}
	s.leadership = &leadership{
		peer: p, terms: make(chan uint64, 1), elected: s.restorer.abandon,
		shutdown: sync.OnceValue(r.Shutdown), // Raft lets only the first caller wait for the end
	}
	p.electIfAlone()
	s.running.Go(s.leadership.watch)
	s.running.Go(s.flushes)
	s.running.Go(func() { disk.watch(ctx) })
	s.running.Go(func() { p.commits.watch(ctx, p) })
	s.running.Go(func() { abstention.watch(ctx, s) })
	return s, nil
}

func raftConfig(cfg Config) *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(cfg.NodeID)
	c.Logger = raftLogger{cfg.Logger}
	c.HeartbeatTimeout = cfg.Heartbeat
	if cfg.Heartbeat == 0 {
		c.HeartbeatTimeout = DefaultHeartbeat
	}
	c.ElectionTimeout = c.HeartbeatTimeout
	// Shorter than any follower waits: an old leader steps down before a new one
	// can be elected.
	c.LeaderLeaseTimeout = c.HeartbeatTimeout * 3 / 4
	// At rest, news of what is committed costs a message to each follower every time. Until it arrives, a standby
	// forwards reads of what was written last.
	c.CommitTimeout = max(250*time.Millisecond, c.HeartbeatTimeout/5)
	c.MaxAppendEntries = maxAppend
	c.BatchApplyCh = true
	c.TrailingLogs = cfg.TrailingLogs
	if cfg.TrailingLogs == 0 {
		c.TrailingLogs = 10_000
	}
	c.SnapshotInterval = snapshotEvery
	c.SnapshotThreshold = snapshotThreshold
	// The state in Pebble is at least as new as the recorded snapshot.
	c.NoSnapshotRestoreOnStart = true
	// A removed node keeps answering reads and can be told so; it cannot elect
	// itself, because it has no vote.
	c.ShutdownOnRemove = false
	c.NoLegacyTelemetry = true
	return c
}

// Apply implements storage.Store: the batch is on the disks of a majority and
// in this node's state when it returns nil. Only the leader can; ctx ends the
// wait, not the write: storage.ErrUnknownOutcome, wrapping ctx's error.
// storage.ErrBusy answers at once where too many writes wait already. A full disk's error wraps syscall.ENOSPC.
func (s *Store) Apply(ctx context.Context, batch storage.Batch) error {
	batch = s.watchBatch(batch)
	if err := batch.Validate(); err != nil {
		return err
	}
	if err := s.writable(); err != nil {
		return err
	}
	index, err := s.proposals.propose(ctx, encodeEntry(batch), batch.Applied)
	if st := s.home.current.Load(); st != nil && err == nil {
		st.values.cacheOverwritten(batch, index)
	}
	return err
}

// Leadership yields the term when this node has become leader and its state
// holds everything ever acknowledged, and 0 when it leads no more. Only the
// latest news waits to be read, so a reader compares the term with the one it
// serves. It is closed by Close. There is one channel, for one reader.
func (s *Store) Leadership() <-chan uint64 { return s.leadership.terms }

// Close stops Raft, flushes the state and gives the folder up. Iterations under
// way must end before it returns; calls after it report storage.ErrClosed. It
// does not hand leadership over: see Transfer.
func (s *Store) Close() error {
	if s.closing.Swap(true) {
		<-s.closed
		return nil
	}
	defer s.disk.prober.close()
	s.home.closing.Store(true)
	// Let the writes under way learn their outcome. Without a quorum the lease
	// ends them; the limit is for a disk that hangs.
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	_ = s.proposals.inflight.Acquire(ctx, maxInflight) // out of patience: their callers learn ErrUnknownOutcome
	cancel()
	s.stop()
	_ = s.repairLog() // a last try, because a damaged log prevents the next start
	ended := s.leadership.shutdown()
	// A state that is being sent to a peer which takes nothing more must not hold
	// Raft's end up.
	if t, ok := s.transport.(raft.WithClose); ok {
		_ = t.Close() // again by Raft, which says what is wrong
	}
	err := ended.Error()
	close(s.closed)
	s.running.Wait()
	return errors.Join(err, s.home.close(), s.logFile.Close())
}
