package ceremony

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// putSealing adds all records of a new set of seals to tx, a transaction below the barrier. It returns one of the
// writes, which no other batch can contain.
func putSealing(tx *storage.Tx, m *member.Member, s seal.Sealing, holdersKey seal.Key) (marker storage.Write, err error) {
	tx.Delete(member.RecoveryKeyPath)
	tx.Delete(member.EnrollmentPath)

	if s.Config.Auto() {
		if err := member.PutEncrypted(tx, m.Barrier, member.RecoveryKeyPath, holdersKey.Verifier()); err != nil {
			return marker, err
		}
	}

	if s.Config.Type == seal.Multi {
		text, err := json.Marshal(s.Enrollment)
		putErr := member.PutEncrypted(tx, m.Barrier, member.EnrollmentPath, text)
		if err := errors.Join(err, putErr); err != nil {
			return marker, err
		}
	}

	if err := storage.PutJSON(tx, member.SealPath, s.Config); err != nil {
		return marker, err
	}
	return putMarker(tx, m, member.JoinKeyPath, s.UnsealKey.JoinKey())
}

// putMarker is member.PutEncrypted, and returns the write. Its ciphertext is unique, so resolveUnknownCommit can look for it.
func putMarker(tx *storage.Tx, m *member.Member, path string, value []byte) (storage.Write, error) {
	box, err := m.Barrier.Encrypt(path, value)
	clear(value)
	marker := storage.Write{Key: path, Value: box}
	if err != nil {
		return marker, err
	}

	tx.Put(path, box)
	return marker, nil
}

// checkProbe returns nil if n unwraps sealed to a key that opens wrapped.
func checkProbe(ctx context.Context, n seal.Named, sealed, wrapped []byte) error {
	key, err := n.Auto.Unwrap(ctx, sealed)
	defer clear(key)
	if err != nil {
		return err
	}

	value, err := seal.Key(key).Unwrap(ctx, wrapped)
	clear(value)
	return err
}
