package template

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"io"
	"strings"
	texttemplate "text/template"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/strongroom/strongroom/internal/usertext"
)

const (
	maxCertificates = 512      // in a chain or a trust store
	maxKeyBytes     = 10 << 10 // enough for 16384-bit RSA; validating a larger key could run far past the deadline
)

// keystores makes and opens what Java and Windows read. The same arguments make the same bytes: what has to look random
// in a keystore is drawn from its secret contents, for a Secret that changed at every look would never be at rest.
func keystores(budget *budget) texttemplate.FuncMap {
	slow := func(make func() (string, error)) (string, error) {
		if _, err := budget.chargeIteration(); err != nil { // and the time
			return "", err
		}
		return make()
	}
	return texttemplate.FuncMap{
		"pkcs12": func(password, certificates, key any) (string, error) {
			return slow(func() (string, error) { return makePKCS12(textOf(password), textOf(certificates), textOf(key)) })
		},
		"pkcs12Trust": func(password, certificates any) (string, error) {
			return slow(func() (string, error) { return makePKCS12Trust(textOf(password), textOf(certificates)) })
		},
		"jks": func(password, certificates, key any) (string, error) {
			return slow(func() (string, error) { return makeJKS(textOf(password), textOf(certificates), textOf(key)) })
		},
		"jksTrust": func(password, certificates any) (string, error) {
			return slow(func() (string, error) { return makeJKS(textOf(password), textOf(certificates), "") })
		},
		"pemCertificates": func(v any) (string, error) { return pemOnly(textOf(v), "CERTIFICATE") },
		"pemCRLs":         func(v any) (string, error) { return pemOnly(textOf(v), "X509 CRL") },
		"pemLeaf":         pemLeaf,
		"pemChain":        pemChain,
	}
}

// drawn is a stream that looks random to who does not know the parts, and is the same for the same parts.
func drawn(parts ...string) io.Reader {
	hash := sha256.New()
	for _, part := range parts {
		_ = binary.Write(hash, binary.BigEndian, uint64(len(part)))
		hash.Write([]byte(part))
	}
	block, err := aes.NewCipher(hash.Sum(nil))
	if err != nil {
		panic(err) // the key has 32 bytes
	}
	return &stream{cipher.NewCTR(block, make([]byte, aes.BlockSize))}
}

type stream struct{ cipher.Stream }

func (s *stream) Read(p []byte) (int, error) {
	clear(p)
	s.XORKeyStream(p, p)
	return len(p), nil
}

// blocks are the PEM blocks of a type.
func blocks(text, kind string) []*pem.Block {
	var found []*pem.Block
	all, _ := usertext.Blocks(text) // a store without a damaged certificate only trusts less
	for _, block := range all {
		if block.Type == kind && block.TrustedFor(usertext.AnyPurpose) || kind == "PRIVATE KEY" && strings.HasSuffix(block.Type, kind) {
			found = append(found, &block.Block)
		}
	}
	return found
}

func certificatesOf(text string) ([]*x509.Certificate, error) {
	found := blocks(text, "CERTIFICATE")
	if len(found) == 0 || len(found) > maxCertificates {
		return nil, errors.New("the value must contain between 1 and 512 PEM certificates")
	}
	certificates := make([]*x509.Certificate, len(found))
	for i, block := range found {
		certificate, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, errors.New("the value contains an invalid PEM certificate")
		}
		certificates[i] = certificate
	}
	return certificates, nil
}

// privateKey reads a PEM key of PKCS#1, SEC 1 or PKCS#8.
func privateKey(text string) (any, error) {
	for _, block := range blocks(text, "PRIVATE KEY") {
		if len(block.Bytes) > maxKeyBytes {
			continue
		}
		if key, err := x509.ParsePKCS8PrivateKey(block.Bytes); err == nil {
			return key, nil
		}
		if key, err := x509.ParsePKCS1PrivateKey(block.Bytes); err == nil {
			return key, nil
		}
		if key, err := x509.ParseECPrivateKey(block.Bytes); err == nil {
			return key, nil
		}
	}
	return nil, errors.New("the value contains no valid PEM private key")
}

