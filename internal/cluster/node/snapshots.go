package node

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/membership"
	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/barrier"
	"github.com/strongroom/strongroom/internal/storage/schedule"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

// keep says which stored keys a restore leaves as they are: those that say who
// is in the running cluster, not what it holds.
func keep(key string) bool {
	switch key {
	case member.TrustPath, member.LeaderPath, membership.AutopilotPath, schedule.InstallationKey:
		return true
	}
	return strings.HasPrefix(key, member.RecordPrefix) || strings.HasPrefix(key, member.RemovedPrefix)
}

// restoreLimit bounds the replacement of the state, once all has been received.
const restoreLimit = 10 * time.Minute

// Snapshots saves and restores the state of the whole cluster.
type Snapshots struct {
	node    restorer
	seals   *unseal.Unsealer
	lock    member.Lock
	files   member.Files
	version string                // of this server
	types   map[string]mount.Type // of mounts
	ctx     context.Context       // ends with the node
	logger  hclog.Logger
}

// restorer is what Snapshots needs of the node.
type restorer interface {
	Member() *member.Member
	Active() (*member.Member, error)
	// restore calls replace while no Session serves, and follows the new state.
	restore(ctx context.Context, m *member.Member, replace func() error) error
}

// leading returns the member if this node is active as of the call.
func (s *Snapshots) leading(ctx context.Context) (*member.Member, error) {
	m, err := s.node.Active()
	if err != nil {
		return nil, err
	}
	return m, m.Leads(ctx)
}

// Snapshot writes a snapshot of the cluster to w: everything that was
// acknowledged before the call. Only on the active node: else
// storage.ErrNotLeader. After another error what was written is no snapshot.
func (s *Snapshots) Snapshot(ctx context.Context, w io.Writer) error {
	m, err := s.leading(ctx)
	if err != nil {
		return err
	}
	state, err := m.Store.Backup(ctx)
	if err != nil {
		return err
	}
	stream := &held{from: state}
	defer stream.Close()
	// A client that takes its time does not hold the node up when it stops.
	defer context.AfterFunc(s.ctx, func() { stream.Close() })()
	meta := snapshot.Meta{Index: state.Index, Term: state.Term, Size: state.Size, Created: time.Now().UTC(), ServerVersion: s.version}
	name, err := m.Name(ctx)
	if err != nil {
		return err
	}
	meta.ClusterID, meta.ClusterName = name.ID, name.Name
	return snapshot.Write(w, meta, whileAlive{ctx, stream}, func(sums []byte) ([]byte, error) { return m.Barrier.EncryptFirst(snapshot.SealPath, sums) })
}

// held is a stream that may be closed from elsewhere between two reads.
type held struct {
	mu     sync.Mutex
	from   io.ReadCloser
	closed bool
}

func (h *held) Read(p []byte) (int, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return 0, storage.ErrClosed
	}
	return h.from.Read(p)
}

func (h *held) Close() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return nil
	}
	h.closed = true
	return h.from.Close()
}

// whileAlive is a reader that ends with ctx.
type whileAlive struct {
	ctx  context.Context
	from io.Reader
}

func (w whileAlive) Read(p []byte) (int, error) {
	if err := w.ctx.Err(); err != nil {
		return 0, err
	}
	return w.from.Read(p)
}

// Restored is the outcome of a restore.
type Restored struct {
	// Sealed means that the running cluster's keys do not open what was restored. All its nodes are sealed then, and need the snapshot's keys.
	Sealed bool
	// SealWarning is set if the snapshot has other seals than the cluster had.
	SealWarning string
}

// Restore replaces the state of the whole cluster by the snapshot in r. The snapshot is
// received and checked whole before anything changes. Without force it must be one that
// this cluster's keys made. Nothing is rotated.
//
// Only the active node restores. Elsewhere the error is storage.ErrNotLeader, and
// nothing was read.
func (s *Snapshots) Restore(ctx context.Context, r io.Reader, force bool) (res Restored, err error) {
	m, err := s.leading(ctx)
	if err != nil {
		return res, err
	}
	file, err := s.spool(ctx, r)
	if err != nil {
		return res, err
	}
	defer file.Close()
	sealConfig, err := checkSpooled(m, file, force)
	if err != nil {
		return res, lost(err)
	}
	if res.SealWarning, err = s.seals.CheckRestore(ctx, sealConfig, force); err != nil {
		return res, err
	}
	end, err := s.lock.Acquire(ctx)
	if err != nil {
		return res, err
	}
	defer end()
	// From here on it is finished, whether the client waits or not.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), restoreLimit)
	defer cancel()
	if res.Sealed, err = s.replace(ctx, m, file); err == nil && res.SealWarning != "" {
		s.logger.Warn(res.SealWarning)
	}
	return res, lost(err)
}

