package raftstore

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	manifestName = "manifest"
	lockName     = "lock"
	logName      = "raft"
	statePrefix  = "state-"
)

// errCorrupt: what was read is not what was written. Every node may say so at once, so it must not advise giving up the data.
var errCorrupt = errors.New("raftstore: corrupt data. Keep this node's data. " +
	"If the cluster has other nodes, run \"vault operator doctor\" on one, which checks whether this one can be replaced. See " +
	"docs/operations/nodes.md#a-file-is-damaged")

// manifest is the one file that says which state directory counts and where
// Raft's log begins. It is replaced as a whole, so a received state and the
// log position that belongs to it come into force together.
type manifest struct {
	Format int    `json:"format"` // 1
	State  string `json:"state"`  // the directory's name
	Seq    uint64 `json:"seq"`    // highest number given to a state directory
	// Received is the applied index of the state when it came from the leader:
	// up to there the log may be shorter than the state.
	Received uint64             `json:"received,omitempty"`
	Snapshot *raft.SnapshotMeta `json:"snapshot,omitempty"`
	// Flushed is an applied index that the state had on the disk. With a damaged index, Pebble may open an older state silently.
	Flushed uint64 `json:"flushed,omitempty"`
	// RecoveredTerm is the term after the last quorum recovery. The next one may have lost the log, which has the current term.
	RecoveredTerm uint64 `json:"recovered_term,omitempty"`
}

// home owns the folder: the lock, the manifest and the state directories.
type home struct {
	fs      vfs.FS
	dir     string
	logger  hclog.Logger
	lock    io.Closer
	current atomic.Pointer[state]  // nil once closed
	staged  atomic.Pointer[staged] // received, waiting for Restore
	closing atomic.Bool            // stops the streams in flight
	sending sending
	hasher  hasher
	verdict atomic.Pointer[Verdict]
	judging sync.Mutex // held while the verdict is written
	saving  sync.Mutex // held while a state is saved

	lastSaved   stateVersion // guarded by saving
	lastSavedAs uint64       // the index in the name of that copy
	listing     sync.Mutex   // held by listSaved
	hasAnySaved atomic.Bool

	repaired    atomic.Pointer[Repair]
	purgeFailed atomic.Bool // see repairLog

	mu       sync.Mutex // guards what follows and changes of current
	manifest manifest
	closed   bool
}

// Present reports whether dir still has the manifest, the log and the state. A running store does not notice their deletion.
func Present(dir string) bool {
	for _, pattern := range []string{manifestName, logName + "/*.wal", statePrefix + "*/*"} {
		if found, _ := fs.Glob(os.DirFS(dir), pattern); found == nil {
			return false
		}
	}
	return true
}

func openHome(fsys vfs.FS, dir string, logger hclog.Logger) (_ *home, err error) {
	if err := makeDir(fsys, dir); err != nil {
		return nil, fmt.Errorf("raftstore: create the storage directory: %w", err)
	}
	h := &home{fs: fsys, dir: dir, logger: logger}
	h.lock, err = fsys.Lock(h.path(lockName))
	if errors.Is(err, syscall.EROFS) {
		return nil, fmt.Errorf("raftstore: the volume of %s is read-only, so mount it again. "+
			"In Kubernetes, check with \"kubectl get pvc\" that the data has a claim, and only then delete the pod: "+
			"a restart of the container keeps the mount. See docs/operations/nodes.md#a-volume-is-stalled-or-read-only: %w", dir, err)
	}
	if err != nil {
		return nil, fmt.Errorf("raftstore: the storage directory %s is in use by another process: %w", dir, err)
	}
	if err := h.loadVerdict(); err != nil {
		return nil, errors.Join(err, h.lock.Close())
	}
	if _, err := h.listSaved(); err != nil {
		return nil, errors.Join(err, h.lock.Close())
	}
	if err := h.load(); err != nil {
		return nil, errors.Join(err, h.lock.Close())
	}
	return h, nil
}

