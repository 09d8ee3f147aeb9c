package vaultstorage

import (
	"encoding/binary"
	"io"
	"slices"
)

// SealRecords are the records that Unseal, UnsealAuto and VerifyRecovery read. They suffice to verify unseal and recovery keys.
type SealRecords struct{ records recordFile }

// Snapshot returns a new, sealed snapshot of the records.
func (r SealRecords) Snapshot() *Snapshot {
	s := &Snapshot{recordFile: r.records}
	s.readBits = make([]uint64, 1)
	return s
}

// SealRecords copies the seal records into memory. They stay valid after Close.
func (d *Dir) SealRecords() (SealRecords, error) {
	s := recordFile{cached: cachedBlock{number: 1}} // all records go into one cached block, so no file is needed
	keys := []string{sealPath, storedKeysPath, keyringPath, recoveryConfigPath, recoveryKeyPath}
	slices.Sort(keys)

	for _, key := range keys {
		value, err := d.backend.get(key)
		if err != nil {
			return SealRecords{}, err
		}
		if value == nil {
			continue
		}

		s.indexRecord(key)
		for _, part := range [][]byte{[]byte(key), value} {
			s.cached.bytes = binary.AppendUvarint(s.cached.bytes, uint64(len(part)))
			s.cached.bytes = append(s.cached.bytes, part...)
		}
	}
	return SealRecords{s}, nil
}

// EncryptedRootKey returns the stored ciphertext of the root key, or of the keyring before Vault 1.3.
// It is the same on all nodes, and changes with each rekey.
func (d *Dir) EncryptedRootKey() ([]byte, error) {
	value, err := d.backend.get(storedKeysPath)
	if err != nil {
		return nil, err
	}
	if value == nil {
		return d.backend.get(keyringPath)
	}
	return value, nil
}

// Digest returns the SHA-256 of all records, as they are stored.
func (d *Dir) Digest() ([]byte, error) {
	_, sum, err := d.writeState(io.Discard)
	return sum[:], err
}
