package fileimport

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/backup/changes"
	"github.com/strongroom/strongroom/internal/backup/schedule"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/membership"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/barrier"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

// restoreLimit bounds the replacement of the state, once the whole snapshot has been received.
const restoreLimit = 10 * time.Minute

// IsMembership reports whether key describes the cluster's members or their Raft log. No restore replaces these records.
func IsMembership(key string) bool {
	switch key {
	case member.TrustPath, member.LeaderPath, membership.AutopilotPath:
		return true
	}
	return strings.HasPrefix(key, member.RecordPrefix) || strings.HasPrefix(key, member.RemovedPrefix) || changes.IsRecord(key)
}

// isKeyMaterial reports whether key is one of the records that decide who can unseal the cluster or approve a ceremony.
// They are valid only together.
func isKeyMaterial(key string) bool {
	switch key {
	case barrier.KeyringPath, barrier.RootKeyPath, barrier.UsagePath, member.SealPath, member.EnrollmentPath, member.JoinKeyPath,
		member.RecoveryKeyPath, member.NoRecoveryKeyPath, sys.BarrierBackupPath, sys.RecoveryBackupPath:
		return true
	}
	return false
}

// Restore replaces the state of the whole cluster with the snapshot in r, after it has received and checked all of it.
//
// If the cluster can decrypt the snapshot, it keeps its current keys and seals: the owner may have discarded the snapshot's.
// Any other snapshot needs force. It seals every node, and the warning names the keys that unseal them.
//
// On a node that is not active, the error is storage.ErrNotLeader, and nothing was read.
func (s *Snapshots) Restore(ctx context.Context, r io.Reader, force bool) (warning string, err error) {
	m, err := s.activeMember(ctx)
	if err != nil {
		return "", err
	}

	file, err := s.spool(func(w io.Writer) error {
		_, err := io.Copy(w, whileAlive{ctx, r})
		return err
	})
	if err != nil {
		return "", err
	}
	defer file.Close()

	release, err := s.lock.Acquire(ctx)
	if err != nil {
		return "", err
	}
	defer release()

	warning, err = s.restoreFile(ctx, m, file, force)
	return warning, preventForwarding(err)
}

// preventForwarding replaces an error that would forward the request to another node, because the body is already consumed.
func preventForwarding(err error) error {
	if errors.Is(err, storage.ErrNotLeader) || errors.Is(err, barrier.ErrSealed) {
		return engine.Errorf(engine.Unavailable,
			"this node was sealed, or is no longer the active node: nothing was changed; send the snapshot again")
	}
	return err
}

func (s *Snapshots) restoreFile(ctx context.Context, m *member.Member, file *os.File, force bool) (warning string, err error) {
	snap, err := scanSnapshot(file)
	if err != nil {
		return "", err
	}

	restoredChanges, err := changes.InSnapshot(fromStart(file))
	if err != nil {
		return "", err
	}

	reencrypt, err := barrier.Reencrypter(m.Barrier, snap.keyring, snap.rootKey)
	foreign := errors.Is(err, barrier.ErrCorrupt) // this cluster cannot decrypt the snapshot
	if err != nil && !foreign {
		return "", err
	}

	if !force {
		if foreign {
			return "", engine.Invalidf("%v, so nothing was changed. To restore it anyway, add -force. "+
				"The current keys then stop working, and the cluster needs %s", errForeignSnapshot, snap.describeKeys())
		}
		if err := checkSignature(m, snap.Checked); err != nil {
			return "", err
		}
	}

	open := func() (io.Reader, error) {
		_, state, err := snapshot.State(fromStart(file))
		return state, err
	}
	if reencrypt != nil {
		converted, err := s.spool(func(w io.Writer) error { return reencryptState(w, open, reencrypt) })
		if err != nil {
			return "", err
		}
		defer converted.Close()
		open = func() (io.Reader, error) { return fromStart(converted), nil }
	}

	name, err := m.Name(ctx)
	if err != nil {
		return "", err
	}
	recordChanges := changes.Inherit
	if foreign && name.ID != snap.Meta.ClusterID { // the result is an exact copy, like a restore into an empty server
		recordChanges = changes.Replace
	}

	keepsOwnRecord := func(key string) bool {
		needsOwnKeyring := isKeyMaterial(key) || key == schedule.LocationsKey
		return IsMembership(key) || (needsOwnKeyring && !foreign)
	}

	// From here on the restore finishes, even if the client disconnects.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), restoreLimit)
	defer cancel()
	err = s.node.ReplaceState(ctx, m, func() error {
		s.logger.Warn("restoring a snapshot", "id", snap.Meta.ID, "created", snap.Meta.Created, "cluster_id", snap.Meta.ClusterID)

		// A rollback is a change that discards the cluster's own. It may claim the snapshot's only once it has them.
		if err := changes.Add(ctx, m.Store, nil); err != nil {
			return err
		}
		if err := m.Store.Restore(ctx, open, keepsOwnRecord); err != nil {
			return err
		}

		// The restore has succeeded, whatever follows.
		if err := recordChanges(ctx, m.Store, restoredChanges); err != nil {
			s.logger.Warn("cannot record the restored snapshot's changes, so the doctor may ask which history to keep", "error", err)
		}
		if err := schedule.RecordLastRestore(ctx, m.Store, snap.Meta.Created); err != nil {
			s.logger.Warn("cannot record the snapshot's age for the doctor", "error", err)
		}
		return nil
	})
	if err != nil {
		return "", fmt.Errorf("node: restore: %w", err)
	}

	s.logger.Warn("a snapshot was restored", "id", snap.Meta.ID, "age", time.Since(snap.Meta.Created).Round(time.Second), "sealed", foreign)
	if foreign { // released CLIs match the first words
		warning = "The restore has replaced the cluster's seals and keys, and has sealed every node. " +
			"From now on, the cluster and its new backups need " + snap.describeKeys() + "."
	}
	return warning, nil
}

