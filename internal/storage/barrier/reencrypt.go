package barrier

import (
	"encoding/binary"
	"fmt"
)

// Reencrypter prepares the restore of a snapshot under b's current keyring. keyringBox and rootKeyBox are the snapshot's
// records at KeyringPath and RootKeyPath. The error is ErrCorrupt if b cannot decrypt them.
//
// Usually b has every key of the snapshot, and the function is nil. But two clusters that were restored from one snapshot share
// only their older keys. The function then reencrypts the values that b cannot decrypt, and returns all others unchanged.
func Reencrypter(b *Barrier, keyringBox, rootKeyBox []byte) (func(key string, value []byte) []byte, error) {
	root, err := b.Decrypt(RootKeyPath, rootKeyBox)
	if err != nil {
		return nil, err
	}
	defer clear(root)

	k, err := openKeyring(root, keyringBox)
	if err != nil {
		return nil, fmt.Errorf("%w: %s", ErrCorrupt, KeyringPath)
	}
	defer k.zero()

	theirs, err := k.open(0, nil)
	if err != nil {
		return nil, err
	}
	ours := b.ring.Load()
	if ours == nil {
		return nil, ErrSealed
	}

	// The same term may have different keys in the two keyrings, so test each with an empty value.
	missing := map[uint32]bool{}
	for term := range theirs.aeads {
		if _, err := ours.open("", theirs.sealUnder(term, "", nil)); err != nil {
			missing[term] = true
		}
	}
	if len(missing) == 0 {
		return nil, nil
	}

	return func(key string, value []byte) []byte {
		if len(value) < header {
			return value
		}
		if term := binary.BigEndian.Uint32(value[1:]); !missing[term] {
			return value
		}

		plain, err := theirs.open(key, value)
		if err != nil { // a record from outside the barrier, or one that was already damaged
			return value
		}
		defer clear(plain)
		return ours.seal(key, plain)
	}, nil
}
