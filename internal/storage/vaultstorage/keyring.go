package vaultstorage

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"encoding/json"
	"fmt"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// Storage paths in Vault.
const (
	sealPath       = "core/seal-config"
	storedKeysPath = "core/hsm/barrier-unseal-keys"
	keyringPath    = "core/keyring"

	recoveryConfigPath = "core/recovery-config"
	recoveryKeyPath    = "core/recovery-key"
	clusterInfoPath    = "core/cluster/local/info"
	clusterNamePath    = "core/cluster/local/name"
)

// Seal is the seal configuration of a snapshot.
type Seal struct {
	Type      string `json:"type"`
	Shares    int    `json:"secret_shares"`
	Threshold int    `json:"secret_threshold"`
}

func (s Seal) Shamir() bool { return s.Type == "" || s.Type == "shamir" }

func (s *Snapshot) Seal() (Seal, error) {
	r, found, err := s.getRaw(sealPath)
	if err != nil {
		return Seal{}, err
	}
	if !found {
		r.value = nil // r may be the next record, and parseSeal reports the missing one
	}
	return parseSeal(r.value)
}

func parseSeal(value []byte) (c Seal, err error) {
	if err := json.Unmarshal(value, &c); err != nil {
		return Seal{}, damagedRecord("the seal configuration (%s) is missing or malformed", sealPath)
	}
	return c, nil
}

// combine reconstructs the key from the first s.Threshold elements of shares.
func (s Seal) combine(shares [][]byte) (secret.Bytes, error) {
	if s.Threshold < 1 || s.Threshold > 255 {
		return nil, damagedRecord("the seal configuration has an invalid key threshold (%d)", s.Threshold)
	}
	if len(shares) < s.Threshold {
		return nil, fmt.Errorf("%w: %d of that cluster's %d unseal keys are needed, and %d were given",
			ErrKeys, s.Threshold, s.Shares, len(shares))
	}

	if s.Threshold == 1 {
		return append(secret.Bytes{}, shares[0]...), nil
	}
	key, err := seal.Combine(shares[:s.Threshold])
	if err != nil {
		return nil, fmt.Errorf("%w (%v)", ErrKeys, err)
	}
	return key, nil
}

// Unseal unseals the snapshot with shares of its cluster's unseal key.
func (s *Snapshot) Unseal(shares [][]byte) error {
	c, err := s.Seal()
	if err != nil {
		return err
	}
	if c.Type == seal.Multi {
		return ErrMultiSeal
	}
	if !c.Shamir() {
		return fmt.Errorf("%w: it is an auto seal of type %q, and recovery keys cannot decrypt the data. "+
			"To see what is required, run 'vault operator import' without keys", ErrSeal, c.Type)
	}

	key, err := c.combine(shares)
	if err != nil {
		return err
	}
	defer key.Zero()

	root, err := s.rootKey(key)
	if err != nil {
		return err
	}
	defer root.Zero()

	if err := s.openKeyring(root); err != nil {
		return err
	}
	s.unsealKey = append(secret.Bytes{}, key...)
	return nil
}

// UnsealKey returns the key that Unseal reconstructed from the shares, or nil with an auto seal. Close zeroes it.
func (s *Snapshot) UnsealKey() secret.Bytes { return s.unsealKey }

// rootKey returns the key that encrypts the keyring. Since Vault 1.3, it is stored encrypted with the unseal key.
// Before that, it was the unseal key itself.
func (s *Snapshot) rootKey(key secret.Bytes) (secret.Bytes, error) {
	r, found, err := s.getRaw(storedKeysPath)
	if err != nil {
		return nil, err
	}
	if !found {
		return append(secret.Bytes{}, key...), nil
	}

	w, err := parseWrapped(seal.Shamir, r.value)
	if err != nil {
		return nil, err
	}

	plain, err := decryptGCM(key, w.Ciphertext, nil)
	if err != nil {
		if w.isAutoSealed() {
			return nil, errInterruptedMigration
		}
		return nil, ErrKeys
	}
	defer clear(plain)
	return parseStoredKeys(plain)
}

// parseStoredKeys extracts the root key from the plaintext of the record at storedKeysPath.
func parseStoredKeys(plain []byte) (secret.Bytes, error) {
	var keys [][]byte
	if err := json.Unmarshal(plain, &keys); err != nil || len(keys) == 0 {
		return nil, damagedRecord("its root key is malformed")
	}
	return keys[0], nil
}

// keyring maps terms to encryption keys.
type keyring map[uint32]cipher.AEAD

// EncryptionKeys returns the keyring's keys by term. The source cluster also encrypted its batch tokens with them.
func (s *Snapshot) EncryptionKeys() map[uint32]secret.Bytes { return s.keys }

// openKeyring decrypts the keyring with the root key.
func (s *Snapshot) openKeyring(root secret.Bytes) error {
	r, found, err := s.getRaw(keyringPath)
	if err != nil {
		return err
	}
	if !found {
		return damagedRecord("the keyring is missing")
	}

	rootCipher, err := newCipher(root)
	if err != nil {
		return ErrKeys
	}
	plain, err := keyring{1: rootCipher}.decrypt(keyringPath, r.value) // the keyring's own record always has term 1
	if err != nil {
		return ErrKeys
	}
	defer clear(plain)

	var stored struct {
		Keys []struct {
			Term  uint32
			Value []byte
		}
	}
	if err := json.Unmarshal(plain, &stored); err != nil || len(stored.Keys) == 0 {
		return damagedRecord("its keyring is malformed")
	}

	s.ring = keyring{}
	s.keys = map[uint32]secret.Bytes{}
	for _, k := range stored.Keys {
		s.ring[k.Term], err = newCipher(k.Value)
		if err != nil {
			return damagedRecord("its keyring is malformed")
		}
		s.keys[k.Term] = k.Value
	}

	return s.hideTempFiles(s.ring)
}

func newCipher(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, fmt.Errorf("foreign: %w", err)
	}
	return cipher.NewGCM(block)
}

// decryptGCM decrypts an AES-GCM ciphertext that starts with its nonce.
func decryptGCM(key, ciphertext, additionalData []byte) ([]byte, error) {
	c, err := newCipher(key)
	if err != nil || len(ciphertext) < c.NonceSize() {
		return nil, secret.ErrOpen
	}
	return c.Open(nil, ciphertext[:c.NonceSize()], ciphertext[c.NonceSize():], additionalData)
}

// valueHeaderSize covers the key's term and the format version, which precede the nonce.
const valueHeaderSize = 5

// decrypt decrypts a stored value. Format version 2 also authenticates the path.
func (k keyring) decrypt(path string, ciphertext []byte) ([]byte, error) {
	const nonceSize = 12
	if len(ciphertext) < valueHeaderSize+nonceSize {
		return nil, damagedRecord("the value at %s is malformed", path)
	}

	var additionalData []byte
	switch version := ciphertext[4]; version {
	case 1:
	case 2:
		additionalData = []byte(path)
	default:
		return nil, damagedRecord("the value at %s has an unknown format version (%d)", path, version)
	}

	term := binary.BigEndian.Uint32(ciphertext)
	c := k[term]
	if c == nil {
		return nil, damagedRecord("the value at %s is encrypted with a key that is not in the keyring", path)
	}

	nonce := ciphertext[valueHeaderSize : valueHeaderSize+c.NonceSize()]
	plain, err := c.Open(nil, nonce, ciphertext[valueHeaderSize+c.NonceSize():], additionalData)
	if err != nil {
		return nil, damagedRecord("the value at %s was altered", path)
	}
	return plain, nil
}
