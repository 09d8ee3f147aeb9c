package restore

import (
	"context"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/printable"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage/barrier"
	"github.com/strongroom/strongroom/internal/storage/secret"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

// RecordFile exists from before a restore writes Raft data until the first unseal. Without the node's identity beside
// it, it marks the Raft data as that of an interrupted restore.
const RecordFile = "restore.json"

// startOver is how to undo a restore. It applies only before the first unseal, when the data has nothing that the snapshot lacks.
const startOver = "check that you still have the snapshot. Then stop this server, move its data aside and start it again " +
	"(in Kubernetes, delete the pod and its PersistentVolumeClaim)"

// Where a snapshot came from.
const (
	fromUpload = "upload"
	fromBucket = "bucket"
)

// Snapshot identifies a restored snapshot. The sealed checksums cover its metadata, so forged metadata fails the unseal.
type Snapshot struct {
	ID          string    `json:"id"`
	Created     time.Time `json:"created"`
	ClusterID   string    `json:"cluster_id"`
	ClusterName string    `json:"cluster_name"`
	Source      string    `json:"source"`
}

// String describes the snapshot to the person who unseals.
func (s Snapshot) String() string {
	return fmt.Sprintf("the snapshot of cluster %q taken at %s", s.ClusterName, s.Created.UTC().Format(time.RFC3339))
}

// record is the content of RecordFile.
type record struct {
	Snapshot
	Sums       []byte `json:"sums"`
	SealedSums []byte `json:"sealed_sums"`
}

func newRecord(c *snapshot.Checked, source string) *record {
	m := c.Meta
	return &record{
		ID:          sanitizeText(m.ID),
		Created:     m.Created.UTC(),
		ClusterID:   sanitizeText(m.ClusterID),
		ClusterName: sanitizeText(m.ClusterName),
		Source:      source,
		Sums:        c.Sums,
		SealedSums:  c.Sealed,
	}
}

// sanitizeText makes a string from an unverified snapshot safe for logs and terminals.
func sanitizeText(text string) string { return fmt.Sprintf("%.64s", printable.Replace(text, '?')) }

var errAltered = errors.New("the snapshot was altered after it was taken")

// verify checks the sealed checksums. It uses a separate barrier, so that nothing is served meanwhile.
func (r *record) verify(ctx context.Context, m *member.Member, rootKey secret.Bytes) error {
	b := barrier.New(m.Store)
	defer b.Seal()
	if err := b.Unseal(ctx, rootKey); err != nil {
		return err
	}

	sums, err := b.Decrypt(snapshot.SealPath, r.SealedSums)
	if errors.Is(err, barrier.ErrCorrupt) || errors.Is(err, barrier.ErrSealed) {
		return errAltered
	}
	if err != nil {
		return err
	}

	if subtle.ConstantTimeCompare(sums, r.Sums) != 1 {
		return errAltered
	}
	return nil
}

// Pending is a restore whose data was never unsealed. It is safe for concurrent use.
type Pending struct {
	files  member.Files
	logger hclog.Logger
	record atomic.Pointer[record] // nil: none

	checkSettings func(context.Context) Change // may be nil
}

// NewPending returns the Pending of the node with these files. Restorer.Resume loads it.
func NewPending(files member.Files, checkSettings func(context.Context) Change, logger hclog.Logger) *Pending {
	return &Pending{files: files, checkSettings: checkSettings, logger: logger}
}

// resume loads the record of a complete restore, or removes an interrupted one.
func (p *Pending) resume() error {
	if p.files.Dir == "" || !exists(p.files.Path(RecordFile)) {
		return nil
	}

	unlock, err := p.lock()
	if err != nil {
		return err
	}
	defer unlock()

	if !exists(p.files.IdentityPath()) {
		p.logger.Warn("a restore was interrupted; removing its data, which leaves this server uninitialized")
		return p.abort()
	}

	text, err := os.ReadFile(p.files.Path(RecordFile))
	if err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	r := new(record)
	if err := json.Unmarshal(text, r); err != nil {
		return fmt.Errorf("restore: %s is damaged, so the restored snapshot cannot be verified. "+
			"Keep this node's data, and restore the snapshot again with an empty storage directory", p.files.Path(RecordFile))
	}

	p.record.Store(r)
	p.log("this server has a restored snapshot that has not been unsealed yet", r)
	return nil
}

func (p *Pending) log(message string, r *record) {
	p.logger.Warn(message, "id", r.ID, "created", r.Created.Format(time.RFC3339), "age", time.Since(r.Created).Round(time.Second),
		"cluster_name", r.ClusterName, "cluster_id", r.ClusterID, "source", r.Source)
}

// lock keeps a second server on the same directory from removing a restore that is still running.
func (p *Pending) lock() (unlock func(), err error) {
	file, err := os.Open(p.files.Path(RecordFile))
	if err != nil {
		return nil, fmt.Errorf("restore: %w", err)
	}

	if err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); errors.Is(err, syscall.EWOULDBLOCK) {
		file.Close()
		return nil, fmt.Errorf("restore: another server is restoring a snapshot in %s: stop that server, or use another storage path",
			p.files.Path())
	}
	return func() { file.Close() }, nil
}

