package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

type step struct {
	line string
	maps []string
}

func (s step) isDirective() bool    { return strings.HasPrefix(s.line, "@") }
func (s step) expectsFailure() bool { return strings.HasPrefix(s.line, "! ") }

func loadScenarios(t *testing.T) map[string][]step {
	files, err := filepath.Glob("scenarios/*.txt")
	check(t, err)

	scenarios := map[string][]step{}
	for _, file := range files {
		scenarios[strings.TrimSuffix(filepath.Base(file), ".txt")] = loadSteps(t, file)
	}
	return scenarios
}

func loadSteps(t *testing.T, file string) (steps []step) {
	text, err := os.ReadFile(file)
	check(t, err)

	seen := map[string]bool{}
	for line := range strings.SplitSeq(string(text), "\n") {
		last := len(steps) - 1
		switch {
		case strings.HasPrefix(line, "# maps "):
			steps[last].maps = strings.Fields(line)[2:]

		case line == "", strings.HasPrefix(line, "#"):

		case seen[line]:
			t.Fatalf("%s repeats %q: append a comment that tells the steps apart", file, line)

		default:
			next := step{line: line}
			seen[line] = !next.isDirective()
			steps = append(steps, next)
		}
	}
	return steps
}
