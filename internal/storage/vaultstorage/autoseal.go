package vaultstorage

import (
	"bytes"
	"context"
	"crypto/subtle"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// WrappedValue is a value that an auto seal has encrypted.
type WrappedValue struct {
	SealType   string // the type as written in the seal stanza
	KeyID      string // identifies the seal's key, in a format that depends on the seal
	Ciphertext []byte
	IV         []byte
	DataKey    []byte // a cloud KMS encrypts only this key, which in turn encrypts Ciphertext
	Mechanism  uint64 // identifies the cipher; each seal type has its own numbering
	Encoded    []byte // the whole Protocol Buffers message that the other fields come from
}

// Sealed returns what the key service must decrypt: DataKey if there is one, and otherwise Ciphertext.
func (w WrappedValue) Sealed() []byte {
	if len(w.DataKey) > 0 {
		return w.DataKey
	}
	return w.Ciphertext
}

// Accepts reports whether unwrapped, the plaintext of w.Sealed(), yields a root key.
func (w WrappedValue) Accepts(unwrapped []byte) bool {
	plain, err := WithKey(unwrapped)(context.Background(), w)
	defer plain.Zero()
	if err != nil {
		return false
	}

	root, err := parseStoredKeys(plain)
	root.Zero()
	return err == nil
}

// isAutoSealed reports whether an auto seal encrypted the value. With an unseal key, KeyID, IV and DataKey are empty.
func (w WrappedValue) isAutoSealed() bool {
	return w.KeyID != "" || len(w.IV) > 0 || len(w.DataKey) > 0 || bytes.HasPrefix(w.Ciphertext, []byte("vault:v"))
}

var errInterruptedMigration = fmt.Errorf("%w: a seal migration was interrupted, "+
	"so the root key is not encrypted with the configured seal. "+
	"Finish the migration in Vault and copy the data again, or use a snapshot from before the migration", ErrSeal)

// ErrMultiSeal means that the data comes from a Vault Enterprise cluster with several seals. The format of that data is not public.
var ErrMultiSeal = fmt.Errorf("%w: the data is protected by several seals, a feature of Vault Enterprise. "+
	"In Vault, remove enable_multiseal and all but one seal. "+
	"Wait until Vault has rewrapped its data, then copy the data again. "+
	"Alternatively, import from the running server with 'vault operator import -from'", ErrSeal)

// Credentials unseal a snapshot. Set either Shares or Unwrapped.
type Credentials struct {
	Shares    [][]byte
	Unwrapped secret.Bytes // the plaintext of WrappedValue.Sealed
}

// UnsealWith unseals the snapshot with whichever credentials c contains.
func (s *Snapshot) UnsealWith(ctx context.Context, c Credentials) error {
	if len(c.Unwrapped) > 0 {
		return s.UnsealAuto(ctx, WithKey(c.Unwrapped))
	}
	return s.Unseal(c.Shares)
}

// Unwrapper decrypts what the old cluster's auto seal has encrypted.
type Unwrapper func(context.Context, WrappedValue) (secret.Bytes, error)

// parseWrapped parses the protobuf message that all seal types use for an encrypted value.
func parseWrapped(sealType string, b []byte) (WrappedValue, error) {
	b = bytes.Clone(b)
	blob, blobOK := parseMessage(b)
	keyInfo, keyInfoOK := parseMessage(blob.field(5).bytes)

	w := WrappedValue{
		SealType:   sealType,
		Ciphertext: blob.field(1).bytes,
		IV:         blob.field(2).bytes,
		KeyID:      string(keyInfo.field(3).bytes),
		DataKey:    keyInfo.field(5).bytes,
		Mechanism:  keyInfo.field(1).varint,
		Encoded:    b,
	}
	if !blobOK || !keyInfoOK || len(w.Ciphertext) == 0 {
		return WrappedValue{}, damagedRecord("a key encrypted by the seal is missing or malformed")
	}
	return w, nil
}

// WithSeal returns an Unwrapper that decrypts with auto, which must have the old cluster's key.
func WithSeal(auto seal.Auto) Unwrapper {
	return func(ctx context.Context, w WrappedValue) (secret.Bytes, error) {
		unwrapped, err := w.DecryptSealed(ctx, auto)
		if err != nil {
			return nil, err
		}
		defer unwrapped.Zero()

		plain, err := WithKey(unwrapped)(ctx, w)
		if err != nil {
			return nil, fmt.Errorf("%w: the configured %s seal returned a data key that does not decrypt this data. "+
				"Check the seal's key and address", ErrSeal, w.SealType)
		}
		return plain, nil
	}
}

// DecryptSealed decrypts w.Sealed(). The plaintext can be passed to WithKey, and the caller must zero it.
func (w WrappedValue) DecryptSealed(ctx context.Context, auto seal.Auto) (plain secret.Bytes, err error) {
	if auto.Type() != w.SealType {
		return nil, fmt.Errorf("%w: it has type %q, but the configured seal has type %q", ErrSeal, w.SealType, auto.Type())
	}

	if deferred, ok := auto.(*seal.Deferred); ok {
		auto, err = deferred.Get()
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrSeal, err)
		}
	}

	switch auto := auto.(type) {
	case seal.Foreign:
		plain, err = auto.UnwrapForeign(ctx, seal.Blob{
			Ciphertext: w.Ciphertext,
			IV:         w.IV,
			KeyID:      w.KeyID,
			WrappedKey: w.DataKey,
			Mechanism:  w.Mechanism,
			Encoded:    w.Encoded,
		})
	case *seal.Static:
		plain, err = auto.OpenForeign(w.KeyID, w.IV, w.Ciphertext)
	case *seal.Transit:
		plain, err = auto.Unwrap(ctx, w.Ciphertext)
	default:
		return nil, fmt.Errorf("%w: the %s seal cannot decrypt Vault or OpenBao data", ErrSeal, w.SealType)
	}
	if errors.Is(err, secret.ErrOpen) {
		return nil, fmt.Errorf("%w: the configured %s seal does not have the key that the old cluster used (%w)", ErrSeal, w.SealType, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrSeal, err)
	}
	return plain, nil
}

