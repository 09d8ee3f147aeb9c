package tlssecret

import (
	"crypto/x509"
	"errors"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing/builddate"
)

// The clock may be wrong, and on a single machine the API server shares it. So the validity of a new certificate
// covers both what the clock says and the binary's build date, which is certainly in the past, as far as maxSpan allows.

// ErrClock means that the clock is too far from the known dates to issue anything.
var ErrClock = errors.New("tlssecret: no certificate was issued, because this machine's clock may be wrong")

// appleLimit is a day less than the longest validity that macOS and iOS accept in a server certificate.
const appleLimit = 824 * 24 * time.Hour

// maxSpan returns the longest time from a certificate's NotBefore to its NotAfter. A Valid beyond appleLimit
// gets that much room for backdating.
func (r Request) maxSpan() time.Duration {
	if r.Valid+skew > appleLimit {
		return r.Valid + appleLimit
	}
	return appleLimit
}

// validFrom returns the start of a new certificate or CA, which must be valid after a clock that is ahead is corrected.
func (r Request) validFrom() time.Time {
	return builddate.Earliest(r.Built)
}

// notBefore returns the start of a server certificate that expires at notAfter.
func (r Request) notBefore(notAfter time.Time) time.Time {
	start := r.validFrom().Add(-skew)
	if notAfter.Sub(start) > r.maxSpan() {
		return notAfter.Add(-r.maxSpan())
	}
	return start
}

// validUntil returns the expiry of the certificate that replaces old, which may be nil. A clock that is behind must not shorten it.
func (r Request) validUntil(now time.Time, old *x509.Certificate) time.Time {
	until := now.Add(r.Valid)
	if old == nil || r.Force || until.After(old.NotAfter) {
		return until
	}

	// No certificate that is valid now can last that long, so old was issued while the clock was ahead.
	if old.NotAfter.Sub(now)+skew > r.maxSpan() {
		return until
	}
	return old.NotAfter
}

// WithoutBackdating returns a copy of cert that starts when Ensure issued it, so that its lifetime is the configured one.
// It returns any other certificate unchanged.
func WithoutBackdating(cert *x509.Certificate, now time.Time) *x509.Certificate {
	issued, err := time.Parse(time.RFC3339, cert.Subject.SerialNumber)
	if err != nil || !HasGeneratedIssuer(cert) || now.Before(issued) {
		return cert
	}

	copied := *cert
	copied.NotBefore = issued
	return &copied
}