// load opens the state the manifest names and removes the ones a crash left.
func (h *home) load() error {
	m, err := h.readManifest()
	fresh := errors.Is(err, fs.ErrNotExist)
	if err != nil && !fresh {
		return err
	}
	if fresh {
		if _, err := h.fs.Stat(h.path(logName)); err == nil {
			return fmt.Errorf("raftstore: %s has a log but no manifest: %w", h.dir, errCorrupt)
		}
		m = manifest{Format: 1, State: stateName(1), Seq: 1}
	}
	names, err := h.fs.List(h.dir)
	if err != nil {
		return fmt.Errorf("raftstore: list %s: %w", h.dir, err)
	}
	for _, name := range names {
		if strings.HasPrefix(name, statePrefix) && (fresh || name != m.State) {
			if err := h.fs.RemoveAll(h.path(name)); err != nil {
				return fmt.Errorf("raftstore: remove leftover state: %w", err)
			}
		}
	}

	if err := h.useReserve(); err != nil {
		return err
	}

	st, err := openState(h.fs, h.dir, m.State, !fresh, h.logger)
	if !fresh && isUnreadableState(err) {
		return fmt.Errorf("%w: %w", err, errCorrupt)
	}
	if err != nil {
		return err
	}
	if fresh {
		if err := h.writeManifest(m); err != nil {
			st.release()
			return err
		}
	}
	h.manifest = m
	h.current.Store(st)
	return nil
}

// isUnreadableState reports whether Pebble has refused a state for its content. It marks only some of those errors.
func isUnreadableState(err error) bool {
	_, isSystemError := errors.AsType[syscall.Errno](err)
	if isSystemError {
		return errors.Is(err, fs.ErrNotExist)
	}
	return err != nil
}

func (h *home) path(name string) string { return h.fs.PathJoin(h.dir, name) }

func stateName(seq uint64) string { return fmt.Sprintf("%s%06d", statePrefix, seq) }

// acquire returns the current state for reading; release it.
func (h *home) acquire() (*state, error) {
	for {
		s := h.current.Load()
		if s == nil {
			return nil, storage.ErrClosed
		}
		if s.acquire() {
			return s, nil
		}
	}
}

// stage makes a new, empty state that nothing refers to yet.
func (h *home) stage() (*state, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return nil, storage.ErrClosed
	}
	h.manifest.Seq++ // in memory: a crash forgets it together with the directory
	name := stateName(h.manifest.Seq)
	if err := h.fs.RemoveAll(h.path(name)); err != nil {
		return nil, fmt.Errorf("raftstore: remove leftover state: %w", err)
	}
	return openState(h.fs, h.dir, name, false, h.logger)
}

// discard drops a staged state.
func (h *home) discard(s *state) {
	s.drop = func() error { return h.fs.RemoveAll(h.path(s.name)) }
	s.release()
}

// switchTo makes the flushed, staged state s, at applied index applied, the
// current one, and meta the snapshot Raft starts from. A crash before the
// manifest's rename leaves the old state with the old log; after it, the new
// one: there is nothing between. After an error it is unknown which one a
// restart finds, so both directories stay and the node must stop.
// A received state must be verified and synced before this call.
//
// A suspect state is replaced only once it has been saved.
func (h *home) switchTo(s *state, applied uint64, meta *raft.SnapshotMeta) error {
	if err := h.saveIfSuspect(); err != nil {
		return err
	}

	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return storage.ErrClosed
	}
	m := h.manifest
	m.State, m.Received, m.Snapshot = s.name, applied, meta
	m.Flushed = 0
	if err := h.writeManifest(m); err != nil {
		return err
	}
	h.manifest = m

	if damage := h.stateDamage(); damage != nil {
		h.recordRepair(damage)
	}

	h.purgeFailed.Store(false)
	old := h.current.Swap(s)
	old.drop = func() error { return h.fs.RemoveAll(h.path(old.name)) }
	old.release()
	return nil
}

// record makes meta the snapshot Raft starts from, unless a later one is: the
// state must already be durable up to meta.Index, with the applied index flushed.
func (h *home) record(of *state, meta *raft.SnapshotMeta, flushed uint64) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.current.Load() != of {
		return errors.New("raftstore: the state was replaced while a snapshot of it was being taken")
	}
	if h.manifest.Snapshot != nil && h.manifest.Snapshot.Index > meta.Index {
		return nil
	}
	m := h.manifest
	m.Snapshot, m.Flushed = meta, flushed
	if err := h.writeManifest(m); err != nil {
		return err
	}
	h.manifest = m
	return nil
}

// snapshot returns the recorded meta (nil if none) and the state it belongs
// to, acquired.
func (h *home) snapshot() (*raft.SnapshotMeta, *state, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	s, err := h.acquire()
	if err != nil {
		return nil, nil, err
	}
	return h.manifest.Snapshot, s, nil
}

func (h *home) rewriteManifest() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.writeManifest(h.manifest)
}

