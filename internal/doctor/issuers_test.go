package doctor

import (
	"crypto/x509"
	"errors"
	"testing"
	"time"
)

func TestIssuerNotice(t *testing.T) {
	const year = 365 * day
	ca := func(lifetime, left time.Duration) *x509.Certificate {
		return &x509.Certificate{NotBefore: time.Now().Add(left - lifetime), NotAfter: time.Now().Add(left)}
	}

	for name, c := range map[string]struct {
		chain []*x509.Certificate
		warns bool
	}{
		"91 days of ten years":           {[]*x509.Certificate{ca(10*year, 91*day)}, false},
		"89 days of ten years":           {[]*x509.Certificate{ca(10*year, 89*day)}, true},
		"a week of the default lifetime": {[]*x509.Certificate{ca(32*day, 7*day)}, false},
		"6 days of the default lifetime": {[]*x509.Certificate{ca(32*day, 6*day)}, true},
		"short-lived":                    {[]*x509.Certificate{ca(day, time.Minute)}, false},
		"short-lived and not renewed":    {[]*x509.Certificate{ca(day, -time.Minute)}, true},
		"the root expires first":         {[]*x509.Certificate{ca(5*year, year), ca(10*year, 60*day)}, true},
		"the root of a short-lived CA":   {[]*x509.Certificate{ca(day, time.Hour), ca(10*year, 60*day)}, true},
	} {
		f := healthy(3)
		f.Issuers = []Issuer{{Mount: "pki/", ID: "id", Chain: c.chain}}

		if got := codes(Evaluate(f)); (got == "warning issuer_expiry") != c.warns {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestIssuersInDoubt(t *testing.T) {
	f := healthy(3)
	f.Issuers = []Issuer{{Chain: []*x509.Certificate{{NotAfter: f.Now.Add(-day)}}}}
	f.ClockOffset = 365 * day
	if got := codes(Evaluate(f)); got != "warning clock_wrong" {
		t.Errorf("after a jump of the clock, got %q", got)
	}

	f = healthy(3)
	f.IssuersError = errors.New("damaged")
	f.OverdueLeases = 1
	if got := codes(Evaluate(f)); got != "unknown not_checked, warning revocation_overdue" {
		t.Errorf("after an error, got %q", got)
	}
}
