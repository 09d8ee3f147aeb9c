package pkihealth

import (
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/usertext"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

// test/compat/compare/scenarios/pki.cli runs the checks against real servers.

func merged(t *testing.T, text string) (Config, []string, error) {
	file, err := usertext.Object(text)
	if err != nil {
		t.Fatal(err)
	}
	c := Defaults()
	unknown, err := c.Merge(file)
	return c, unknown, err
}

func TestThresholds(t *testing.T) {
	c, unknown, err := merged(t, `{"ca_validity_period": {"root_expiry_warning": "200d", "root_expiry_critical": 86400}, "later": {}}`)
	if err != nil || len(unknown) != 1 {
		t.Fatal(unknown, err)
	}
	for days, want := range map[time.Duration]Status{1: Critical, 2: Warning, 200: Warning, 201: Informational, 731: OK} {
		if got := grade(c["ca_validity_period"], "root_expiry", func(d duration) bool { return days*24*time.Hour <= d.value() }); got != want {
			t.Errorf("%d days left: %s, want %s", days, got, want)
		}
	}
}

func TestBadSettingsAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		`{"tidy_last_run": true}`:                                   "must be an object",
		`{"tidy_last_run": {"enabled": "maybe"}}`:                   "true or false",
		`{"tidy_last_run": {"last_run_warning": "soon"}}`:           "tidy_last_run.last_run_warning: use a duration",
		`{"tidy_last_run": {"last_run": "1d"}}`:                     "unknown setting",
		`{"root_issued_leaves": {"certs_to_fetch": -1}}`:            "above 0",
		`{"crl_validity_period": {"crl_expiry_pct_critical": 100}}`: "from 1 to 99",
	} {
		if _, _, err := merged(t, text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}
