package usertext

import (
	"cmp"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// Reasons why Blocks omits a block.
var (
	ErrDamaged   = errors.New("is damaged or cut off: copy it again, from its BEGIN line to its END line")
	ErrEncrypted = errors.New("is an encrypted private key: decrypt it first, with openssl pkey -in FILE")
)

// maxPrivateKey fits an RSA key of 16,384 bits, in bytes. The time of a signature grows with the cube of the key's size,
// and nothing can interrupt it.
const maxPrivateKey = 10 << 10

// Block is a PEM block with a normalized type: CERTIFICATE, not TRUSTED CERTIFICATE.
type Block struct {
	pem.Block
	trust []byte // OpenSSL's trust settings, DER; empty if there are none
}

// blockFragment matches what is left of a block whose BEGIN line is lost or mistyped: a marker with any dash, or two lines of base64.
// It does not match headings such as "--BEGIN OUR CAS--", or fingerprints.
var blockFragment = regexp.MustCompile(`(?m)\p{Pd}(BEGIN|END) ([A-Z0-9]+ )*(CERTIFICATE|CRL|KEY|PKCS7|CMS)\b|` +
	`^[ \t]*[A-Za-z0-9+/]{64}([A-Za-z0-9+/]{12})?[ \t]*\n[ \t]*[A-Za-z0-9+/]*[g-zG-Z][A-Za-z0-9+/]*=*[ \t]*$`)

// Blocks returns the PEM blocks in text, which may have any form that PEM accepts. It ignores the text around them, and
// parameters such as EC PARAMETERS. Unlike encoding/pem, it skips no block silently: it returns the readable blocks, and an
// error about the first of the others. Errors quote nothing but labels.
func Blocks(text string) ([]Block, error) {
	var blocks []Block
	var firstErr error
	fail := func(n int, cause error) { firstErr = cmp.Or(firstErr, fmt.Errorf("PEM block %d %w", n, cause)) }

	for n, part := range strings.Split(string(PEM(text)), pemBegin) {
		after := []byte(part)
		if n > 0 { // part 0 is the text before the first block
			var decoded *pem.Block
			decoded, after = pem.Decode([]byte(pemBegin + part))
			if decoded == nil {
				fail(n, whyUnreadable(part))
				continue
			}

			if b, err := normalizeBlock(decoded); err != nil {
				fail(n, err)
			} else if !strings.HasSuffix(b.Type, " PARAMETERS") {
				blocks = append(blocks, b)
			}
		}

		if blockFragment.Match(after) { // the next block has lost its BEGIN line
			fail(n+1, ErrDamaged)
		}
	}

	if len(blocks) == 0 && firstErr == nil {
		firstErr = errors.New("there is no PEM block: a PEM block starts with a line such as -----BEGIN CERTIFICATE-----")
	}
	return blocks, firstErr
}

func whyUnreadable(part string) error {
	if strings.Contains(part, "Proc-Type:") { // the headers of an encrypted key do not survive indentation
		return ErrEncrypted
	}
	return ErrDamaged
}

// normalizeBlock normalizes a block's type, and rejects blocks that are too large or must be converted first.
func normalizeBlock(decoded *pem.Block) (Block, error) {
	b := Block{Block: *decoded}
	switch {
	case b.Type == "ENCRYPTED PRIVATE KEY" || strings.Contains(b.Headers["Proc-Type"], "ENCRYPTED"):
		return b, ErrEncrypted
	case strings.HasSuffix(b.Type, "PRIVATE KEY") && len(b.Bytes) > maxPrivateKey:
		return b, errors.New("is too large for a private key: use a key of at most 16,384 bits")
	case b.Type == "PKCS7" || b.Type == "CMS":
		return b, errors.New("is PKCS #7: convert it first, with openssl pkcs7 -print_certs -in FILE")
	case b.Type == "NEW CERTIFICATE REQUEST":
		b.Type = "CERTIFICATE REQUEST"
	case b.Type == "X509 CERTIFICATE":
		b.Type = certificateLabel
	case b.Type == "TRUSTED CERTIFICATE":
		var cert asn1.RawValue
		trust, err := asn1.Unmarshal(b.Bytes, &cert)
		if err != nil {
			return b, ErrDamaged
		}
		b.Type = certificateLabel
		b.Bytes = cert.FullBytes
		b.trust = trust
	}
	return b, nil
}

// OneBlock returns the only block in text.
func OneBlock(text string) (Block, error) {
	blocks, err := Blocks(text)
	if err != nil {
		return Block{}, err
	}
	if len(blocks) > 1 {
		return Block{}, fmt.Errorf("there are %d PEM blocks: provide only one", len(blocks))
	}
	return blocks[0], nil
}
