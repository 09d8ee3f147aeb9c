package member

import (
	"context"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/barrier"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// SealPath holds the cluster's seal.Config, outside the barrier: a sealed node must
// know it.
const SealPath = "core/seal"

// Stored inside the barrier.
const (
	JoinKeyPath     = "core/join-key"     // derived from the unseal key; a joining node proves that it knows it
	RecoveryKeyPath = "core/recovery-key" // with an auto seal: the recovery key's verifier

	EnrollmentPath = "core/seal-enrollment" // with several seals: the seal.Enrollment

	NoRecoveryKeyPath = "core/no-recovery-key" // the verifier of a recovery key that nobody received
)

// ErrNoSeal means that this node has no seal configuration yet.
var ErrNoSeal = engine.Errorf(engine.Unavailable, "Vault is not initialized")

// Seal returns the cluster's seal, or false if this node has not received it yet.
func (m *Member) Seal() (seal.Config, bool, error) {
	c, version, err := readCached(context.Background(), m, m.records.Load().seals, SealPath)
	return c.Clone(), version != 0, err
}

// PutEncrypted encrypts value with b, adds it to tx, a transaction below the barrier, and zeroes value.
func PutEncrypted(tx *storage.Tx, b *barrier.Barrier, path string, value []byte) error {
	box, err := b.Encrypt(path, value)
	clear(value)
	if err != nil {
		return err
	}

	tx.Put(path, box)
	return nil
}

// CheckHeld returns secret.ErrOpen unless held is the unseal key of c, or its recovery key with an auto seal.
func CheckHeld(ctx context.Context, b *barrier.Barrier, c seal.Config, held seal.Key) error {
	if !c.Auto() {
		root, err := held.Unwrap(ctx, c.Wrapped)
		clear(root)
		return err
	}

	e, err := b.Get(ctx, RecoveryKeyPath)
	if err != nil {
		return err
	}
	if !held.Verify(e.Value) {
		return secret.ErrOpen
	}
	return nil
}
