// Package member holds a node's share of its cluster: the Raft store, the barrier over it, the cluster port and
// the identity files. It reports who leads, and reads the members' records. Package membership decides who is a
// member, and package node decides when this node serves.
package member

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/reads"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/barrier"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

type Config struct {
	Files    Files
	Bind     string // listen address of the cluster port; "" for none
	Address  string // advertised host:port
	Identity *cluster.Identity
	Handler  http.Handler     // serves the other nodes
	Raft     raftstore.Config // timeouts only; the rest is filled in
	Logger   hclog.Logger
	Trial    bool // see cluster.Config
	// Drain finishes the work that a transfer of leadership would lose, and holds new work until resume. It may be nil.
	Drain func(context.Context) (resume func())
}

// Member is a node in its cluster. It is safe for concurrent use. A nil Member stands for a node without a
// cluster, and has no leader and no peers.
type Member struct {
	Store   *raftstore.Store
	Barrier *barrier.Barrier  // sealed at first
	Port    *cluster.Listener // nil without a cluster port

	id       string
	address  string // in the Raft configuration
	logger   hclog.Logger
	reads    *reads.Guard
	drain    func(context.Context) (resume func())
	opened   atomic.Bool // Store is ready
	openedAt time.Time   // when it was opened

	term     atomic.Uint64 // 0 unless this node leads
	replaced atomic.Uint64 // Store.Replaced at the last call of StateReplaced

	clusterID atomic.Pointer[cachedClusterID]
	records   atomic.Pointer[recordCache]
}

// Open starts the cluster port, Raft and a sealed barrier. ctx is done when the node stops.
func Open(ctx context.Context, c Config) (*Member, error) {
	m := &Member{id: c.Files.NodeID, address: c.Address, logger: c.Logger, drain: c.Drain, openedAt: time.Now()}
	m.records.Store(newRecordCache())

	cfg := c.Raft
	cfg.NodeID = m.id
	cfg.Logger = c.Logger.Named("raft")
	if c.Files.Dir != "" {
		cfg.Dir = c.Files.RaftDir()
		if err := os.MkdirAll(cfg.Dir, 0o700); err != nil {
			return nil, fmt.Errorf("node: %w", err)
		}
	}

	if c.Bind == "" {
		m.address = m.id
		cfg.Heartbeat = 50 * time.Millisecond // no peers to wait for, so lead at once
		_, cfg.Transport = raft.NewInmemTransport(raft.ServerAddress(m.address))
	} else {
		port, err := cluster.Listen(cluster.Config{
			Listen:    c.Bind,
			Advertise: c.Address,
			Identity:  c.Identity,
			Trial:     c.Trial,
			Handler:   c.Handler,
			Admit:     m.CheckCertificate,
			ReadIndex: m.serveReadIndex,
			Logger:    c.Logger.Named("cluster"),
		})
		if err != nil {
			return nil, fmt.Errorf("node: cluster port: %w", err)
		}
		m.Port = port
		cfg.Transport = port.Transport(c.Logger.Named("raft-net"))
	}

	store, err := raftstore.Open(cfg)
	if err != nil {
		if m.Port != nil {
			m.Port.Close()
		}
		return nil, fmt.Errorf("node: %w", err)
	}
	m.Store = store
	m.Barrier = barrier.New(store)

	guard := reads.Config{NodeID: m.id, Store: store, Heartbeat: c.Raft.Heartbeat, Term: store.Term}
	if m.Port != nil { // a nil *cluster.Listener would not be a nil reads.Port
		guard.Port = m.Port
	}
	m.reads = reads.New(ctx, guard)

	m.opened.Store(true)
	if m.Port != nil {
		m.Port.Recheck() // for peers that connected before the store was ready
	}
	return m, nil
}

// Close stops Raft and the cluster port. Every acknowledged write is on disk.
func (m *Member) Close() error {
	err := m.Store.Close()
	if m.Port != nil {
		err = errors.Join(err, m.Port.Close())
	}
	return err
}

// Bootstrap makes this node the first of a new cluster.
func (m *Member) Bootstrap() error { return m.Store.Bootstrap(m.address) }

// Term returns the term in which this node leads, or 0.
func (m *Member) Term() uint64 { return m.term.Load() }

// SetTerm records a value from Store.Leadership, and reports whether it changed.
func (m *Member) SetTerm(term uint64) (changed bool) { return m.term.Swap(term) != term }

// StateReplaced reports whether the state was replaced as a whole since the last call. It then drops what is cached by version,
// because the new state may be of another history, which uses the same versions.
func (m *Member) StateReplaced() bool {
	generation := m.Store.Replaced()
	if before := m.replaced.Swap(generation); before == generation {
		return false
	}

	m.records.Store(newRecordCache())
	m.Barrier.Invalidate()
	return true
}

// Diverged reports whether a majority of the voters holds other data than this node, which must then serve none of its own.
func (m *Member) Diverged() bool { return m != nil && m.Store.Verdict().Diverged }

// LeadsWithoutQuorum reports whether this node leads, but too few of its followers can write.
func (m *Member) LeadsWithoutQuorum() bool { return m != nil && m.Store.LeadsWithoutQuorum() }

// VerifyLeader returns nil if this node leads as of the call, and its state has every acknowledged write. Otherwise
// it returns storage.ErrNotLeader or storage.ErrClosed.
func (m *Member) VerifyLeader(ctx context.Context) error {
	if m == nil || m.Diverged() {
		return storage.ErrNotLeader
	}
	return m.reads.VerifyLeader(ctx)
}

// CatchUp returns nil once this standby has every write acknowledged before the call. After an error, ask the leader instead.
func (m *Member) CatchUp(ctx context.Context) error {
	if m == nil || m.Diverged() {
		return reads.ErrBehind
	}
	return m.reads.CatchUp(ctx)
}

// CaughtUp is like CatchUp, but waits up to a few seconds, and also succeeds on a node that has diverged.
func (m *Member) CaughtUp() bool { return m.reads.CaughtUp() }

// serveReadIndex returns an index that covers every write acknowledged or read so far. It fails unless this node leads.
func (m *Member) serveReadIndex(ctx context.Context) (storage.ReadIndex, error) {
	if !m.opened.Load() { // the port opens just before the store
		return storage.ReadIndex{}, storage.ErrNotLeader
	}
	return m.reads.LeaderReadIndex(ctx)
}
