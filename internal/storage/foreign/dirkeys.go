package foreign

import (
	"encoding/binary"
	"io"
	"slices"
)

// SealRecords returns a snapshot of only the records that Unseal, UnsealAuto and VerifyRecovery read. It checks keys without a copy of the data.
func (d *Dir) SealRecords() (*Snapshot, error) {
	s := &Snapshot{recordFile: recordFile{seen: make([]uint64, 1), last: loaded{at: 1}}} // its only block is in memory, so it needs no file
	for _, key := range slices.Sorted(slices.Values([]string{sealPath, storedPath, keyringPath, recoveryConfigPath, recoveryKeyPath})) {
		value, err := d.from.get(key)
		if err != nil {
			return nil, err
		}
		if value == nil {
			continue
		}
		s.note(key)
		for _, part := range [][]byte{[]byte(key), value} {
			s.last.bytes = append(binary.AppendUvarint(s.last.bytes, uint64(len(part))), part...)
		}
	}
	return s, nil
}

// EncryptedRootKey returns the stored ciphertext of the root key, or of the keyring in a cluster from before Vault 1.3.
// All nodes of a cluster have the same one, and a rekey replaces it.
func (d *Dir) EncryptedRootKey() ([]byte, error) {
	value, err := d.from.get(storedPath)
	if value == nil && err == nil {
		return d.from.get(keyringPath)
	}
	return value, err
}

// Digest returns the SHA-256 of all records, as they are stored.
func (d *Dir) Digest() ([]byte, error) {
	_, sum, err := d.writeState(io.Discard)
	return sum[:], err
}
