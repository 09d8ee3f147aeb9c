package cli

import (
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/former"
	"github.com/strongroom/strongroom/test/helpers/jsonshape"
)

func TestScenarios(t *testing.T) {
	t.Parallel()
	for name, steps := range loadScenarios(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if *record {
				recordScenario(t, name, steps)
			}

			released := loadRecording(t, name)
			currentSandbox(t).play(t, steps, func(s step, r result) {
				checkStep(t, s, r, released[s.line])
				delete(released, s.line)
			})

			for line := range released {
				t.Errorf("%s is recorded, but is not a step: run this test with -record", line)
			}
		})
	}
}

func checkStep(t *testing.T, s step, r result, released map[string][]string) {
	releases := former.Releases()
	if latest := releases[len(releases)-1]; released[latest] == nil {
		t.Errorf("%s is not recorded for %s: run this test with -record -v", s.line, latest)
		return
	}

	facts := r.facts(s.maps)
	stale := slices.Clone(s.corrections)
	var broken []string
	for _, release := range releases {
		for _, fact := range jsonshape.Lost(released[release], facts) {
			lost := promise{release, fact}
			stale = slices.DeleteFunc(stale, func(p promise) bool { return p == lost })
			if !slices.ContainsFunc(s.corrections, lost.isPartOf) {
				broken = append(broken, release+" had "+fact)
			}
		}
	}

	if len(broken) > 0 {
		t.Errorf("%s\n%s\ntoday has %s\n%s", s.line, strings.Join(broken, "\n"), r.exitFact(), r.output())
	}
	for _, p := range stale {
		t.Errorf("%s does not differ from %s in %q: delete the correction", s.line, p.release, p.fact)
	}
}

// facts returns the exit code, and the shape of stdout if all of it is JSON.
func (r result) facts(maps []string) []string {
	facts := []string{r.exitFact()}
	decoder := json.NewDecoder(strings.NewReader(r.stdout))
	for documents := 0; ; documents++ {
		var document any
		err := decoder.Decode(&document)
		if errors.Is(err, io.EOF) {
			if documents == 1 {
				facts = append(facts, "documents: 1")
			}
			slices.Sort(facts)
			return slices.Compact(facts)
		}
		if err != nil {
			return facts[:1]
		}

		facts = append(facts, jsonshape.Of(document, maps...)...)
	}
}

func recordScenario(t *testing.T, name string, steps []step) {
	commands := loadRecording(t, "flags")
	released := recording{}
	for _, release := range former.Releases() {
		hasCommand := func(s step) bool {
			command := commandOf(s, commands)
			return command == "" || commands[command][release] != nil
		}
		if !slices.ContainsFunc(steps, func(s step) bool { return !s.isDirective() && hasCommand(s) }) {
			continue // its server may not even start with this scenario's settings
		}

		releasedSandbox(t, release).play(t, steps, func(s step, r result) {
			lacksFlag := undefinedFlag.MatchString(r.output())
			lacksFeature := r.code != 0 && !s.expectsFailure()
			switch {
			case !hasCommand(s):
			case lacksFlag, lacksFeature:
				t.Logf("%s cannot run %s: %s\n%s", release, s.line, r.exitFact(), r.stderr)
			default:
				released.add(s.line, release, r.facts(s.maps)...)
			}
		})
	}
	released.save(t, name)
}
