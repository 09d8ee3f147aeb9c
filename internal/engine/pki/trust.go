package pki

import (
	"bytes"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"slices"
	"sync/atomic"
	"time"
)

// trust caches the last chain that verified an issuer's certificate, which saves one signature check per link.
type trust struct{ last atomic.Pointer[verifiedChain] }

// verifiedChain includes the period in which all its certificates are valid.
type verifiedChain struct {
	chain       []*x509.Certificate
	from, until time.Time
}

// covers reports whether the cached result also covers cert at that time. It assumes that cert's signature is valid.
func (t *trust) covers(chain []*x509.Certificate, cert *x509.Certificate, at time.Time) bool {
	if t == nil {
		return false
	}
	verified := t.last.Load()
	if verified == nil || !slices.Equal(verified.chain, chain) {
		return false
	}

	if !hasOnlySafeExtensions(cert) || cert.IsCA {
		return false
	}
	if at.Before(verified.from) || at.After(verified.until) || at.After(cert.NotAfter) {
		return false
	}

	hasSameSubject := func(c *x509.Certificate) bool { return bytes.Equal(c.RawSubject, cert.RawSubject) }
	return !slices.ContainsFunc(chain, hasSameSubject)
}

// add caches a verified chain, unless it constrains the certificates below it.
func (t *trust) add(chain []*x509.Certificate) {
	if t == nil {
		return
	}
	for _, c := range chain {
		if !hasOnlySafeExtensions(c) {
			return
		}
	}

	verified := &verifiedChain{chain: chain, from: chain[0].NotBefore, until: chain[0].NotAfter}
	for _, c := range chain[1:] {
		if c.NotBefore.After(verified.from) {
			verified.from = c.NotBefore
		}
		if c.NotAfter.Before(verified.until) {
			verified.until = c.NotAfter
		}
	}
	t.last.Store(verified)
}

// hasOnlySafeExtensions reports whether c has no extension that could fail verification:
// no name or policy constraints, and nothing unknown.
func hasOnlySafeExtensions(c *x509.Certificate) bool {
	for _, e := range c.Extensions {
		if !isSafeExtension(e) {
			return false
		}
	}
	return true
}

func isSafeExtension(e pkix.Extension) bool {
	if len(e.Id) == 4 && e.Id[:3].Equal(asn1.ObjectIdentifier{2, 5, 29}) {
		// Key identifiers, key usages, SANs, basic constraints and CRL locations.
		return slices.Contains([]int{14, 15, 17, 19, 31, 35, 37, 46}, e.Id[3])
	}
	return e.Id.Equal(asn1.ObjectIdentifier{1, 3, 6, 1, 5, 5, 7, 1, 1}) // Authority Information Access
}
