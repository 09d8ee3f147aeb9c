package ssh

import (
	"encoding/base64"
	"errors"
	"math/big"
	"regexp"
	"strings"

	"golang.org/x/crypto/ssh"
)

// Roles can sign DSA keys, but the SSH library no longer parses or encodes them. Signing needs only their bytes.
const (
	dsaKeyType         = "ssh-dss"
	dsaCertificateType = "ssh-dss-cert-v01@openssh.com"
)

// dsaKey is a DSA public key in its wire format.
type dsaKey []byte

func (k dsaKey) Type() string                        { return dsaKeyType }
func (k dsaKey) Marshal() []byte                     { return k }
func (k dsaKey) Verify([]byte, *ssh.Signature) error { return errors.ErrUnsupported }

// dsaLine matches the only key in a .pub file, after any comments.
var dsaLine = regexp.MustCompile(`^(?:#.*\n\s*)*ssh-dss[ \t]+(\S+).*$`)

// parseDSAKey parses a line from a .pub file, or a bare base64-encoded key. It returns false for any other type of key.
func parseDSAKey(text string) (dsaKey, bool) {
	encoded := strings.TrimSpace(text)
	if match := dsaLine.FindStringSubmatch(encoded); match != nil {
		encoded = match[1]
	}

	wire, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		return nil, false
	}

	var key struct {
		Type       string
		P, Q, G, Y *big.Int
	}
	if err := ssh.Unmarshal(wire, &key); err != nil {
		return nil, false
	}

	// SSH has only this size of DSA.
	return wire, key.Type == dsaKeyType && key.P.BitLen() == 1024 && key.Q.BitLen() == 160
}

// knownType gives a key a type that the library can put into a certificate.
type knownType struct{ ssh.PublicKey }

func (knownType) Type() string { return ssh.KeyAlgoED25519 }

// marshalCertificate returns the type and the wire format of c.
func marshalCertificate(c ssh.Certificate) (string, []byte) {
	if c.Key.Type() != dsaKeyType {
		return c.Type(), c.Marshal()
	}

	c.Key = knownType{c.Key}
	withoutType := c.Marshal()[len(wireString(c.Type())):]
	return dsaCertificateType, append(wireString(dsaCertificateType), withoutType...)
}

func wireString(s string) []byte { return ssh.Marshal(struct{ S string }{s}) }
