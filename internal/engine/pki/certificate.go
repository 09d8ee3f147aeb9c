package pki

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha1" // of a name of a key, by RFC 5280, 4.2.1.2: it protects nothing
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/hex"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	serialSize = 20 // bytes of a serial number: RFC 5280, 4.1.2.2
	// certPrefix: cert/<serial, hex> is a certificate that was issued here: the name of
	// its authority (authoritySize bytes), then DER.
	certPrefix = "cert/"
)

// newSerial is a random serial number: positive, and always of the same size, with
// 158 random bits.
func newSerial() *big.Int {
	b := make([]byte, serialSize)
	rand.Read(b) // never fails: crypto/rand
	b[0] = b[0]&0x7f | 0x40
	return new(big.Int).SetBytes(b)
}

// signer is an issuer ready to sign.
type signer struct {
	*issuer
	key   *key
	chain []*issuer // its own first
	urls  urls
}

// signers finds issuers with the keys that they sign with.
type signers struct {
	configs *configStore
	issuers *issuerStore
	keys    *keyStore
}

// signer is the issuer that ref names, ready to sign what usage says.
func (m *signers) signer(ctx context.Context, v storage.View, ref, usage string) (*signer, error) {
	i, err := m.issuers.issuer(ctx, v, ref)
	if err != nil {
		return nil, err
	}
	switch {
	case i.Key == "":
		return nil, engine.Invalidf("unable to use issuer %s: its private key is not in this mount", i.ID)
	case i.Revoked != 0:
		return nil, engine.Invalidf("unable to use issuer %s: it has been revoked", i.ID)
	case !i.may(usage):
		return nil, engine.Invalidf("unable to use issuer %s: its usage setting does not include %s", i.ID, usage)
	}
	s := &signer{issuer: i}
	if s.key, err = m.keys.key(ctx, v, i.Key); err != nil {
		return nil, err
	}
	if s.chain, err = m.issuers.chain(ctx, v, i); err != nil {
		return nil, err
	}
	c, err := m.configs.settings(ctx, v)
	if err != nil {
		return nil, err
	}
	s.urls, err = c.urlsOf(i)
	return s, err
}

// urlsOf are the URLs that certificates by i name.
func (c *config) urlsOf(i *issuer) (urls, error) {
	if i.URLs.empty() {
		return c.URLs.filled(c, i.ID)
	}
	return i.URLs.filled(c, i.ID)
}

// put writes the URLs into a certificate.
func (u urls) put(t *x509.Certificate) error {
	t.IssuingCertificateURL, t.CRLDistributionPoints, t.OCSPServer = u.Issuing, u.CRL, u.OCSP
	if len(u.Delta) == 0 {
		return nil
	}
	ext, err := freshestCRL(u.Delta)
	t.ExtraExtensions = append(t.ExtraExtensions, ext)
	return err
}

// signature is how the key of an issuer signs.
type signature struct {
	bits int64 // of the hash, for RSA: 256, 384, 512, or 0 for the usual one
	pss  bool  // for RSA
}

// signatureOptions has the parameters of a signature.
type signatureOptions struct {
	SignatureBits int64 `json:"signature_bits" help:"SHA-2 hash size for signatures by an RSA issuer: 256, 384 or 512. 0 means 256."`
	PSS           bool  `json:"use_pss" help:"Sign with PSS instead of PKCS #1 v1.5 if the issuer has an RSA key."`
}

func parseSignature(d engine.Data) (signature, error) {
	s := signature{d.Int("signature_bits"), d.Bool("use_pss")}
	return s, s.check()
}

func (s signature) check() error {
	switch s.bits {
	case 0, 256, 384, 512:
		return nil
	}
	return engine.Invalidf("unknown signature_bits %d: it must be 0, 256, 384 or 512", s.bits)
}

// algorithm is that of the signature by a key; 0 leaves it to the key.
func (s signature) algorithm(public crypto.PublicKey) x509.SignatureAlgorithm {
	if _, ok := public.(*rsa.PublicKey); !ok {
		return 0
	}
	switch {
	case s.bits == 384 && s.pss:
		return x509.SHA384WithRSAPSS
	case s.bits == 512 && s.pss:
		return x509.SHA512WithRSAPSS
	case s.pss:
		return x509.SHA256WithRSAPSS
	case s.bits == 384:
		return x509.SHA384WithRSA
	case s.bits == 512:
		return x509.SHA512WithRSA
	}
	return x509.SHA256WithRSA
}

// signatureAlgorithm is an algorithm, its name in the API, and the type of key that signs with it.
type signatureAlgorithm struct {
	id            x509.SignatureAlgorithm
	name, keyType string
}

var signatureAlgorithms = []signatureAlgorithm{
	{x509.SHA256WithRSA, "SHA256WithRSA", "rsa"}, {x509.SHA384WithRSA, "SHA384WithRSA", "rsa"}, {x509.SHA512WithRSA, "SHA512WithRSA", "rsa"},
	{x509.SHA256WithRSAPSS, "SHA256WithRSAPSS", "rsa"}, {x509.SHA384WithRSAPSS, "SHA384WithRSAPSS", "rsa"}, {x509.SHA512WithRSAPSS, "SHA512WithRSAPSS", "rsa"},
	{x509.ECDSAWithSHA256, "ECDSAWithSHA256", "ec"}, {x509.ECDSAWithSHA384, "ECDSAWithSHA384", "ec"}, {x509.ECDSAWithSHA512, "ECDSAWithSHA512", "ec"},
	{x509.PureEd25519, "Ed25519", "ed25519"}, {x509.PureEd25519, "PureEd25519", "ed25519"},
}

