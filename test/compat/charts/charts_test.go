// Package charts checks both Helm charts against the previous release.
//
// testdata/CHART.yaml has sets of values that users have. testdata/CHART.txt records what the release rendered for them, and its
// default values, one fact per line. Today's chart may add facts, but must keep the recorded ones.
//
// After a release, or a change to the sets, record again from the git history:
//
//	go test ./test/compat/charts -record
package charts

import (
	"flag"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/former"
)

var record = flag.Bool("record", false, "record the released charts from the git history")

var chartNames = []string{"vault", "vault-secrets-operator"}

// valueSets returns what users pass to Helm, by name.
func valueSets(t *testing.T, chartName string) (sets map[string]map[string]any) {
	readYAML(t, filepath.Join("testdata", chartName+".yaml"), &sets)
	return sets
}

func TestChartsKeepWhatReleaseRendered(t *testing.T) {
	if *record {
		recordRelease(t)
	}

	for _, name := range chartNames {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := currentChart(t, name)
			recorded := readRecording(t, name)

			lost := recording{}
			for set, values := range valueSets(t, name) {
				if !recorded[set][inputFact(values)] {
					t.Errorf("the set %s has no recording; run this test with -record", set)
					continue
				}

				current := c.facts(t, values)
				lost[set] = recorded[set]
				maps.DeleteFunc(lost[set], func(fact string, _ bool) bool { return current[fact] })
			}

			if text := lost.String(); text != "" {
				t.Errorf("the chart has changed or removed what %s had:\n%s", former.Commit, text)
			}
		})
	}
}

func recordRelease(t *testing.T) {
	sources := former.Sources(t, former.Commit)

	for _, name := range chartNames {
		released := chart{name, filepath.Join(sources, "charts", name)}
		recorded := recording{}
		for set, values := range valueSets(t, name) {
			recorded[set] = released.facts(t, values)
		}
		writeRecording(t, name, recorded)
	}
}

// With --reuse-values, the release's defaults replace values.yaml. A value that was added later then looks like a null, and must not be refused.
func TestDefaultsOfReleaseCanBeReused(t *testing.T) {
	for _, name := range chartNames {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := currentChart(t, name)

			defaults := toJSON(readRecording(t, name)["defaults"].defaultValues(t))
			defaults = strings.ReplaceAll(defaults, versionMask, "0.1.0")
			if err := os.WriteFile(filepath.Join(c.dir, "values.yaml"), []byte(defaults), 0o600); err != nil {
				t.Fatal(err)
			}

			c.render(t, valueSets(t, name)["all-components"], "--is-upgrade")
		})
	}
}
