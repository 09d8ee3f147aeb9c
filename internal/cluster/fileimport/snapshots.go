// Package fileimport loads an uploaded file into a running cluster: our snapshot, our export, or Vault's snapshot.
// It also writes the first two.
package fileimport

import (
	"bytes"
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/barrier"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

// Snapshots saves and restores the state of the whole cluster.
type Snapshots struct {
	node    Node
	lock    member.Lock
	files   member.Files
	version string // of this server
	types   map[string]mount.Type
	ctx     context.Context // done when the node stops
	logger  hclog.Logger
}

// Node is what Snapshots needs of the node.
type Node interface {
	Member() *member.Member
	Active() (*member.Member, error)
	// ReplaceState calls replace while no Session serves, and then loads the new state.
	ReplaceState(ctx context.Context, m *member.Member, replace func() error) error
}

type Config struct {
	Lock    member.Lock
	Files   member.Files
	Version string // of this server
	Types   map[string]mount.Type
	Logger  hclog.Logger
}

// New returns the Snapshots of node. ctx is done when the node stops.
func New(ctx context.Context, node Node, c Config) *Snapshots {
	return &Snapshots{node: node, lock: c.Lock, files: c.Files, version: c.Version, types: c.Types, ctx: ctx, logger: c.Logger}
}

// activeMember returns the member if this node is active as of the call.
func (s *Snapshots) activeMember(ctx context.Context) (*member.Member, error) {
	m, err := s.node.Active()
	if err != nil {
		return nil, err
	}
	return m, m.VerifyLeader(ctx)
}

// Snapshot writes a snapshot with every write acknowledged before the call. It returns storage.ErrNotLeader unless
// this node is active. After any other error, the output must be discarded.
func (s *Snapshots) Snapshot(ctx context.Context, w io.Writer) error {
	m, err := s.activeMember(ctx)
	if err != nil {
		return err
	}
	state, err := m.Store.Backup(ctx)
	if err != nil {
		return err
	}
	stream := &closableStream{from: state}
	defer stream.Close()
	// A slow client must not delay shutdown.
	defer context.AfterFunc(s.ctx, func() { stream.Close() })()
	meta := snapshot.Meta{Index: state.Index, Term: state.Term, Size: state.Size, Created: time.Now().UTC(), ServerVersion: s.version}
	name, err := m.Name(ctx)
	if err != nil {
		return err
	}
	meta.ClusterID, meta.ClusterName = name.ID, name.Name
	return snapshot.Write(w, meta, whileAlive{ctx, stream}, func(sums []byte) ([]byte, error) { return m.Barrier.EncryptFirst(snapshot.SealPath, sums) })
}

// closableStream is a stream that another goroutine may close between reads.
type closableStream struct {
	mu     sync.Mutex
	from   io.ReadCloser
	closed bool
}

func (h *closableStream) Read(p []byte) (int, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return 0, storage.ErrClosed
	}
	return h.from.Read(p)
}

func (h *closableStream) Close() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return nil
	}
	h.closed = true
	return h.from.Close()
}

// whileAlive is a reader that fails once ctx is done.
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

// errForeignSnapshot starts with the words that restore scripts look for.
var errForeignSnapshot = engine.Invalidf("could not verify hash file: this cluster's keys did not sign the snapshot")

// checkSignature returns nil if this cluster's keys signed c.
func checkSignature(m *member.Member, c *snapshot.Checked) error {
	sums, err := m.Barrier.Decrypt(snapshot.SealPath, c.Sealed)
	switch {
	case errors.Is(err, barrier.ErrCorrupt):
		return errForeignSnapshot
	case err != nil:
		return err
	case !bytes.Equal(sums, c.Sums):
		return engine.Invalidf("the snapshot was altered after it was taken; nothing was changed in the cluster")
	}
	return nil
}

// CheckSnapshot checks a whole snapshot's integrity, and that this cluster signed it.
func (s *Snapshots) CheckSnapshot(ctx context.Context, r io.Reader) error {
	c, err := snapshot.Check(whileAlive{ctx, r}, nil)
	if err != nil {
		return err
	}
	return checkSignature(s.node.Member(), c)
}