// WithKey returns an Unwrapper for the plaintext of WrappedValue.Sealed, which may have been decrypted outside this server.
func WithKey(unwrapped secret.Bytes) Unwrapper {
	return func(_ context.Context, w WrappedValue) (secret.Bytes, error) {
		if len(w.DataKey) == 0 {
			return append(secret.Bytes{}, unwrapped...), nil
		}

		plain, err := decryptGCM(unwrapped, append(append([]byte{}, w.IV...), w.Ciphertext...), nil)
		if err != nil {
			return nil, errWrongUnwrappedKey
		}
		return plain, nil
	}
}

var errWrongUnwrappedKey = fmt.Errorf("%w: the unwrapped key does not match this data. "+
	"Run 'vault operator import' on this data, and follow the command's instructions to unwrap the key", ErrSeal)

// readWrapped reads the seal-encrypted record at path.
func (s *Snapshot) readWrapped(path string) (WrappedValue, error) {
	c, err := s.Seal()
	if err != nil {
		return WrappedValue{}, err
	}
	if c.Shamir() {
		return WrappedValue{}, fmt.Errorf("%w: it is not an auto seal. Provide %d of the old cluster's %d unseal keys",
			ErrSeal, c.Threshold, c.Shares)
	}

	r, found, err := s.getRaw(path)
	if err != nil {
		return WrappedValue{}, err
	}
	if !found {
		return WrappedValue{}, damagedRecord("%s is missing", path)
	}

	sealing, err := newSealInfo(c, r.value)
	return sealing.Root, err
}

// UnsealAuto unseals a snapshot of a cluster that uses an auto seal.
func (s *Snapshot) UnsealAuto(ctx context.Context, unwrap Unwrapper) error {
	w, err := s.readWrapped(storedKeysPath)
	if err != nil {
		return err
	}

	plain, err := unwrap(ctx, w)
	if err != nil {
		return err
	}
	defer plain.Zero()

	root, err := parseStoredKeys(plain)
	if err != nil {
		return errWrongUnwrappedKey
	}
	defer root.Zero()

	err = s.openKeyring(root)
	if errors.Is(err, ErrKeys) {
		return errWrongUnwrappedKey
	}
	return err
}

// Recovery returns the number and threshold of an auto seal's recovery shares, or the zero Seal if there are none.
func (s *Snapshot) Recovery() (Seal, error) {
	r, found, err := s.getRaw(recoveryConfigPath)
	if err != nil {
		return Seal{}, err
	}
	if !found {
		return Seal{}, nil
	}
	return parseSeal(r.value)
}

// RecoveryKey returns the recovery key. The caller must zero it.
func (s *Snapshot) RecoveryKey(ctx context.Context, unwrap Unwrapper) (secret.Bytes, error) {
	w, err := s.readWrapped(recoveryKeyPath)
	if err != nil {
		return nil, err
	}
	return unwrap(ctx, w)
}

// VerifyRecovery reconstructs the recovery key from shares. Wrong shares are ErrKeys. The caller must zero the key.
func (s *Snapshot) VerifyRecovery(ctx context.Context, unwrap Unwrapper, shares [][]byte) (secret.Bytes, error) {
	c, err := s.Recovery()
	if err != nil {
		return nil, err
	}
	if c.Threshold == 0 {
		return nil, fmt.Errorf("%w: the old cluster has no recovery keys", ErrSeal)
	}

	combined, err := c.combine(shares)
	if err != nil {
		return nil, err
	}
	defer combined.Zero()

	key, err := s.RecoveryKey(ctx, unwrap)
	if err != nil {
		return nil, err
	}
	if subtle.ConstantTimeCompare(key, combined) != 1 {
		key.Zero()
		return nil, ErrKeys
	}
	return key, nil
}
