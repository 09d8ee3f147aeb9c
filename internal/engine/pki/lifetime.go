package pki

import (
	"crypto/x509"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
)

// lifetime is how long a certificate is asked to live, and may.
type lifetime struct {
	ttl      time.Duration // asked for; 0: usual
	until    string        // or the end that is asked for
	usual    time.Duration
	fromRole bool          // usual is the role's ttl, not the mount's default
	most     time.Duration // 0: no limit
	anyUntil bool          // until is not held to most: an operator says it
	latest   time.Time     // not_after of the role, which no request can exceed; zero: none
	before   time.Duration // the certificate begins so long before now
}

// lifetimeFields are the parameters of a certificate's life.
func lifetimeFields() []engine.Field {
	return []engine.Field{
		{Name: "ttl", Type: engine.Duration, Help: "Lifetime of the certificate."},
		{Name: "not_after", Help: "When the certificate expires, as YYYY-MM-ddTHH:MM:SSZ."},
	}
}

// parseLifetime is the life that a request asks for, by the limits of its mount.
func parseLifetime(req *engine.Request) (lifetime, error) {
	l := lifetime{ttl: req.Data.Duration("ttl"), until: req.Data.String("not_after"), usual: req.Mount.DefaultTTL, most: req.Mount.MaxTTL, before: 30 * time.Second}
	if req.Data.Has("not_before_duration") {
		l.before = req.Data.Duration("not_before_duration")
	}
	if l.ttl != 0 && l.until != "" {
		return l, engine.Invalidf("ttl and not_after both set the expiry: remove one of them")
	}
	return l, nil
}

// period is the life of a certificate that is made now, and what the caller should know of it.
func (l lifetime) period(now time.Time) (from, to time.Time, warnings []string, err error) {
	from = now.Add(-l.before)
	if l.until != "" {
		if to, err = time.Parse(time.RFC3339, l.until); err != nil {
			return from, to, nil, engine.Invalidf("unable to parse not_after: it must be of the form YYYY-MM-ddTHH:MM:SSZ")
		}
		if !to.After(now) {
			return from, to, nil, engine.Invalidf("not_after %s is in the past", l.until)
		}
		if limit := now.Add(l.most); !l.anyUntil && l.most > 0 && to.After(limit) {
			warnings = append(warnings, fmt.Sprintf("not_after %s is too late and was capped: the max_ttl of the role or mount is %s", l.until, l.most))
			to = limit
		}
		return from, to, warnings, nil
	}
	ttl := l.ttl
	if ttl == 0 {
		ttl = l.usual
	}
	if l.most > 0 && ttl > l.most {
		if l.ttl > 0 || l.fromRole {
			warnings = append(warnings, fmt.Sprintf("ttl %s was shortened to %s, the max_ttl of the role or mount", ttl, l.most))
		}
		ttl = l.most
	}
	return from, now.Add(ttl), warnings, nil
}

// within sets the life of t, in whole seconds as certificates have it, and holds it to that of its issuer as behavior says.
func (l lifetime) within(t *x509.Certificate, parent *x509.Certificate, behavior string) (warnings []string, err error) {
	if t.NotBefore, t.NotAfter, warnings, err = l.period(time.Now().Truncate(time.Second)); err != nil {
		return nil, err
	}
	if !l.latest.IsZero() && t.NotAfter.After(l.latest) {
		end := l.latest.UTC().Format(time.RFC3339)
		if !l.latest.After(time.Now()) {
			return nil, engine.Invalidf("the role's not_after %s is in the past: update the role before you issue more certificates", end)
		}
		t.NotAfter, warnings = l.latest, append(warnings, "the certificate expires at "+end+", which is the role's not_after")
	}
	if parent == nil || !t.NotAfter.After(parent.NotAfter) {
		return warnings, nil
	}
	switch behavior {
	case outlivePermit:
	case outliveTruncate:
		t.NotAfter = parent.NotAfter
		warnings = append(warnings, "the certificate's lifetime was shortened, because its issuer expires at "+parent.NotAfter.UTC().Format(time.RFC3339))
	default:
		return nil, engine.Invalidf("the certificate would expire at %s, but its issuer expires earlier, at %s: request a shorter ttl, renew the issuer, or set the issuer's leaf_not_after_behavior to truncate",
			t.NotAfter.UTC().Format(time.RFC3339Nano), parent.NotAfter.UTC().Format(time.RFC3339Nano))
	}
	return warnings, nil
}