func fromStart(file *os.File) io.Reader { return io.NewSectionReader(file, 0, math.MaxInt64) }

// spool returns an unlinked temporary file with what write produces.
func (s *Snapshots) spool(write func(io.Writer) error) (*os.File, error) {
	file, err := s.tempFile()
	if err != nil {
		return nil, err
	}

	if err := write(file); err != nil {
		file.Close()
		return nil, &engine.Error{
			Kind: engine.Unavailable,
			Text: "the snapshot was not received completely; nothing was changed. " +
				"Check that the server's data directory has room for the snapshot, and send it again",
			Err: err,
		}
	}
	return file, nil
}

func reencryptState(w io.Writer, open func() (io.Reader, error), reencrypt func(key string, value []byte) []byte) error {
	state, err := open()
	if err != nil {
		return err
	}

	out := raftstore.NewStreamWriter(w)
	put := func(key string, value []byte) error { return out.Put(key, reencrypt(key, value)) }
	if err := raftstore.ScanStream(state, put); err != nil {
		return err
	}
	return out.Close()
}

// scannedSnapshot is an undamaged snapshot, with the records that say which keys decrypt it.
type scannedSnapshot struct {
	*snapshot.Checked
	seal             seal.Config
	keyring, rootKey []byte // encrypted
}

func scanSnapshot(file *os.File) (snap scannedSnapshot, err error) {
	snap.Checked, err = snapshot.Scan(fromStart(file), func(key string, value []byte) error {
		switch key {
		case barrier.KeyringPath:
			snap.keyring = bytes.Clone(value)
		case barrier.RootKeyPath:
			snap.rootKey = bytes.Clone(value)
		case member.SealPath:
			if err := json.Unmarshal(value, &snap.seal); err != nil {
				return engine.Invalidf("the snapshot has no valid seal configuration; nothing was changed")
			}
		}
		return nil
	})
	if !errors.Is(err, snapshot.ErrDamaged) {
		return snap, err
	}

	if isVaultSnapshot := snapshot.CheckOther(fromStart(file)) == nil; isVaultSnapshot {
		return snap, engine.Invalidf("this is a snapshot of Vault or OpenBao, so it cannot be restored here; nothing was changed. " +
			"Import it into a new cluster with \"vault operator import\"")
	}
	return snap, engine.Invalidf("%v; nothing was changed", err)
}

// describeKeys names what unseals the snapshot.
func (s scannedSnapshot) describeKeys() string {
	c := s.seal
	keys := fmt.Sprintf("%d of the %d key shares", c.Threshold, c.Shares)
	switch {
	case c.Type == seal.Shamir: // only the shares
	case c.SharesUnseal():
		keys += ", or one of the seals " + c.Describe() + ","
	case c.Type == seal.Multi:
		keys = "one of the seals " + c.Describe() + ", with the keys"
	default:
		keys = "the seal " + c.Describe() + ", with the key"
	}

	keys += fmt.Sprintf(" that cluster %.64q had at %s", s.Meta.ClusterName, s.Meta.Created.UTC().Format(time.RFC3339))
	if !c.SharesUnseal() {
		keys += ". Only that cluster's recovery keys are valid, if it had any"
	}
	return keys
}