// parseAlgorithm finds a signature algorithm for a key by its name, in any case. An empty name leaves the choice to the key.
func parseAlgorithm(name string, public crypto.PublicKey) (x509.SignatureAlgorithm, error) {
	if name == "" {
		return 0, nil
	}
	var suitable []string
	for _, a := range signatureAlgorithms {
		if a.keyType != kindOf(public).name {
			continue
		}
		if strings.EqualFold(a.name, name) {
			return a.id, nil
		}
		suitable = append(suitable, a.name)
	}
	return 0, engine.Invalidf("unknown or unsuitable signature algorithm %q: this issuer's key can use %s", name, strings.Join(suitable, ", "))
}

// algorithmName is the API's name of an algorithm, or empty if it has none.
func algorithmName(id x509.SignatureAlgorithm) string {
	for _, a := range signatureAlgorithms {
		if a.id == id {
			return a.name
		}
	}
	return ""
}

// keyID names a public key in certificates: method 1 of RFC 5280, 4.2.1.2.
func keyID(public crypto.PublicKey) ([]byte, error) {
	if ec, ok := public.(*ecdsa.PublicKey); ok { // the bit string is the point, so ASN.1 is not needed
		if point, err := ec.Bytes(); err == nil {
			sum := sha1.Sum(point)
			return sum[:], nil
		}
	}
	der, err := x509.MarshalPKIXPublicKey(public)
	if err != nil {
		return nil, engine.Invalidf("unsupported key type: the key must be RSA, ECDSA or Ed25519")
	}
	var info struct {
		Algorithm pkix.AlgorithmIdentifier
		Key       asn1.BitString
	}
	if _, err := asn1.Unmarshal(der, &info); err != nil {
		return nil, fmt.Errorf("pki: public key: %w", err)
	}
	sum := sha1.Sum(info.Key.Bytes)
	return sum[:], nil
}

// sign completes t, a certificate for public, and signs it. It fails unless the result is valid under the issuer.
func (s *signer) sign(t *x509.Certificate, public crypto.PublicKey, how signature) (*x509.Certificate, error) {
	var err error
	t.SerialNumber = newSerial()
	if len(t.SubjectKeyId) == 0 {
		if t.SubjectKeyId, err = keyID(public); err != nil {
			return nil, err
		}
	}
	if err := s.urls.put(t); err != nil {
		return nil, err
	}
	t.SignatureAlgorithm = how.algorithm(s.key.Public())
	cert, err := createCertificate(t, s.cert, public, s.key)
	if err != nil {
		return nil, err
	}
	return cert, s.verify(cert)
}

// createCertificate signs t. A parse error is the client's too, because x509 validates name constraints only when it parses them.
func createCertificate(t, parent *x509.Certificate, public crypto.PublicKey, key crypto.Signer) (cert *x509.Certificate, err error) {
	der, err := x509.CreateCertificate(rand.Reader, t, parent, public, key)
	if err == nil {
		cert, err = x509.ParseCertificate(der)
	}
	if err != nil {
		return nil, engine.Invalidf("unable to create the certificate: %v", err)
	}
	return cert, nil
}

// verify refuses cert unless whoever trusts the top of the issuer's chain accepts it:
// path lengths and name constraints of all who stand above it hold, and the signature
// is right.
func (s *signer) verify(cert *x509.Certificate) error {
	chain := make([]*x509.Certificate, len(s.chain))
	for n, i := range s.chain {
		chain[n] = i.cert
	}
	at := time.Now()
	if at.Before(cert.NotBefore) {
		at = cert.NotBefore
	}
	if s.trust.covers(chain, cert, at) {
		return nil
	}
	if err := s.verifyChain(cert, at); err != nil {
		return engine.Invalidf("the certificate would not be valid under issuer %s: %v", s.ID, err)
	}
	if !cert.IsCA {
		s.trust.add(chain)
	}
	return nil
}

func (s *signer) verifyChain(cert *x509.Certificate, at time.Time) error {
	roots, between := x509.NewCertPool(), x509.NewCertPool()
	for n, i := range s.chain {
		if i.isRoot() || n == len(s.chain)-1 {
			roots.AddCert(i.cert)
		} else {
			between.AddCert(i.cert)
		}
	}
	shown := *cert // a copy: names that Go does not know, such as other_sans, are looked at by nobody
	shown.UnhandledCriticalExtensions = slices.DeleteFunc(slices.Clone(cert.UnhandledCriticalExtensions), func(id asn1.ObjectIdentifier) bool { return id.Equal(oidSAN()) })
	_, err := shown.Verify(x509.VerifyOptions{Roots: roots, Intermediates: between, CurrentTime: at, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	return err
}

// keep stores cert, so that it can be found and revoked by its serial number.
func keep(v storage.View, cert *x509.Certificate, authority string) error {
	name, err := hex.DecodeString(authority)
	if err != nil {
		return err
	}
	v.Put(certPrefix+hex.EncodeToString(cert.SerialNumber.Bytes()), append(name, cert.Raw...))
	return nil
}

// kept is what stands under a serial number, in hex: the certificate and its
// authority; nil if nothing does.
func kept(ctx context.Context, v storage.View, serial string) (*x509.Certificate, string, error) {
	if serial == "" {
		return nil, "", nil
	}
	e, err := v.Get(ctx, certPrefix+serial)
	if err != nil || !e.Exists() {
		return nil, "", err
	}
	if len(e.Value) < authoritySize {
		return nil, "", fmt.Errorf("pki: certificate %s is corrupt", serial)
	}
	cert, err := x509.ParseCertificate(e.Value[authoritySize:])
	if err != nil {
		return nil, "", fmt.Errorf("pki: certificate %s: %w", serial, err)
	}
	return cert, hex.EncodeToString(e.Value[:authoritySize]), nil
}
