// Package loadedsnapshot holds a snapshot beside the live data, so that single paths can be read and recovered (ADR 34). It stays
// encrypted in unlinked files on the active node, lasts at most one Session, and never enters Raft. Callers must authorize.
package loadedsnapshot

import (
	"context"
	"errors"
	"io"
	"sync"
	"time"
	"uuid"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// lifetime is how long a snapshot stays loaded, as in Vault.
const lifetime = 72 * time.Hour

// The values of Status.Status.
const (
	Loading = "loading"
	Ready   = "ready"
	Failed  = "error"
)

// errNotLoaded is not a NotFound: clients would report that the snapshot lacks the path.
var errNotLoaded = engine.Invalidf("no snapshot with this ID is loaded; the live data was not touched. " +
	"A snapshot is unloaded after 72 hours, or earlier on a seal, restore, restart or change of the active node. " +
	`Load the snapshot again with "vault operator raft snapshot load"`)

// Config holds a Slot's dependencies.
type Config struct {
	Dir     string                                       // for the unpacked snapshot; "": the system's temporary directory
	Decrypt func(key string, box []byte) ([]byte, error) // with the live keyring
}

// Status describes a loaded snapshot in API responses.
type Status struct {
	ID        string `json:"snapshot_id"`
	Status    string `json:"status" enum:"loading,ready,error"`
	ClusterID string `json:"cluster_id"`
	CreatedAt string `json:"created_at" help:"When the snapshot was loaded."`
	ExpiresAt string `json:"expires_at" help:"When the snapshot will be unloaded."`
	TakenAt   string `json:"taken_at,omitempty" help:"When the snapshot was taken."`
	Schedule  string `json:"auto_config_name,omitempty" help:"Name of the snapshot schedule that this snapshot was loaded from."`
	URL       string `json:"url,omitempty"`
	Error     string `json:"error,omitempty"`
}

// Snapshot is the decrypted, read-only contents of a loaded snapshot.
type Snapshot struct {
	storage.Store
	Namespaces *namespace.Forest
	// DeletedMounts is a cache for callers: the UUIDs of the snapshot's mounts that they found to have no live data.
	DeletedMounts sync.Map
}

// Slot holds at most one snapshot. Safe for concurrent use.
type Slot struct {
	config Config
	logger hclog.Logger

	mu      sync.Mutex
	current *entry
	closed  bool
}

// entry is one snapshot. Slot.mu guards status and store.
type entry struct {
	status Status
	store  *Snapshot // once it is ready
	table  *table
	ctx    context.Context //nolint:containedctx // canceled by the unload
	cancel context.CancelFunc
	expiry *time.Timer
}

func NewSlot(c Config, logger hclog.Logger) *Slot { return &Slot{config: c, logger: logger} }

// Load reads a whole snapshot from r. After an error nothing is loaded.
func (s *Slot) Load(r io.Reader) (Status, error) {
	e, err := s.reserve("", "")
	if err != nil {
		return Status{}, err
	}

	err = s.unpackEntry(e, r)
	return s.statusOrUnload(e, err)
}

// Fetch loads the snapshot that open returns, in the background. If that takes longer than wait, the status is Loading.
func (s *Slot) Fetch(
	ctx context.Context, schedule, url string, wait time.Duration, open func(context.Context) (io.ReadCloser, error),
) (Status, error) {
	e, err := s.reserve(schedule, url)
	if err != nil {
		return Status{}, err
	}

	done := make(chan error, 1)
	go func() { // an unload stops it
		r, err := open(e.ctx)
		if err != nil {
			done <- s.recordFailure(e, err)
			return
		}

		err = s.unpackEntry(e, r)
		_ = r.Close() // it was only read
		done <- s.recordFailure(e, err)
	}()

	select {
	case err = <-done:
	case <-time.After(wait):
	case <-ctx.Done():
	}
	return s.statusOrUnload(e, err)
}

// reserve puts a new entry into the slot. It replaces only one that has failed.
func (s *Slot) reserve(schedule, url string) (*entry, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	switch {
	case s.closed:
		return nil, storage.ErrNotLeader
	case s.current != nil && s.current.status.Status != Failed:
		return nil, engine.Invalidf(`only one snapshot can be loaded at a time: run "vault operator raft snapshot unload %s" first`,
			s.current.status.ID)
	}

	s.drop()
	t, err := newTable(s.config.Dir)
	if err != nil {
		return nil, err
	}

	id := uuid.NewV4().String()
	now := time.Now().UTC()
	e := &entry{table: t, status: Status{
		ID:        id,
		Status:    Loading,
		Schedule:  schedule,
		URL:       url,
		CreatedAt: now.Format(time.RFC3339),
		ExpiresAt: now.Add(lifetime).Format(time.RFC3339),
	}}
	e.ctx, e.cancel = context.WithCancel(context.Background())
	e.expiry = time.AfterFunc(lifetime, func() { s.Unload(id) })
	s.current = e
	return e, nil
}

// unpackEntry unpacks r into e, and marks e ready.
func (s *Slot) unpackEntry(e *entry, r io.Reader) error {
	opened, meta, err := s.config.unpack(e.ctx, r, e.table)

	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current != e { // checked before err, which the unload may have caused
		return engine.Invalidf("the snapshot did not finish loading, because it was unloaded or the active node changed: " +
			"load the snapshot again")
	}
	if err != nil {
		return err
	}

	e.store = &Snapshot{Store: opened, Namespaces: namespace.NewForest()}
	e.status.Status = Ready
	e.status.ClusterID = meta.ClusterID
	e.status.TakenAt = meta.Created.UTC().Format(time.RFC3339)
	s.logger.Info("a snapshot was loaded", "snapshot_id", e.status.ID, "taken_at", e.status.TakenAt)
	return nil
}

// recordFailure records err, if there is one, in the status of e, and returns it in a form for clients.
func (s *Slot) recordFailure(e *entry, err error) error {
	if err == nil {
		return nil
	}
	if _, ok := errors.AsType[*engine.Error](err); !ok {
		err = engine.Invalidf("the snapshot could not be loaded: %v", err)
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	e.status.Status, e.status.Error = Failed, err.Error()
	e.table.close()
	return err
}

// statusOrUnload returns the outcome of loading e. On error it unloads e, because the client already has the error.
func (s *Slot) statusOrUnload(e *entry, err error) (Status, error) {
	if err != nil {
		err = s.recordFailure(e, err)
		s.Unload(e.status.ID)
		return Status{}, err
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	return e.status, nil
}

// Status describes the snapshot in the slot, if there is one.
func (s *Slot) Status() (Status, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current == nil {
		return Status{}, false
	}
	return s.current.status, true
}

// Open returns the snapshot with that ID.
func (s *Slot) Open(id string) (*Snapshot, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	switch e := s.current; {
	case e == nil || e.status.ID != id:
		return nil, errNotLoaded
	case e.status.Status == Loading:
		return nil, engine.Invalidf("the snapshot is still loading: wait until sys/storage/raft/snapshot-load/%s reports ready", id)
	case e.status.Status == Failed:
		return nil, engine.Invalidf("the snapshot failed to load: read sys/storage/raft/snapshot-load/%s for the reason", id)
	}
	return s.current.store, nil
}

// Unload removes the snapshot with that ID, if it is loaded or loading. Reads in flight fail.
func (s *Slot) Unload(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current != nil && s.current.status.ID == id {
		s.drop()
	}
}

// Close unloads the snapshot, and refuses further ones.
func (s *Slot) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	s.drop()
}

// drop empties the slot. The caller holds s.mu.
func (s *Slot) drop() {
	e := s.current
	if e == nil {
		return
	}
	if e.status.Status == Ready {
		s.logger.Info("a snapshot was unloaded", "snapshot_id", e.status.ID)
	}

	s.current = nil
	e.expiry.Stop()
	e.cancel()
	e.table.close()
}
