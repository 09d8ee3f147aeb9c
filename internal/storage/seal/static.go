package seal

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/storage/secret"
)

// Static is a seal whose key comes from a file or a variable at startup. It is only as secure as that source.
type Static struct {
	current  StaticKey
	previous *StaticKey // decrypts old data until it is rewrapped

	reload func() (*Static, error) // nil: the keys have no source to check
}

// StaticKey is a 32-byte key, and the ID that is stored with its ciphertexts.
type StaticKey struct {
	ID  string
	Key secret.Bytes
}

// staticBox is the stored form of what Static wraps.
type staticBox struct {
	KeyID string `json:"key_id"`
	Box   []byte `json:"box"`
}

// NewStatic returns a seal that wraps with current. previous is the key that current replaces, or nil.
func NewStatic(current StaticKey, previous *StaticKey) (*Static, error) {
	for _, k := range []*StaticKey{&current, previous} {
		if k != nil && (k.ID == "" || len(k.Key) != secret.KeySize) {
			return nil, fmt.Errorf("seal: static: a key must have a name and be %d bytes long", secret.KeySize)
		}
	}
	if previous != nil && previous.ID == current.ID {
		return nil, errors.New("current_key_id and previous_key_id are the same: give the new key a different ID")
	}
	return &Static{current: current, previous: previous}, nil
}

// SetSource tells Check how the next start would read the keys. Call it before the seal is used.
func (s *Static) SetSource(reload func() (*Static, error)) { s.reload = reload }

// Check implements Checker. After a failure the keys in memory keep working, so that the operator can migrate to another seal.
func (s *Static) Check(context.Context) error {
	if s.reload == nil {
		return nil
	}
	next, err := s.reload()
	if err != nil {
		return fmt.Errorf("seal: static: %w: restore the static key before this node restarts (%w)", ErrNoKey, err)
	}
	defer next.current.Key.Zero()
	if next.previous != nil {
		defer next.previous.Key.Zero()
	}
	if subtle.ConstantTimeCompare(next.current.Key, s.current.Key) != 1 {
		return fmt.Errorf("seal: static: current_key has changed since this node started; before this node restarts, either put the original key back, or configure the original key as previous_key: %w", secret.ErrOpen)
	}
	return nil
}

func (s *Static) Type() string { return "static" }

func staticAAD(id string) []byte { return []byte("strongroom unseal key v1 static " + id) }

func (s *Static) Wrap(_ context.Context, key []byte) ([]byte, error) {
	box, err := secret.Seal(s.current.Key, key, staticAAD(s.current.ID))
	if err != nil {
		return nil, err
	}
	return json.Marshal(staticBox{s.current.ID, box})
}

func (s *Static) Unwrap(_ context.Context, wrapped []byte) ([]byte, error) {
	var b staticBox
	if json.Unmarshal(wrapped, &b) != nil {
		return nil, errDamaged
	}
	for _, k := range []*StaticKey{&s.current, s.previous} {
		if k == nil || k.ID != b.KeyID {
			continue
		}
		key, err := secret.Open(k.Key, b.Box, staticAAD(k.ID))
		if err != nil {
			return nil, fmt.Errorf("seal: static: the key with ID %q is not the key that sealed this data; put the original key back, and use a different ID for any new key: %w", k.ID, err)
		}
		return key, nil
	}
	return nil, fmt.Errorf("seal: static: the data was sealed with the key %q, which is neither current_key_id nor previous_key_id; add that key as previous_key: %w", b.KeyID, secret.ErrOpen)
}

// OpenForeign decrypts what OpenBao's static seal has encrypted with the key called id: AES-GCM without associated data.
func (s *Static) OpenForeign(id string, nonce, ciphertext []byte) ([]byte, error) {
	for _, k := range []*StaticKey{&s.current, s.previous} {
		if k == nil || k.ID != id {
			continue
		}
		block, err := aes.NewCipher(k.Key)
		if err != nil {
			return nil, err
		}
		gcm, err := cipher.NewGCM(block)
		if err != nil || len(nonce) != gcm.NonceSize() {
			return nil, secret.ErrOpen
		}
		plain, err := gcm.Open(nil, nonce, ciphertext, nil)
		if err != nil {
			return nil, secret.ErrOpen
		}
		return plain, nil
	}
	return nil, fmt.Errorf("seal: static: the key %q is neither current_key_id nor previous_key_id: %w", id, secret.ErrOpen)
}

func (s *Static) Stale(_ context.Context, wrapped []byte) (bool, error) {
	var b staticBox
	if json.Unmarshal(wrapped, &b) != nil {
		return false, errDamaged
	}
	return b.KeyID != s.current.ID, nil
}
