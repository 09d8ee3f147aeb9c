package doctor

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"strings"
	"time"
)

const (
	// issuerNotice leaves time to distribute a new root.
	issuerNotice = 90 * 24 * time.Hour
	// A CA that is valid for less than shortLivedCA is renewed by automation, perhaps at the last moment.
	// A mount's default maximum TTL, 32 days, is above it, because owners get that lifetime by accident.
	shortLivedCA = 30 * 24 * time.Hour
)

// Issuer is a PKI issuer of the root namespace that can sign certificates, and has not been replaced.
type Issuer struct {
	Mount    string // with a final slash
	ID, Name string
	Chain    []*x509.Certificate // its own first
}

func (f Facts) checkIssuers(c *Check) {
	if f.IssuersError != nil {
		c.add(Unknown, "not_checked", rerun, "The check of PKI issuers failed: %v", f.IssuersError)
		return
	}

	for _, i := range f.Issuers {
		cert := i.firstDue(f.Now)
		if cert == nil {
			continue
		}

		subject := fmt.Sprintf("The PKI issuer %s in %s", cmp.Or(i.Name, i.ID), i.Mount)
		if cert != i.Chain[0] {
			subject += fmt.Sprintf(" has the CA %.64q in its chain, which", cert.Subject.CommonName)
		}
		verb := "expires"
		if f.Now.After(cert.NotAfter) {
			verb = "expired"
		}
		c.addEffect(f.clockCause(), Warning, "issuer_expiry", i.replace(),
			"%s %s at %s", subject, verb, cert.NotAfter.UTC().Format(time.RFC3339))
	}

	if len(f.Issuers) > 0 {
		c.Summary += " No PKI issuer in use in the root namespace is due for replacement, judged by the chain in its mount."
	}
}

// firstDue returns the certificate in the chain that must be replaced first, or nil if none is due.
func (i Issuer) firstDue(now time.Time) (first *x509.Certificate) {
	for _, cert := range i.Chain {
		if cert.NotAfter.Sub(now) >= replacementNotice(cert) {
			continue
		}
		if first == nil || cert.NotAfter.Before(first.NotAfter) {
			first = cert
		}
	}
	return first
}

// replacementNotice returns how long before its expiry a CA is due.
func replacementNotice(cert *x509.Certificate) time.Duration {
	lifetime := cert.NotAfter.Sub(cert.NotBefore)
	if lifetime < shortLivedCA {
		return 0
	}
	return min(issuerNotice, lifetime/5)
}

// replace has no command that retires the issuer, because pasting one too early would stop all issuance.
func (i Issuer) replace() string {
	mount := i.Mount
	if strings.IndexAny(mount, "- ") == 0 {
		mount = "/" + mount // the CLI would see a flag, or trim the space
	}

	return "vault read " + quote(mount+"issuer/"+i.ID) + "\n" +
		"# Create a new CA and distribute it, as docs/guides/pki.md describes. Then:\n" +
		"vault write " + quote(mount+"config/issuers") + " default=<NEW_ISSUER>" +
		"  # also change each role whose issuer_ref names the old one\n" +
		"# If nothing needs the old issuer, remove issuing-certificates from its usage instead"
}
