package cli

import (
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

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

func checkStep(t *testing.T, s step, r result, released []string) {
	if released == nil {
		t.Errorf("%s is not recorded: run this test with -record", s.line)
		return
	}

	if lost := jsonshape.Lost(released, r.facts(s.maps)); len(lost) > 0 {
		t.Errorf("%s\nthe release had\n%s\ntoday has %s\n%s", s.line, strings.Join(lost, "\n"), r.exitFact(), r.output())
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
	released := recording{}
	releasedSandbox(t).play(t, steps, func(s step, r result) {
		hasFailed := r.code != 0
		if hasFailed != s.expectsFailure() || undefinedFlag.MatchString(r.output()) {
			t.Errorf("the release does not run %s as written: %s\n%s", s.line, r.exitFact(), r.stderr)
		}
		released[s.line] = r.facts(s.maps)
	})
	released.save(t, name)
}
