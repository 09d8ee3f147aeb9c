package partialwrites

import (
	"flag"
	"regexp"
	"runtime/debug"
	"strings"
	"testing"
)

var seed = flag.Uint64("seed", 1, "selects the generated values and the order of writes")

func TestWriteChangesNoOtherField(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(800)) // the heap is small, and the test decodes many responses

	file := readYAML[struct {
		Setup   []step
		Values  map[string][]any // for the fields of all objects
		Objects []*object
	}](t, "objects.yaml")

	s := startServer(t)
	routes := readRoutes(t, s)
	s.run(t, file.Setup)

	var checkers []*checker
	for _, o := range file.Objects {
		c := newChecker(t, s, o, routes, file.Values)
		checkers = append(checkers, c)

		name := strings.NewReplacer("/$NAME", "", "/$", "-", "/", "-").Replace(o.Path + " " + o.Variant)
		t.Run(strings.TrimSpace(name), c.check)
	}

	t.Run("coverage", func(t *testing.T) { checkCoverage(t, routes, checkers) })
}

// checkCoverage fails for a route or field that no object tests.
func checkCoverage(t *testing.T, routes map[string]route, checkers []*checker) {
	tested := map[string]fields{}
	for _, c := range checkers {
		for _, w := range c.writers {
			for _, name := range w.names {
				outer, _, _ := strings.Cut(name, ".")
				tested[w.route.path] = merge(tested[w.route.path], fields{outer: true})
			}
		}
	}
	t.Logf("%d of %d routes update an object", len(tested), len(routes))

	actions := findActions(t, routes)
	for _, path := range sortedKeys(routes) {
		if actions[path] == (tested[path] != nil) {
			t.Errorf("%s must be in exactly one of objects.yaml and actions.yaml", path)
			continue
		}

		for name := range routes[path].parameters {
			if !actions[path] && tested[path][name] == nil {
				t.Errorf("%s: every variant omits %s", path, name)
			}
		}
	}
}

// findActions returns the routes that actions.yaml lists.
func findActions(t *testing.T, routes map[string]route) map[string]bool {
	actions := map[string]bool{}
	for _, patterns := range readYAML[map[string]string](t, "actions.yaml") {
		for pattern := range strings.FieldsSeq(patterns) {
			listed := regexp.MustCompile("^(" + strings.ReplaceAll(pattern, "*", `\*`) + ")$")
			before := len(actions)
			for path := range routes {
				if listed.MatchString(path) {
					actions[path] = true
				}
			}

			if len(actions) == before {
				t.Errorf("actions.yaml: %s matches no route of its own: remove it", pattern)
			}
		}
	}
	return actions
}
