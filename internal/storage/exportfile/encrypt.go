package exportfile

import (
	"errors"
	"fmt"
	"io"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/storage/seal"
)

// Recipients are the keys that an export is encrypted to. Any one of them can decrypt it.
type Recipients struct {
	age []age.Recipient
	pgp []seal.PGPKey
}

// maxRecipients bounds the encryption work of one export request.
const maxRecipients = 100

// ParseRecipients parses age recipients ("age1…"), or PGP keys in a format that ParsePGPKey accepts. An export cannot use both.
func ParseRecipients(ageKeys, pgpKeys []string) (Recipients, error) {
	var r Recipients
	switch {
	case len(ageKeys) > 0 && len(pgpKeys) > 0:
		return r, errors.New("provide age recipients or PGP keys, not both; a file can use only one type of encryption")
	case len(ageKeys)+len(pgpKeys) > maxRecipients:
		return r, fmt.Errorf("too many recipients: got %d, but the limit is %d", len(ageKeys)+len(pgpKeys), maxRecipients)
	}

	for i, text := range ageKeys {
		recipient, err := parseAge(text)
		if err != nil {
			return r, fmt.Errorf("age recipient %d is invalid; provide a public key, which begins with \"age1\"", i+1)
		}
		r.age = append(r.age, recipient)
	}

	for i, text := range pgpKeys {
		key, err := seal.ParsePGPKey(text)
		if err != nil {
			return r, fmt.Errorf("PGP key %d: %w", i+1, err)
		}
		r.pgp = append(r.pgp, key)
	}
	return r, nil
}

// parseAge parses an X25519 or a post-quantum hybrid age recipient.
func parseAge(text string) (age.Recipient, error) {
	//lint:ignore SA1019 most age keys are of this type
	if recipient, err := age.ParseX25519Recipient(text); err == nil {
		return recipient, nil
	}
	return age.ParseHybridRecipient(text)
}

// IsEmpty reports whether there are no recipients, in which case the export is not encrypted.
func (r Recipients) IsEmpty() bool { return len(r.age)+len(r.pgp) == 0 }

// Encrypt returns a writer that encrypts to w. Closing it finishes the encryption and leaves w open.
func (r Recipients) Encrypt(w io.Writer) (io.WriteCloser, error) {
	switch {
	case len(r.age) > 0:
		return age.Encrypt(w, r.age...)
	case len(r.pgp) > 0:
		return seal.EncryptStream(w, r.pgp)
	}
	return nopWriteCloser{w}, nil
}

type nopWriteCloser struct{ io.Writer }

func (nopWriteCloser) Close() error { return nil }
