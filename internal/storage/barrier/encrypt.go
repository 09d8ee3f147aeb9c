package barrier

import "context"

// Encrypt returns the ciphertext to store at key, for a batch that bypasses the barrier.
func (b *Barrier) Encrypt(key string, value []byte) ([]byte, error) {
	r := b.ring.Load()
	if r == nil {
		return nil, ErrSealed
	}
	return r.seal(key, value), nil
}

// EncryptFirst is like Encrypt, but uses the oldest key. Every keyring of this barrier has that key, even a restored older one.
func (b *Barrier) EncryptFirst(key string, value []byte) ([]byte, error) {
	r := b.ring.Load()
	if r == nil {
		return nil, ErrSealed
	}
	return r.sealUnder(r.first, key, value), nil
}

// Decrypt decrypts what Encrypt, EncryptFirst or Apply produced for key. Any other ciphertext is ErrCorrupt.
func (b *Barrier) Decrypt(key string, box []byte) ([]byte, error) {
	r := b.ring.Load()
	for {
		if r == nil {
			return nil, ErrSealed
		}
		plain, err := r.open(key, box)
		if err == nil {
			return plain, nil
		}

		// The key may be from a rotation that this node has not loaded yet.
		next, refreshErr := b.refresh(context.Background()) // reads only local state
		if refreshErr != nil {
			return nil, refreshErr
		}
		if next == r {
			return nil, err
		}
		r = next
	}
}
