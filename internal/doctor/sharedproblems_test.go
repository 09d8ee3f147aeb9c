package doctor

import (
	"strings"
	"testing"
	"time"
)

func TestSharedProblemIsOneFinding(t *testing.T) {
	for want, change := range map[string]func(*Member){
		"warning audit_failing":           func(m *Member) { m.Local.Audit = append(m.Local.Audit, AuditDevice{Path: "b/", Error: m.ID}) },
		"unknown audit_unconfirmed":       func(m *Member) { m.Local.Audit[0].Unconfirmed = true },
		"warning certificate_expiry":      func(m *Member) { m.Local.Certificates = []Reading{{m.ID + ".crt", Warning, "expires at noon"}} },
		"warning clock_skew":              func(m *Member) { m.Skew = time.Minute },
		"warning emergency_token_enabled": func(m *Member) { m.Local.Access = &NodeAccess{EmergencySetting: true, EmergencyFiles: []string{"/t"}} },
	} {
		f := healthy(3)
		change(&f.Members[1])
		change(&f.Members[2])

		if got := codes(Evaluate(f)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestSharedProblemHasItsHighestSeverity(t *testing.T) {
	f := healthy(3)
	failing := AuditDevice{Path: "b/", Error: "full"}
	f.Members[0].Local.Audit = append(f.Members[0].Local.Audit, failing)
	f.Members[1].Local.Audit = []AuditDevice{failing, {Path: "udp/", Unconfirmed: true}}

	found := Evaluate(f).Check(Audit).Findings
	if len(found) != 1 || found[0].Severity != Critical || !strings.Contains(found[0].Message, "n0, n1") {
		t.Errorf("the findings are %+v", found)
	}
}

func TestCertificateAdviceFollowsTheIssuer(t *testing.T) {
	for _, c := range []struct {
		recommended string
		issuer      TLSIssuer
		want        string
	}{
		{"prod", "", "cronjob/prod-tls "},
		{"", IssuedByChart, "cronjob/prod-tls "},
		{"prod", IssuedByOther, "create secret tls"},
	} {
		f := Facts{Namespace: "vault", Recommended: c.recommended}
		m := Member{Address: "prod-1.prod-internal:8201", Local: &Local{TLSIssuer: c.issuer}}

		if fix := f.commands().replaceCertificate(m); !strings.Contains(fix, c.want) {
			t.Errorf("%+v: the advice is %q", c, fix)
		}
	}
}
