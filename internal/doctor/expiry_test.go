package doctor

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/observe/health"
)

const day = 24 * time.Hour

func TestSecretExpiry(t *testing.T) {
	const both = "warning secret_expired, warning secret_expiring"
	for name, c := range map[string]struct {
		want   string
		change func(*Facts)
	}{
		"both":                    {both, func(*Facts) {}},
		"no scan":                 {"unknown not_checked", func(f *Facts) { f.SecretExpiry = nil }},
		"an invalid date":         {"warning secret_expired", func(f *Facts) { f.SecretExpiry = &SecretExpiry{Invalid: 1} }},
		"old dates are accepted":  {"warning secret_expiring", func(f *Facts) { f.AcceptedWarnings = []string{"secret_expired"} }},
		"the clock has jumped":    {"warning clock_wrong", func(f *Facts) { f.ClockOffset = 365 * day }},
		"a weekend of downtime":   {both, func(f *Facts) { f.ClockOffset = 2 * day }},
		"the active node's clock": {"critical clock_wrong", func(f *Facts) { f.Members[0].ClockFault = &health.Fault{} }},
		"a standby's clock":       {"critical clock_wrong, " + both, func(f *Facts) { f.Members[1].ClockFault = &health.Fault{} }},
	} {
		f := healthy(3)
		f.SecretExpiry = &SecretExpiry{Expired: 1, Expiring: 2}
		c.change(&f)

		if got := codes(Evaluate(f)); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
