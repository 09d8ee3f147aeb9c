// Package charts checks both Helm charts against every release.
//
// testdata/CHART.yaml has sets of values that users have. testdata/CHART.txt records what each release rendered for them, and its
// default values, one fact per line. Today's chart may add facts. It must keep the recorded ones, unless exceptions_test.go says why not.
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
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/former"
)

var record = flag.Bool("record", false, "record the released charts from the git history")

var chartNames = []string{"vault", "vault-secrets-operator"}

// A valueSet is what one user passes to Helm.
type valueSet struct {
	Since  string         `json:"since"` // the first release that has these values; empty for all
	Values map[string]any `json:"values"`
}

func (s valueSet) releases(t *testing.T) []string {
	all := former.Releases()
	if s.Since == "" {
		return all
	}

	first := slices.Index(all, s.Since)
	if first < 0 {
		t.Fatalf("since: %s is not a release", s.Since)
	}
	return all[first:]
}

func valueSets(t *testing.T, chartName string) (sets map[string]valueSet) {
	readYAML(t, filepath.Join("testdata", chartName+".yaml"), &sets)
	return sets
}

func TestChartsKeepWhatReleasesRendered(t *testing.T) {
	if *record {
		recordReleases(t)
	}

	for _, name := range chartNames {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			lost, current := compareWithReleases(t, currentChart(t, name))

			for _, e := range exceptions[name] {
				if removed := e.removeFrom(lost, current); !removed {
					t.Errorf("the exception for %q no longer applies. Its reason was: %s", e.was, e.reason)
				}
			}
			if text := lost.String(); text != "" {
				t.Errorf("the chart has changed or removed what these releases had:\n%s", text)
			}
		})
	}
}

// compareWithReleases returns the recorded facts that are not true of c, and c's own facts for each set of values.
func compareWithReleases(t *testing.T, c chart) (lost recording, current map[string]facts) {
	recorded := readRecording(t, c.name)
	lost = recording{}
	current = map[string]facts{}

	for name, set := range valueSets(t, c.name) {
		current[name] = c.facts(t, set.Values)

		for _, release := range set.releases(t) {
			from := origin{release, name}
			if !recorded[from][inputFact(set.Values)] {
				t.Errorf("release %s has no recording of the set %s; run this test with -record", release, name)
				continue
			}

			lost[from] = recorded[from]
			maps.DeleteFunc(lost[from], func(fact string, _ bool) bool { return current[name][fact] })
		}
	}
	return lost, current
}

func recordReleases(t *testing.T) {
	sources := map[string]string{}
	for _, release := range former.Releases() {
		sources[release] = former.Sources(t, release)
	}

	for _, chartName := range chartNames {
		recorded := recording{}
		for name, set := range valueSets(t, chartName) {
			for _, release := range set.releases(t) {
				released := chart{chartName, filepath.Join(sources[release], "charts", chartName)}
				recorded[origin{release, name}] = released.facts(t, set.Values)
			}
		}
		writeRecording(t, chartName, recorded)
	}
}

// With --reuse-values, a release's defaults replace values.yaml. A value that was added later then looks like a null, and must not be refused.
func TestDefaultsOfReleasesCanBeReused(t *testing.T) {
	for _, name := range chartNames {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := currentChart(t, name)
			recorded := readRecording(t, name)
			sets := valueSets(t, name)

			for _, release := range former.Releases() {
				defaults := toJSON(recorded[origin{release, "defaults"}].defaultValues(t))
				defaults = strings.ReplaceAll(defaults, versionMask, "0.1.0")
				if err := os.WriteFile(filepath.Join(c.dir, "values.yaml"), []byte(defaults), 0o600); err != nil {
					t.Fatal(err)
				}

				t.Run(release, func(t *testing.T) { c.render(t, sets["all-components"].Values, "--is-upgrade") })
			}
		})
	}
}
