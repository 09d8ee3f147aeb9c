//go:build release

package compare

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestCapabilities compares who may send each method to each route that Strongroom describes.
func TestCapabilities(t *testing.T) {
	binary := ourBinary(t)
	api := describeAPI(t, binary)
	ours := probeAPI(t, binary, api, func(string) bool { return true })
	vaults := probeAPI(t, os.Getenv("COMPARE_VAULT"), api, func(key string) bool { return !ours[key].unsupported })
	explanations := readExplanations(t)

	var total score
	for _, probe := range slices.Sorted(maps.Keys(vaults)) {
		if ours[probe].callers == vaults[probe].callers {
			total.same++
			continue
		}

		difference := fmt.Sprintf("%s: %s; Vault: %s", probe, ours[probe].callers, vaults[probe].callers)
		i := slices.IndexFunc(explanations, func(e explanation) bool { return e.pattern.MatchString(difference) })
		if i < 0 {
			total.faulty++
			t.Error(difference)
			continue
		}

		total.accepted++
		explanations[i].used = true
		if os.Getenv("COMPARE_ACCEPTED") != "" {
			fmt.Printf("accepted: %s\n          %s\n", difference, explanations[i].reason)
		}
	}

	for _, e := range explanations {
		if !e.used {
			t.Errorf("%s:%d: this difference no longer occurs: remove it", differencesFile, e.line)
		}
	}
	fmt.Printf("capabilities on %d routes: %v\n", len(api.routes), total)

	for probe := range vaults {
		route := strings.Fields(probe)[2]
		if api.sudo[route] && !strings.Contains(ours[probe].callers, "+sudo") {
			t.Errorf("OpenAPI says that %s needs sudo, but it admits %s", probe, ours[probe].callers)
		}
	}

	for _, route := range api.routes {
		_, isKnown := withoutObject[route]
		if !isKnown && strings.Contains(ours["POST existing "+route].callers, "create") {
			t.Errorf("create allows a write to an existing %s: fix the route, or add its object to %s", route, objectsFile)
		}
	}
}

// withoutObject says why a route that tells create from update has no existing object.
var withoutObject = map[string]string{
	"database/static-roles/{name}": "it needs a database",
	"sys/mounts/auth/{path}":       "every write to it is invalid",
	"sys/namespaces/{path}":        "it needs Vault Enterprise",
}

const differencesFile = "capabilities/differences.txt"

// An explanation is a line of differencesFile, with the comment above it.
type explanation struct {
	line    int
	pattern *regexp.Regexp
	reason  string
	used    bool
}

func readExplanations(t *testing.T) (all []explanation) {
	syntax := strings.NewReplacer(`\*`, `[^ :;]*`, `\(`, `(`, `\|`, `|`, `\)`, `)`)
	reason := ""
	for i, line := range strings.Split(string(must(os.ReadFile(differencesFile))(t)), "\n") {
		switch {
		case line == "":
			reason = ""
		case line[0] == '#':
			reason = strings.TrimSpace(reason + line[1:])
		case reason == "":
			t.Fatalf("%s:%d: give the reason in a comment above this line", differencesFile, i+1)
		default:
			pattern := must(regexp.Compile("^" + syntax.Replace(regexp.QuoteMeta(line)) + "$"))(t)
			all = append(all, explanation{line: i + 1, pattern: pattern, reason: reason})
		}
	}
	return all
}
