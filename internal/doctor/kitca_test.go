package doctor

import (
	"strings"
	"testing"
)

func TestKitCA(t *testing.T) {
	for state, fix := range map[string]string{
		"mistyped": "Correct TLS_CA",
		"unused":   "delete secret -n vault vault-tls-ca\n",
		"outdated": "operator setup -rewrite-kit",
	} {
		f := healthyPods()
		for _, m := range f.Members {
			m.Local.KitCA = state
		}

		findings := Evaluate(f).Check(Resources).Findings
		if len(findings) != 1 || !strings.Contains(findings[0].Fix, fix) {
			t.Errorf("%s: got %+v, want one finding with %q", state, findings, fix)
		}
	}
}
