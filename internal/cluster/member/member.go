// Package member owns this node's part in its cluster: the copy of the state, the
// barrier over it, the port to the other nodes, and the files that say which member it
// is. It says who leads and what is stored of the members. It does not decide who is a
// member, or when this node serves.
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

// Config is what a Member is opened from.
type Config struct {
	Files    Files
	Bind     string // address the cluster port listens on; "" for a node that stays alone
	Address  string // the same as other nodes reach it, host:port
	Identity *cluster.Identity
	Handler  http.Handler     // serves the other nodes
	Raft     raftstore.Config // timeouts only; the rest is filled in
	Logger   hclog.Logger
	// Drain finishes the work that a transfer of leadership would lose, and holds new work until resume. It may be nil.
	Drain func(context.Context) (resume func())
}

// Member is a node in its cluster. Safe for concurrent use. A nil Member is that of a
// node without a cluster: it knows no leader and no other node.
type Member struct {
	Store   *raftstore.Store
	Barrier *barrier.Barrier  // sealed at first
	Port    *cluster.Listener // nil for a node that stays alone

	id      string
	address string // in the Raft configuration
	logger  hclog.Logger
	reads   *reads.Guard
	drain   func(context.Context) (resume func())
	opened  atomic.Bool // Store can be asked
	since   time.Time   // when it was opened

	term     atomic.Uint64 // of this node's leadership; 0 without
	replaced atomic.Uint64 // how often the state had been replaced when somebody last asked

	clusterID atomic.Pointer[knownID]
	known     *known
}

// Open starts the cluster port, Raft and a sealed barrier over it. ctx ends with the
// node.
func Open(ctx context.Context, c Config) (*Member, error) {
	m := &Member{known: newKnown(), id: c.Files.NodeID, address: c.Address, logger: c.Logger, drain: c.Drain, since: time.Now()}
	cfg := c.Raft
	cfg.NodeID, cfg.Logger = m.id, c.Logger.Named("raft")
	if c.Files.Dir != "" {
		cfg.Dir = c.Files.Raft()
		if err := os.MkdirAll(cfg.Dir, 0o700); err != nil {
			return nil, fmt.Errorf("node: %w", err)
		}
	}
	if c.Bind == "" {
		m.address = m.id
		cfg.Heartbeat = 50 * time.Millisecond // nobody to hear from: lead at once
		_, cfg.Transport = raft.NewInmemTransport(raft.ServerAddress(m.address))
	} else {
		port, err := cluster.Listen(cluster.Config{Listen: c.Bind, Advertise: c.Address, Identity: c.Identity,
			Handler: c.Handler, Admit: m.Admits, ReadIndex: m.answerReadIndex, Logger: c.Logger.Named("cluster")})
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
	m.Store, m.Barrier = store, barrier.New(store)
	guard := reads.Config{NodeID: m.id, Store: store, Heartbeat: c.Raft.Heartbeat, Term: m.term.Load}
	if m.Port != nil { // a nil *cluster.Listener would not be a nil reads.Port
		guard.Port = m.Port
	}
	m.reads = reads.New(ctx, guard)
	m.opened.Store(true)
	if m.Port != nil {
		m.Port.Recheck() // whoever came before the store could be asked
	}
	return m, nil
}

// Close ends Raft and the cluster port. What was acknowledged is on disk.
func (m *Member) Close() error {
	err := m.Store.Close()
	if m.Port != nil {
		err = errors.Join(err, m.Port.Close())
	}
	return err
}

// Bootstrap makes this node the first of a new cluster.
func (m *Member) Bootstrap() error { return m.Store.Bootstrap(m.address) }

// Term is that of this node's leadership; 0 while it does not lead.
func (m *Member) Term() uint64 { return m.term.Load() }

// SetTerm takes over what Store.Leadership said, and says whether it is news.
func (m *Member) SetTerm(term uint64) (changed bool) { return m.term.Swap(term) != term }

// StateReplaced says whether a restore has replaced the state since the last call.
func (m *Member) StateReplaced() bool {
	at := m.Store.Replaced()
	return m.replaced.Swap(at) != at
}

// Leads returns nil if this node leads, as of the call: what it answers from its state
// is what was last acknowledged anywhere. Otherwise the error is storage.ErrNotLeader
// or storage.ErrClosed.
func (m *Member) Leads(ctx context.Context) error {
	if m == nil {
		return storage.ErrNotLeader
	}
	return m.reads.Leads(ctx)
}

// CatchUp returns nil when this standby's state holds everything that was acknowledged
// anywhere before the call. After an error nothing is known; the leader may be asked
// instead.
func (m *Member) CatchUp(ctx context.Context) error {
	if m == nil {
		return reads.ErrBehind
	}
	return m.reads.CatchUp(ctx)
}

// CaughtUp waits, a few seconds at most, until this node holds what the leader held
// at the call.
func (m *Member) CaughtUp() bool { return m.reads.CaughtUp() }

// answerReadIndex says up to where a reader's state must go to hold everything
// acknowledged until now, or read anywhere; only the leader can.
func (m *Member) answerReadIndex(ctx context.Context) (uint64, error) {
	if !m.opened.Load() { // the port is a moment older than the store
		return 0, storage.ErrNotLeader
	}
	return m.reads.Current(ctx)
}
