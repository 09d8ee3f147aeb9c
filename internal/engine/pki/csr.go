package pki

import (
	"crypto"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/usertext"
)

// maxBundle bounds what is parsed as PEM, in bytes.
const maxBundle = 1 << 20

const maxRSABits = 8192

func badRSASize(bits int) error {
	return engine.Invalidf("RSA keys < 2048 bits or > 8192 bits are not supported: the CSR's key has %d bits", bits)
}

// parseCSR reads a request for a certificate, and makes sure that who made it has the key.
func parseCSR(text string) (*x509.CertificateRequest, error) {
	if text == "" {
		return nil, engine.Invalidf("\"csr\" is empty")
	}
	if len(text) > maxBundle {
		return nil, engine.Invalidf("csr exceeds the limit of %d bytes", maxBundle)
	}
	blocks, err := usertext.Blocks(text)
	if err != nil && !errors.Is(err, usertext.ErrEncrypted) { // openssl req may write the key into the same file
		return nil, engine.Invalidf("csr: %v", err)
	}
	at := slices.IndexFunc(blocks, func(b usertext.Block) bool { return b.Type == "CERTIFICATE REQUEST" })
	if at < 0 {
		return nil, engine.Invalidf("csr has no CERTIFICATE REQUEST block: create one with openssl req -new")
	}
	csr, err := x509.ParseCertificateRequest(blocks[at].Bytes)
	if err != nil {
		return nil, engine.Invalidf("certificate request could not be parsed")
	}
	if kindOf(csr.PublicKey).name == "" {
		return nil, engine.Invalidf("the CSR's key type is not supported: it must be RSA, ECDSA (P-224 to P-521) or Ed25519")
	}
	if k := kindOf(csr.PublicKey); k.name == "rsa" && k.bits > maxRSABits { // first: the cost of verifying grows with the square of the size
		return nil, badRSASize(k.bits)
	}
	if err := csr.CheckSignature(); err != nil {
		return nil, engine.Invalidf("request signature invalid: the CSR is not signed by its own key")
	}
	return csr, nil
}

// namesOf are the alternative names that a request asks for, and its user IDs.
func namesOf(csr *x509.CertificateRequest) (*names, error) {
	n := &names{common: csr.Subject.CommonName, dns: csr.DNSNames, emails: csr.EmailAddresses, ips: csr.IPAddresses, uris: csr.URIs, serial: csr.Subject.SerialNumber}
	var strange bool
	if n.other, strange = othersOf(csr.Extensions); strange {
		return nil, engine.Invalidf("the CSR has an unsupported type of alternative name: use DNS, e-mail, IP, URI or otherName (an otherName must have a UTF8String value)")
	}
	for _, a := range csr.Subject.Names {
		if text, ok := a.Value.(string); ok && a.Type.Equal(oidUserID()) {
			n.userIDs = append(n.userIDs, text)
		}
	}
	return n, nil
}

// isCA says whether a request asks to be a certificate authority.
func isCA(csr *x509.CertificateRequest) bool {
	for _, e := range csr.Extensions {
		if e.Id.Equal(asn1.ObjectIdentifier{2, 5, 29, 19}) {
			var c struct {
				IsCA       bool `asn1:"optional"`
				MaxPathLen int  `asn1:"optional,default:-1"`
			}
			if rest, err := asn1.Unmarshal(e.Value, &c); err != nil || len(rest) > 0 || c.IsCA {
				return true // what cannot be read is not taken for harmless
			}
		}
	}
	return false
}

// bundle is what a text of PEM holds.
type bundle struct {
	certs  []*x509.Certificate
	keys   []crypto.Signer
	hasCRL bool
}

// parseBundle reads certificates and private keys in PEM, in any order. It ignores CRLs.
func parseBundle(text string) (*bundle, error) {
	if len(text) > maxBundle {
		return nil, engine.Invalidf("the bundle exceeds the limit of %d bytes", maxBundle)
	}
	blocks, err := usertext.Blocks(text)
	if err != nil {
		return nil, engine.Invalidf("%v", err)
	}
	out := &bundle{}
	for _, block := range blocks {
		switch {
		case block.Type == "CERTIFICATE":
			c, err := x509.ParseCertificate(block.Bytes)
			if err != nil {
				return nil, engine.Invalidf("certificate %d of the bundle could not be parsed", len(out.certs)+1)
			}
			if !slices.ContainsFunc(out.certs, c.Equal) {
				out.certs = append(out.certs, c)
			}
		case strings.HasSuffix(block.Type, "PRIVATE KEY"):
			k, err := parsePrivate(block.Bytes)
			clear(block.Bytes)
			if err != nil {
				return nil, err
			}
			out.keys = append(out.keys, k)
		case block.Type == "X509 CRL":
			out.hasCRL = true
		default:
			return nil, engine.Invalidf("the bundle contains a PEM block that is neither a certificate nor a private key")
		}
	}
	if len(out.certs)+len(out.keys) == 0 {
		return nil, engine.Invalidf("the PEM data contains only CRLs: provide certificates or private keys")
	}
	return out, nil
}