// begin stores r durably. The node must have no Raft data.
func (p *Pending) begin(r *record) (unlock func(), err error) {
	p.record.Store(r)
	if p.files.Dir == "" {
		return func() {}, nil
	}

	text, err := json.Marshal(r)
	if err != nil {
		return nil, fmt.Errorf("restore: %w", err)
	}
	if err := atomicfile.Write(p.files.Path(RecordFile), append(text, '\n'), 0o600); err != nil {
		return nil, fmt.Errorf("restore: %w", err)
	}
	return p.lock()
}

// abort removes the Raft data of a restore that did not complete, and then its record.
func (p *Pending) abort() error {
	if p.files.Dir != "" {
		if exists(p.files.IdentityPath()) {
			return fmt.Errorf("restore: cannot remove %s", p.files.IdentityPath())
		}
		if err := errors.Join(os.RemoveAll(p.files.RaftDir()), atomicfile.SyncDir(p.files.Path())); err != nil {
			return fmt.Errorf("restore: cannot remove the data of an incomplete restore: %w", err)
		}
	}
	return p.clear()
}

// clear removes the record durably.
func (p *Pending) clear() error {
	if p.files.Dir != "" {
		if err := os.Remove(p.files.Path(RecordFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("restore: %w", err)
		}
		if err := atomicfile.SyncDir(p.files.Path()); err != nil {
			return fmt.Errorf("restore: %w", err)
		}
	}

	p.record.Store(nil)
	return nil
}

// NeedsKeys reports whether an auto seal must wait for the recovery keys. Otherwise anyone with a stolen snapshot
// and an old token could have this server's seal decrypt it.
func (p *Pending) NeedsKeys() bool {
	r := p.record.Load()
	return r != nil && r.Source != fromBucket
}

// Verify checks the restored snapshot with the root key, before the barrier is unsealed. It does nothing if no restore is pending.
func (p *Pending) Verify(ctx context.Context, m *member.Member, rootKey secret.Bytes) error {
	r := p.record.Load()
	if r == nil {
		return nil
	}
	if err := p.checkTrial(ctx); err != nil {
		return err
	}

	switch err := r.verify(ctx, m, rootKey); {
	case errors.Is(err, errAltered):
		p.log("the restored snapshot was altered after it was taken; this server stays sealed", r)
		return engine.Invalidf("the keys are correct, but %v, so this server stays sealed. To restore another snapshot, %s", err, startOver)
	case err != nil:
		return err
	}

	if err := p.clear(); err != nil {
		return err
	}
	p.log("verified the restored snapshot", r)
	return nil
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist) // a path that cannot be inspected may hold data
}
