package restore

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/backup/offsite"
)

func TestChoicesAreCompleteComments(t *testing.T) {
	choices := []offsite.Snapshot{{URL: "s3://b/one.snap"}, {URL: "s3://b/a,b $x.snap"}}
	const helm = "\n#   helm upgrade <RELEASE> <CHART> -n vault --reuse-values --set server.restore.url="

	for namespace, want := range map[string]string{
		"":      "\n#   url = \"s3://b/one.snap\"\n#   url = \"s3://b/a,b $x.snap\"\n",
		"vault": helm + "s3://b/one.snap" + helm + `'s3://b/a\,b $x.snap'` + "\n",
	} {
		source := &Source{HelmNamespace: namespace}
		if got := source.describeChoices(choices); !strings.Contains(got, want) {
			t.Errorf("namespace %q:\n%s", namespace, got)
		}
	}
}

func TestChartIsNotToldToRemoveItsBlock(t *testing.T) {
	if got := (&Source{HelmNamespace: "vault"}).describeFreshStart(); strings.Contains(got, "remove") {
		t.Error(got)
	}
}
