package member

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
)

// Stored outside the barrier, because a sealed node needs them.
const (
	NamePath   = "core/name"   // Name
	LeaderPath = "core/leader" // leaderRecord
)

// Name is the stored name of the cluster.
type Name struct {
	Name string `json:"name"`
	ID   string `json:"id"`
}

// Name returns the cluster's name, or an error if this node has not received it yet.
func (m *Member) Name(ctx context.Context) (Name, error) {
	name, version, err := readCached(ctx, m, m.records.Load().names, NamePath)
	if err != nil {
		return Name{}, fmt.Errorf("node: %s: %w", NamePath, err)
	}
	if version == 0 {
		return Name{}, fmt.Errorf("node: %s: %w", NamePath, errors.New("it is not stored"))
	}
	return name, nil
}

// leaderRecord is what the active node publishes about itself.
type leaderRecord struct {
	NodeID      string    `json:"node_id"`
	APIAddr     string    `json:"api_addr"`
	ClusterAddr string    `json:"cluster_addr"`
	Since       time.Time `json:"since"`

	TracksReads  bool `json:"tracks_reads"`  // always true; ca12fa1bb reads it
	MarksChanges bool `json:"marks_changes"` // see package changes
}

// Leader describes the node that leads.
type Leader struct {
	leaderRecord
	Self bool
}

// RecordLeadership publishes that this node leads, and its addresses.
func (m *Member) RecordLeadership(ctx context.Context, apiAddr, clusterAddr string) error {
	rec := leaderRecord{
		NodeID:       m.id,
		APIAddr:      apiAddr,
		ClusterAddr:  clusterAddr,
		Since:        time.Now().UTC(),
		TracksReads:  true,
		MarksChanges: true,
	}

	tx := storage.Begin(m.Store)
	if err := storage.PutJSON(tx, LeaderPath, rec); err != nil {
		return err
	}
	if err := tx.Commit(ctx); err != nil {
		return fmt.Errorf("node: record leadership: %w", err)
	}
	return nil
}

// WasLedByOlderRelease reports whether the last leader in this node's data ran a release that the cluster port refuses.
func (m *Member) WasLedByOlderRelease(ctx context.Context) bool {
	rec, version, err := readCached(ctx, m, m.records.Load().leaders, LeaderPath)
	return err == nil && version != 0 && !rec.MarksChanges
}

// Leader returns the leader, if one is known. APIAddr and Since are empty until its record reaches this node.
func (m *Member) Leader() (Leader, bool) {
	if m == nil {
		return Leader{}, false
	}
	id, addr, ok := m.Store.Leader()
	if !ok {
		return Leader{}, false
	}

	info := Leader{leaderRecord{NodeID: id, ClusterAddr: addr}, id == m.id}
	if rec, _, err := readCached(context.Background(), m, m.records.Load().leaders, LeaderPath); err == nil && rec.NodeID == id {
		info.APIAddr = rec.APIAddr
		info.Since = rec.Since
	}
	return info, true
}

// TimeWithoutLeader returns how long this node has had no leader, or 0 if it has one.
func (m *Member) TimeWithoutLeader() time.Duration {
	if m == nil {
		return 0
	}
	if _, _, ok := m.Store.Leader(); ok {
		return 0
	}

	lastContact := m.Store.Stats().LastContact // on a former leader, when it stepped down
	if lastContact.IsZero() {
		lastContact = m.openedAt
	}
	return time.Since(lastContact)
}

// cachedClusterID caches the cluster ID, which only a restore can change.
type cachedClusterID struct {
	id       string
	replaced uint64 // raftstore.Store.Replaced when it was read
}

// Position returns the cluster ID, or "" if it is unknown, and this node's applied index.
func (m *Member) Position() (clusterID string, index uint64) {
	if m == nil {
		return "", 0
	}

	replaced := m.Store.Replaced()
	cached := m.clusterID.Load()
	if cached == nil || cached.replaced != replaced {
		name, err := m.Name(context.Background())
		if err != nil || name.ID == "" {
			return "", 0
		}
		cached = &cachedClusterID{name.ID, replaced}
		m.clusterID.Store(cached)
	}
	return cached.id, m.Store.Applied()
}
