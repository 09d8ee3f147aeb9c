//go:build charts

package charts

import (
	"regexp"
	"testing"

	"github.com/strongroom/strongroom/internal/doctor"
)

func TestRecommendedChartAcceptsTheAdvisedSeal(t *testing.T) {
	report := doctor.Evaluate(doctor.Facts{Namespace: "vault", Recommended: "vault", Members: []doctor.Member{{Active: true, Local: &doctor.Local{}}}})
	fix := report.Check(doctor.Power).Findings[0].Fix
	seals := regexp.MustCompile(`'server.seals=(.*"file://(.*)/UNSEAL_KEY".*)'`).FindStringSubmatch(fix)
	if seals == nil {
		t.Fatal(fix)
	}

	testBehaviours(t, vault, []behaviour{{
		name: "the key is in the recovery Secret", values: "{recommended: true, server: {seals: " + seals[1] + "}}", file: "server-statefulset.yaml",
		want: map[string]string{container + ".volumeMounts[?(@.name=='recovery')].mountPath": seals[2]},
	}})
}