// flush makes s durable. Pebble retries forever, so while the home closes, flush gives up on a read-only or failing disk.
func (h *home) flush(s *state) error {
	// Even with nothing to flush, Pebble appends to its index, and panics if that fails.
	if h.isReadOnly() {
		s.trouble.report(syscall.EROFS)
		return syscall.EROFS
	}

	done, err := s.db.AsyncFlush()
	if err != nil {
		return err
	}

	// A full disk may recover, so it gets time for a retry. A read-only one needs a remount, so waiting only delays the exit.
	failureCheck := time.Tick(troublePause)
	readOnlyCheck := time.Tick(100 * time.Millisecond)
	for {
		select {
		case <-done:
			return nil
		case <-failureCheck:
			if err := s.trouble.persistentFailure(); err != nil && h.closing.Load() {
				return err
			}
		case <-readOnlyCheck:
			if h.closing.Load() && h.isReadOnly() {
				return syscall.EROFS
			}
		}
	}
}

// close stops the hasher, flushes, waits for the last reader, and unlocks the directory.
func (h *home) close() error {
	h.closing.Store(true)
	h.hasher.worker.Wait()

	h.mu.Lock()
	if h.closed {
		h.mu.Unlock()
		return nil
	}
	h.closed = true
	s := h.current.Swap(nil)
	h.mu.Unlock()
	err := h.flush(s)
	s.release()
	<-s.done
	return errors.Join(err, s.err, h.lock.Close())
}

// readManifest reads the manifest: JSON, a newline, its CRC-32C in hexadecimal.
func (h *home) readManifest() (manifest, error) {
	f, err := h.fs.Open(h.path(manifestName))
	if err != nil {
		return manifest{}, fmt.Errorf("raftstore: open the manifest: %w", err)
	}
	defer f.Close()
	b, err := io.ReadAll(f)
	if err != nil {
		return manifest{}, fmt.Errorf("raftstore: read the manifest: %w", err)
	}
	text, sum, _ := strings.Cut(string(b), "\n")
	if sum != checksum(text) {
		return manifest{}, fmt.Errorf("raftstore: the manifest's checksum is wrong: %w", errCorrupt)
	}
	var m manifest
	if err := json.Unmarshal([]byte(text), &m); err != nil {
		return manifest{}, fmt.Errorf("raftstore: the manifest: %w: %w", err, errCorrupt)
	}
	if m.Format != 1 {
		return manifest{}, fmt.Errorf("raftstore: the storage directory has format %d, but this release supports only format 1; use the release that wrote it", m.Format)
	}
	if !strings.HasPrefix(m.State, statePrefix) || filepath.Base(m.State) != m.State {
		return manifest{}, fmt.Errorf("raftstore: the manifest has an invalid state directory name %q: %w", m.State, errCorrupt)
	}
	return m, nil
}

// writeManifest replaces the manifest: written, synced, renamed, folder synced.
func (h *home) writeManifest(m manifest) error {
	text, err := json.Marshal(m)
	if err != nil {
		return fmt.Errorf("raftstore: encode the manifest: %w", err)
	}
	tmp := h.path(manifestName + ".tmp")
	if err := h.writeFile(tmp, string(text)+"\n"+checksum(string(text))); err != nil {
		return fmt.Errorf("raftstore: write the manifest: %w", err)
	}
	if err := h.fs.Rename(tmp, h.path(manifestName)); err != nil {
		return fmt.Errorf("raftstore: replace the manifest: %w", err)
	}
	return h.sync()
}

// sync makes the names in the folder durable.
func (h *home) sync() error {
	if err := syncDir(h.fs, h.dir); err != nil {
		return fmt.Errorf("raftstore: sync the storage directory: %w", err)
	}
	return nil
}

func syncDir(fs vfs.FS, dir string) error {
	d, err := fs.OpenDir(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// makeDir is MkdirAll whose effect survives a crash.
func makeDir(fs vfs.FS, dir string) error {
	if _, err := fs.Stat(dir); err == nil {
		return nil
	}
	parent := fs.PathDir(dir)
	if parent != dir && parent != "" {
		if err := makeDir(fs, parent); err != nil {
			return err
		}
	}
	if err := fs.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return syncDir(fs, parent)
}

func (h *home) writeFile(path, text string) error {
	f, err := h.fs.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = f.Write([]byte(text))
	return errors.Join(err, f.Sync(), f.Close())
}

func checksum(text string) string {
	return fmt.Sprintf("%08x\n", crc32.Checksum([]byte(text), castagnoli))
}
