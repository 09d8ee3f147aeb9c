package unseal

import (
	"context"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"sync"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/seal/tpm"
)

// NodeKeysFile is in a node's data directory. It has the node key of each per-node seal, wrapped by this node's own device.
const NodeKeysFile = "node-keys.json"

const maxNodeKeysFile = 1 << 20

var errNoNodeKey = errors.New("this node has no usable key for this seal yet. " +
	"Unseal the node once with key shares or another seal, and the node will store the key")

// nodeKeysRecord is the content of NodeKeysFile. Sealed is the wrapped node key.
type nodeKeysRecord struct {
	Seals []seal.Copy `json:"seals"`
}

// nodeKeys owns NodeKeysFile. Safe for concurrent use.
type nodeKeys struct {
	files   member.Files
	logger  hclog.Logger
	writing member.Lock // held from reading the enrollment until the write, so that an older key never replaces a newer one

	bindings tpm.Bindings

	mu     sync.Mutex
	memory []seal.Copy // replaces the file on a node without a directory
}

func newNodeKeys(files member.Files, logger hclog.Logger) *nodeKeys {
	return &nodeKeys{files: files, logger: logger, writing: member.NewLock()}
}

// load returns no entries if the file is missing.
func (k *nodeKeys) load() ([]seal.Copy, error) {
	if k.files.Dir == "" {
		k.mu.Lock()
		defer k.mu.Unlock()
		return slices.Clone(k.memory), nil
	}

	file, err := os.Open(k.files.Path(NodeKeysFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%v: %w", err, errNoNodeKey)
	}
	defer file.Close()

	var record nodeKeysRecord
	if err := json.NewDecoder(io.LimitReader(file, maxNodeKeysFile)).Decode(&record); err != nil {
		return nil, fmt.Errorf("%s is damaged: %w", file.Name(), errNoNodeKey)
	}
	return record.Seals, nil
}

// store replaces the file atomically and durably. Without entries it deletes the file.
func (k *nodeKeys) store(entries []seal.Copy) error {
	if k.files.Dir == "" {
		k.mu.Lock()
		defer k.mu.Unlock()
		k.memory = entries
		return nil
	}

	if len(entries) == 0 {
		err := os.Remove(k.files.Path(NodeKeysFile))
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return errors.Join(err, atomicfile.SyncDir(k.files.Path()))
	}

	text, err := json.Marshal(nodeKeysRecord{entries})
	if err != nil {
		return err
	}
	return atomicfile.Write(k.files.Path(NodeKeysFile), append(text, '\n'), 0o600)
}

func indexOfEntry(entries []seal.Copy, name, kind string) int {
	return slices.IndexFunc(entries, func(e seal.Copy) bool { return e.Name == name && e.Type == kind })
}

// unwrapCopy opens the copy of a per-node seal with this node's key for it.
func (k *nodeKeys) unwrapCopy(ctx context.Context, n seal.Named, stored seal.Copy) (seal.Key, error) {
	entries, err := k.load()
	if err != nil {
		return nil, err
	}
	i := indexOfEntry(entries, stored.Name, stored.Type)
	if i < 0 {
		return nil, errNoNodeKey
	}

	nodeKey, err := n.Auto.Unwrap(ctx, entries[i].Sealed)
	if err != nil {
		return nil, err
	}
	defer clear(nodeKey)
	k.bindings.MarkOpened(stored.Name, entries[i].Sealed)

	key, err := seal.Key(nodeKey).OpenCopy(stored)
	if err != nil {
		return nil, fmt.Errorf("the key in %s does not match the cluster's data, which can happen after a snapshot restore: %w",
			NodeKeysFile, errNoNodeKey)
	}
	return key, nil
}

// readEnrollment returns what key holders have consented to. It is empty with one seal. The caller zeroes it.
func readEnrollment(ctx context.Context, m *member.Member) (e seal.Enrollment, err error) {
	entry, err := m.Barrier.Get(ctx, member.EnrollmentPath)
	if err != nil {
		return e, err
	}
	if len(entry.Value) == 0 {
		return e, nil
	}
	defer clear(entry.Value)

	err = json.Unmarshal(entry.Value, &e)
	return e, err
}

// findConsentedEntry returns the entry with n's type and key. The name may differ: a renamed stanza is still the same seal.
func findConsentedEntry(e seal.Enrollment, n seal.Named) (seal.Enrolled, bool) {
	if found, ok := e.Find(n); ok {
		return found, true
	}
	i := slices.IndexFunc(e.Seals, func(s seal.Enrolled) bool { return s.Type == n.Type && s.Key == n.Key })
	if i < 0 {
		return seal.Enrolled{}, false
	}
	return e.Seals[i], true
}

// ensureKey writes or repairs this node's key for n, if the enrollment has that seal. m must be unsealed.
// Unless approved is set, the new key must have the PCR values of the old one.
func (k *nodeKeys) ensureKey(ctx context.Context, m *member.Member, n seal.Named, approved bool) error {
	ctx, cancel := context.WithTimeout(ctx, sealTimeout)
	defer cancel()

	release, err := k.writing.Acquire(ctx)
	if err != nil {
		return ctx.Err()
	}
	defer release()

	enrollment, err := readEnrollment(ctx, m)
	defer enrollment.Zero()
	if err != nil {
		return err
	}
	return k.write(ctx, n, enrollment, approved)
}

// write keeps a current entry. It test-unwraps a new entry before replacing the old one.
func (k *nodeKeys) write(ctx context.Context, n seal.Named, enrollment seal.Enrollment, approved bool) error {
	enrolled, ok := findConsentedEntry(enrollment, n)
	if !ok || len(enrolled.NodeKey) == 0 {
		return nil
	}

	entries, _ := k.load() // a damaged file is replaced
	if i := indexOfEntry(entries, enrolled.Name, enrolled.Type); i >= 0 {
		k.bindings.MarkStored(enrolled.Name, entries[i].Sealed)
		current, err := isCurrent(ctx, n, entries[i], enrolled.NodeKey)
		if err != nil {
			return err
		}
		if current {
			return nil
		}
		entries = slices.Delete(entries, i, i+1)
	}

	wrapped, err := seal.WrapChecked(ctx, n.Auto, enrolled.NodeKey)
	if err != nil {
		return err
	}
	if err := k.bindings.CheckReplacement(enrolled.Name, wrapped, approved); err != nil {
		return err
	}

	if err := k.store(append(entries, seal.Copy{Name: enrolled.Name, Type: n.Type, Key: n.Key, Sealed: wrapped})); err != nil {
		return fmt.Errorf("cannot store this node's key; check that the node's data directory is writable and has room: %w", err)
	}

	k.bindings.MarkStored(enrolled.Name, wrapped)
	k.bindings.MarkOpened(enrolled.Name, wrapped)
	k.logger.Info("stored this node's wrapped key for a per-node seal", "seal", n.Name, "type", n.Type)
	return nil
}

// isCurrent reports whether entry is nodeKey, wrapped as n would wrap it now. The error is set if the device does not respond.
func isCurrent(ctx context.Context, n seal.Named, entry seal.Copy, nodeKey []byte) (bool, error) {
	if entry.Key != n.Key {
		return false, nil
	}

	got, err := n.Auto.Unwrap(ctx, entry.Sealed)
	defer clear(got)
	if isDown(err) {
		return false, err
	}
	if err != nil || subtle.ConstantTimeCompare(got, nodeKey) != 1 {
		return false, nil
	}

	stale, err := n.Auto.Stale(ctx, entry.Sealed)
	if err != nil {
		return true, nil // the entry opens, so keep it
	}
	return !stale, nil
}

// prune deletes the keys of seals that are no longer enrolled, or all of them on a node that was removed from its cluster.
// It reports whether it is done. A node that lags deletes nothing: its enrollment may be older than its file.
func (k *nodeKeys) prune(ctx context.Context, m *member.Member, removed bool) bool {
	select {
	case k.writing <- struct{}{}:
		defer func() { <-k.writing }()
	default:
		return false
	}

	entries, err := k.load()
	if err != nil || len(entries) == 0 {
		return true
	}

	var kept []seal.Copy
	if !removed {
		kept, err = stillEnrolled(ctx, m, entries)
		if err != nil {
			return false
		}
		if len(kept) == len(entries) {
			return true
		}

		// Catch up, and check again before deleting a key.
		if caughtUp := catchUp(ctx, m); !caughtUp {
			return false
		}
		kept, err = stillEnrolled(ctx, m, entries)
		if err != nil {
			return false
		}
		if len(kept) == len(entries) {
			return true
		}
	}

	if err := k.store(kept); err != nil {
		k.logger.Warn("cannot delete this node's key for a seal that the node no longer uses", "error", err)
		return true
	}
	k.logger.Info("deleted this node's key for a seal that the node no longer uses")
	return true
}

// catchUp waits briefly until m, as leader or standby, has every acknowledged write. It reports whether it does.
func catchUp(ctx context.Context, m *member.Member) bool {
	if err := m.VerifyLeader(ctx); err == nil {
		return true
	}
	return m.CaughtUp()
}

func stillEnrolled(ctx context.Context, m *member.Member, entries []seal.Copy) ([]seal.Copy, error) {
	enrollment, err := readEnrollment(ctx, m)
	defer enrollment.Zero()
	if err != nil {
		return nil, err
	}

	isUnenrolled := func(e seal.Copy) bool {
		return !slices.ContainsFunc(enrollment.Seals, func(s seal.Enrolled) bool { return s.Name == e.Name && s.Type == e.Type })
	}
	return slices.DeleteFunc(slices.Clone(entries), isUnenrolled), nil
}

// InitNodeKeys writes this node's keys for a cluster that it is founding, and drops those of any earlier one.
func (s *sealManager) InitNodeKeys(ctx context.Context, seals []seal.Named, enrollment seal.Enrollment) error {
	release, err := s.nodeKeys.writing.Acquire(ctx)
	if err != nil {
		return err
	}
	defer release()

	if err := s.nodeKeys.store(nil); err != nil {
		return err
	}
	for _, n := range seals {
		if err := s.nodeKeys.write(ctx, n, enrollment, true); err != nil {
			return &seal.Error{Name: n.Name, Err: err}
		}
	}
	return nil
}
