package member

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
)

// Stored outside the barrier, being what a sealed node must know.
const (
	NamePath   = "core/name"   // Name
	LeaderPath = "core/leader" // leaderRecord
)

// Name is the stored name of the cluster.
type Name struct {
	Name string `json:"name"`
	ID   string `json:"id"`
}

// Name reads the cluster's. It is an error if this node does not have it yet.
func (m *Member) Name(ctx context.Context) (Name, error) {
	name, version, err := record(ctx, m, m.known.names, NamePath)
	if err == nil && version == 0 {
		err = errors.New("it is not stored")
	}
	if err != nil {
		return Name{}, fmt.Errorf("node: %s: %w", NamePath, err)
	}
	return name, nil
}

// leaderRecord is what the active node says of itself to all others.
type leaderRecord struct {
	NodeID      string    `json:"node_id"`
	APIAddr     string    `json:"api_addr"`
	ClusterAddr string    `json:"cluster_addr"`
	Since       time.Time `json:"since"`
	TracksReads bool      `json:"tracks_reads"` // earlier releases omit it
}

// Leader is where the active node is.
type Leader struct {
	leaderRecord
	Self bool
}

// RecordLeadership tells all others that this node leads, and where clients and nodes
// reach it.
func (m *Member) RecordLeadership(ctx context.Context, apiAddr, clusterAddr string) error {
	rec := leaderRecord{NodeID: m.id, APIAddr: apiAddr, ClusterAddr: clusterAddr, Since: time.Now().UTC(), TracksReads: true}
	tx := storage.Begin(m.Store)
	if err := storage.PutJSON(tx, LeaderPath, rec); err != nil {
		return err
	}
	if err := tx.Commit(ctx); err != nil {
		return fmt.Errorf("node: record leadership: %w", err)
	}
	return nil
}

// LeaderTrackedReads reports whether the last node that recorded its leadership tracked the reads of KV secrets.
func LeaderTrackedReads(ctx context.Context, m *Member) (bool, error) {
	rec, _, err := record(ctx, m, m.known.leaders, LeaderPath)
	return rec.TracksReads, err
}

// Leader returns the node that leads, if one is known. APIAddr and Since are
// empty as long as this node has not heard the leader's own word.
func (m *Member) Leader() (Leader, bool) {
	if m == nil {
		return Leader{}, false
	}
	id, addr, ok := m.Store.Leader()
	if !ok {
		return Leader{}, false
	}
	info := Leader{leaderRecord{NodeID: id, ClusterAddr: addr}, id == m.id}
	if rec, _, err := record(context.Background(), m, m.known.leaders, LeaderPath); err == nil && rec.NodeID == id {
		info.APIAddr, info.Since = rec.APIAddr, rec.Since
	}
	return info, true
}

// Leaderless is for how long this node has heard of no leader; 0 while it knows one.
func (m *Member) Leaderless() time.Duration {
	if m == nil {
		return 0
	}
	if _, _, ok := m.Store.Leader(); ok {
		return 0
	}
	heard := m.Store.Stats().LastContact // when it lost the lead, of a node that led
	if heard.IsZero() {
		heard = m.since
	}
	return time.Since(heard)
}

// knownID is the cluster's id, which only a restore can change.
type knownID struct {
	id       string
	replaced uint64 // raftstore.Store.Replaced when it was read
}

// Position is the cluster's id and how far this node's state goes; "" if unknown.
func (m *Member) Position() (clusterID string, index uint64) {
	if m == nil {
		return "", 0
	}
	replaced := m.Store.Replaced()
	known := m.clusterID.Load()
	if known == nil || known.replaced != replaced {
		name, err := m.Name(context.Background())
		if err != nil || name.ID == "" {
			return "", 0
		}
		known = &knownID{name.ID, replaced}
		m.clusterID.Store(known)
	}
	return known.id, m.Store.Applied()
}
