package usertext

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
)

const certificateLabel = "CERTIFICATE"

// Purpose is what a certificate is trusted for. A TRUSTED CERTIFICATE block may allow or reject each.
type Purpose string

// The purposes, as the OIDs of their extended key usages.
const (
	AnyPurpose Purpose = "2.5.29.37.0"
	Servers    Purpose = "1.3.6.1.5.5.7.3.1"
	Clients    Purpose = "1.3.6.1.5.5.7.3.2"
)

// TrustedFor reports whether OpenSSL's trust settings in the block, if it has any, allow the purpose. System bundles use
// these settings to distrust a CA, so ignoring them would widen trust.
func (b Block) TrustedFor(p Purpose) bool {
	if len(b.trust) == 0 {
		return true
	}

	var settings struct {
		Trust  []asn1.ObjectIdentifier `asn1:"optional"`
		Reject []asn1.ObjectIdentifier `asn1:"optional,tag:0"`
	}
	if rest, err := asn1.Unmarshal(b.trust, &settings); err != nil || len(rest) > 0 {
		return false
	}

	covers := func(id asn1.ObjectIdentifier) bool {
		return Purpose(id.String()) == p || Purpose(id.String()) == AnyPurpose
	}
	if slices.ContainsFunc(settings.Reject, covers) {
		return false
	}
	if p == AnyPurpose && len(settings.Reject) > 0 {
		return false
	}
	return settings.Trust == nil || slices.ContainsFunc(settings.Trust, covers)
}

// Certificates returns the certificates in text that are trusted for the purpose. Like Blocks, it returns them along with an
// error about the first thing that it left out, such as a private key.
func Certificates(text string, p Purpose) ([]*x509.Certificate, error) {
	blocks, firstErr := Blocks(text)

	var certs []*x509.Certificate
	for n, b := range blocks {
		cert, err := x509.ParseCertificate(b.Bytes)
		switch {
		case b.Type != certificateLabel:
			err = fmt.Errorf("the PEM has a %q block, but only certificates are allowed here", b.Type)
		case err != nil:
			err = fmt.Errorf("certificate %d is malformed", n+1)
		case !b.TrustedFor(p):
			err = fmt.Errorf("the trust settings of certificate %d (TRUSTED CERTIFICATE) forbid this use: "+
				"to remove those settings, pass the certificate through openssl x509", n+1)
		default:
			certs = append(certs, cert)
		}
		firstErr = cmp.Or(firstErr, err)
	}
	return certs, firstErr
}

// CertPool returns the CAs in text. One usable certificate is enough, as for crypto/x509: leaving out the rest only narrows trust.
func CertPool(text string, p Purpose) (*x509.CertPool, error) {
	certs, err := Certificates(text, p)
	if len(certs) == 0 {
		return nil, fmt.Errorf("no PEM certificate can be used: %w", err)
	}

	pool := x509.NewCertPool()
	for _, c := range certs {
		pool.AddCert(c)
	}
	return pool, nil
}

// ParseKeyPair parses a certificate chain and its private key. Both may be the same text.
func ParseKeyPair(cert, key string) (tls.Certificate, error) {
	certPEM, certErr := PlainPEM(cert)
	keyPEM, keyErr := PlainPEM(key)
	defer clear(keyPEM)

	pair, err := tls.X509KeyPair(certPEM, keyPEM)
	if err == nil {
		return pair, nil
	}

	// An unreadable block explains the failure better than crypto/tls does.
	if keyErr != nil {
		return pair, fmt.Errorf("the key: %w", keyErr)
	}
	if certErr != nil {
		return pair, fmt.Errorf("the certificate: %w", certErr)
	}
	return pair, err
}

// PlainPEM is like Blocks, but encodes the result as PEM for other libraries.
func PlainPEM(text string) ([]byte, error) {
	blocks, err := Blocks(text)
	var out []byte
	for _, b := range blocks {
		out = append(out, pem.EncodeToMemory(&b.Block)...)
	}
	return out, err
}

// KeyPair reads a certificate chain and its private key from files.
func KeyPair(certFile, keyFile string) (tls.Certificate, error) {
	cert, err := ReadPEM(certFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := ReadPEM(keyFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	defer clear(key)
	return ParseKeyPair(string(cert), string(key))
}

// CRLs returns all CRLs in text, or an error: one that was skipped would lose revocations. It ignores certificates, because
// CAs publish both in one file.
func CRLs(text string) ([]*x509.RevocationList, error) {
	blocks, err := Blocks(text)
	if err != nil {
		return nil, err
	}

	var lists []*x509.RevocationList
	for _, b := range blocks {
		if _, err := x509.ParseCertificate(b.Bytes); err == nil {
			continue
		}
		if b.Type != "X509 CRL" {
			return nil, fmt.Errorf("the PEM has a %q block instead of an X509 CRL", b.Type)
		}

		list, err := parseCRL(b.Bytes)
		if err != nil {
			return nil, fmt.Errorf("CRL %d is malformed", len(lists)+1)
		}
		lists = append(lists, list)
	}

	if len(lists) == 0 {
		return nil, errors.New("the PEM has certificates, but no X509 CRL")
	}
	return lists, nil
}

// parseCRL also parses version 1, which openssl ca -gencrl writes without a crlnumber file, and crypto/x509 refuses.
func parseCRL(der []byte) (*x509.RevocationList, error) {
	var signed struct{ Body, Algorithm, Signature asn1.RawValue }
	if rest, err := asn1.Unmarshal(der, &signed); err != nil || len(rest) > 0 || len(signed.Body.Bytes) == 0 {
		return nil, errors.New("the CRL is malformed or has trailing data")
	}
	hasVersion := signed.Body.Bytes[0] == asn1.TagInteger
	if hasVersion {
		return x509.ParseRevocationList(der)
	}

	// Version 1 differs only in leaving out the version. Parse a copy that has one, and check signatures against the original.
	original := signed.Body.FullBytes
	signed.Body.FullBytes = nil // or Marshal would ignore Bytes
	version2 := []byte{asn1.TagInteger, 1, 1}
	signed.Body.Bytes = slices.Concat(version2, signed.Body.Bytes)
	versioned, err := asn1.Marshal(signed)
	if err != nil {
		return nil, err
	}

	list, err := x509.ParseRevocationList(versioned)
	if err != nil {
		return nil, err
	}
	list.Raw, list.RawTBSRevocationList = der, original
	return list, nil
}

// PublicKeyBlock returns the only readable block in text, for use as a public key or certificate that verifies signatures. It tolerates
// damage around that block, because earlier releases stored such text, and an ignored key only narrows trust.
func PublicKeyBlock(text string) (*pem.Block, error) {
	blocks, err := Blocks(text)
	switch {
	case len(blocks) == 0 || errors.Is(err, ErrEncrypted):
		return nil, err
	case len(blocks) > 1:
		return nil, fmt.Errorf("the value contains %d PEM blocks: provide each key as a separate entry", len(blocks))
	case !blocks[0].TrustedFor(AnyPurpose):
		return nil, errors.New("the certificate has trust settings (TRUSTED CERTIFICATE) that limit its use: " +
			"to remove those settings, pass the certificate through openssl x509")
	}
	return &blocks[0].Block, nil
}