// lost is err, for a client whose snapshot has been read: nobody else can be
// asked with it.
func lost(err error) error {
	if errors.Is(err, storage.ErrNotLeader) || errors.Is(err, barrier.ErrSealed) {
		return engine.Errorf(engine.Unavailable, "this node was sealed, or is no longer the active node: nothing was changed; send the snapshot again")
	}
	return err
}

// replace is Restore's last step, with a file that is known to be good.
func (s *Snapshots) replace(ctx context.Context, m *member.Member, file *os.File) (sealed bool, err error) {
	var meta snapshot.Meta
	open := func() (state io.Reader, err error) {
		if _, err = file.Seek(0, io.SeekStart); err == nil {
			meta, state, err = snapshot.State(file)
		}
		return state, err
	}
	if _, err := open(); err != nil {
		return false, fmt.Errorf("node: restore: %w", err)
	}
	err = s.node.restore(ctx, m, func() error {
		s.logger.Warn("restoring a snapshot", "id", meta.ID, "created", meta.Created, "cluster_id", meta.ClusterID)
		if err := schedule.RecordRollback(ctx, m.Store, meta); err != nil {
			return err
		}
		return m.Store.Restore(ctx, open, keep)
	})
	if err != nil {
		return false, fmt.Errorf("node: restore: %w", err)
	}
	sealed = m.Barrier.Sealed()
	s.logger.Warn("a snapshot was restored", "id", meta.ID, "sealed", sealed)
	return sealed, nil
}

// spool receives r into a file without a name: it is gone with the process.
func (s *Snapshots) spool(ctx context.Context, r io.Reader) (*os.File, error) {
	file, err := os.CreateTemp(s.files.Path(), ".restore-*") // mode 0600; "" is the system's folder
	if err != nil {
		return nil, fmt.Errorf("node: receive a snapshot: %w", err)
	}
	if err = os.Remove(file.Name()); err == nil {
		_, err = io.Copy(file, whileAlive{ctx, r})
	}
	if err != nil {
		file.Close()
		return nil, &engine.Error{Kind: engine.Unavailable, Text: "the snapshot was not received completely; nothing was changed. Check that the server's data directory has room for the snapshot, and send it again", Err: err}
	}
	return file, nil
}

// checkSpooled checks the snapshot in file, and returns its seal.
func checkSpooled(m *member.Member, file *os.File, force bool) (sealConfig seal.Config, err error) {
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return sealConfig, fmt.Errorf("node: receive a snapshot: %w", err)
	}
	c, err := snapshot.Scan(file, func(key string, value []byte) error {
		if key == member.SealPath && json.Unmarshal(value, &sealConfig) != nil {
			return engine.Invalidf("the snapshot has no valid seal configuration; nothing was changed")
		}
		return nil
	})
	if errors.Is(err, snapshot.ErrDamaged) {
		if _, seek := file.Seek(0, io.SeekStart); seek == nil && snapshot.CheckOther(file) == nil {
			return sealConfig, engine.Invalidf("this is a snapshot of Vault or OpenBao, so it cannot be restored here; nothing was changed. Import it into a new cluster with \"vault operator import\"")
		}
		return sealConfig, engine.Invalidf("%v; nothing was changed", err)
	}
	if err != nil || force {
		return sealConfig, err
	}
	return sealConfig, checkSeal(m, c)
}

// checkSeal says whether this cluster's keys made c.
func checkSeal(m *member.Member, c *snapshot.Checked) error {
	sums, err := m.Barrier.Decrypt(snapshot.SealPath, c.Sealed)
	switch {
	case errors.Is(err, barrier.ErrCorrupt):
		// Restore scripts look for the words before the colon.
		return engine.Invalidf("could not verify hash file: this cluster's keys did not sign the snapshot, so nothing was changed. " +
			"To restore it anyway, add -force; you then need the seal and key shares of the cluster that took the snapshot")
	case err != nil:
		return err
	case !bytes.Equal(sums, c.Sums):
		return engine.Invalidf("the snapshot was altered after it was taken; nothing was changed in the cluster")
	}
	return nil
}

// CheckSnapshot reads a snapshot to its end and checks all of it, and that this cluster
// made it.
func (s *Snapshots) CheckSnapshot(ctx context.Context, r io.Reader) error {
	c, err := snapshot.Check(whileAlive{ctx, r}, nil)
	if err != nil {
		return err
	}
	return checkSeal(s.node.Member(), c)
}
