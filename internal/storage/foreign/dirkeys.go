package foreign

import (
	"encoding/binary"
	"io"
	"slices"
)

// SealRecords are the encrypted records that Unseal, UnsealAuto and VerifyRecovery read. They check keys without the rest of the data.
type SealRecords struct{ records recordFile }

// Snapshot returns a new, sealed snapshot of the records.
func (r SealRecords) Snapshot() *Snapshot {
	s := &Snapshot{recordFile: r.records}
	s.seen = make([]uint64, 1)
	return s
}

// SealRecords copies those records into memory. They stay valid after Close.
func (d *Dir) SealRecords() (SealRecords, error) {
	s := recordFile{last: loaded{at: 1}} // its only block is in memory, so it needs no file
	for _, key := range slices.Sorted(slices.Values([]string{sealPath, storedPath, keyringPath, recoveryConfigPath, recoveryKeyPath})) {
		value, err := d.from.get(key)
		if err != nil {
			return SealRecords{}, err
		}
		if value == nil {
			continue
		}
		s.note(key)
		for _, part := range [][]byte{[]byte(key), value} {
			s.last.bytes = append(binary.AppendUvarint(s.last.bytes, uint64(len(part))), part...)
		}
	}
	return SealRecords{s}, nil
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