func makePKCS12(password, certificates, key string) (string, error) {
	chain, err := certificatesOf(certificates)
	if err != nil {
		return "", err
	}
	private, err := privateKey(key)
	if err != nil {
		return "", err
	}
	out, err := pkcs12.Modern.WithRand(drawn("pkcs12", password, certificates, key)).Encode(private, chain[0], chain[1:], password)
	if err != nil {
		return "", errors.New("cannot encode the key and certificates as PKCS#12")
	}
	return string(out), nil
}

func makePKCS12Trust(password, certificates string) (string, error) {
	chain, err := certificatesOf(certificates)
	if err != nil {
		return "", err
	}
	out, err := pkcs12.Modern.WithRand(drawn("trust", password, certificates)).EncodeTrustStore(chain, password)
	if err != nil {
		return "", errors.New("cannot encode the certificates as PKCS#12")
	}
	return string(out), nil
}

// makeJKS makes a keystore with the entry "certificate", or without a key a trust store.
func makeJKS(password, certificates, key string) (string, error) {
	chain, err := certificatesOf(certificates)
	if err != nil {
		return "", err
	}
	if len(password) < 6 {
		return "", errors.New("a JKS password must have at least six characters")
	}
	store := keystore.New(keystore.WithOrderedAliases(), keystore.WithCustomRandomNumberGenerator(drawn("jks", password, certificates, key)))
	entries := make([]keystore.Certificate, len(chain))
	for i, certificate := range chain {
		entries[i] = keystore.Certificate{Type: "X509", Content: certificate.Raw}
	}
	made := chain[0].NotBefore // not now: the same source makes the same bytes
	if key == "" {
		for i, entry := range entries {
			alias := "ca" + textOf(jsonOf(i))
			if err := store.SetTrustedCertificateEntry(alias, keystore.TrustedCertificateEntry{CreationTime: made, Certificate: entry}); err != nil {
				return "", errors.New("cannot encode the certificates as JKS")
			}
		}
	} else {
		private, err := privateKey(key)
		if err != nil {
			return "", err
		}
		encoded, err := x509.MarshalPKCS8PrivateKey(private)
		if err != nil {
			return "", errors.New("cannot encode the private key as PKCS#8")
		}
		entry := keystore.PrivateKeyEntry{CreationTime: made, PrivateKey: encoded, CertificateChain: entries}
		if err := store.SetPrivateKeyEntry("certificate", entry, []byte(password)); err != nil {
			return "", errors.New("cannot encode the key and certificates as JKS")
		}
	}
	var out bytes.Buffer
	if err := store.Store(&out, []byte(password)); err != nil {
		return "", errors.New("cannot encode the key and certificates as JKS")
	}
	return out.String(), nil
}

// pemOnly keeps the PEM blocks of a type.
func pemOnly(text, kind string) (string, error) {
	found := blocks(text, kind)
	if len(found) == 0 {
		return "", errors.New("the value contains no PEM block of type " + kind)
	}
	var out bytes.Buffer
	for _, block := range found {
		if err := pem.Encode(&out, block); err != nil {
			return "", errors.New("the value contains a PEM block that cannot be encoded")
		}
	}
	return out.String(), nil
}

func pemLeaf(v any) (string, error) {
	found := blocks(textOf(v), "CERTIFICATE")
	if len(found) == 0 {
		return "", errors.New("the value contains no PEM certificate")
	}
	return string(pem.EncodeToMemory(found[0])), nil
}

// pemChain is all certificates after the first; "" where there are none.
func pemChain(v any) (string, error) {
	found := blocks(textOf(v), "CERTIFICATE")
	if len(found) == 0 {
		return "", errors.New("the value contains no PEM certificate")
	}
	var out bytes.Buffer
	for _, block := range found[1:] {
		out.Write(pem.EncodeToMemory(block))
	}
	return out.String(), nil
}
