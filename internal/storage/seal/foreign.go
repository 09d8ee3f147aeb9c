package seal

import "context"

// Blob is a value encrypted by a seal of Vault or OpenBao. Its fields mirror go-kms-wrapping's BlobInfo.
type Blob struct {
	Ciphertext []byte
	IV         []byte
	KeyID      string // in the seal's own notation; not authenticated
	WrappedKey []byte // with envelope encryption: the data key, encrypted by the key service
	Mechanism  uint64
	Encoded    []byte // the whole BlobInfo message
}

// Foreign is a seal that can also decrypt values that Vault or OpenBao encrypted with the same seal.
type Foreign interface {
	// UnwrapForeign decrypts b.WrappedKey if it is set, and b.Ciphertext otherwise.
	UnwrapForeign(ctx context.Context, b Blob) ([]byte, error)
}
