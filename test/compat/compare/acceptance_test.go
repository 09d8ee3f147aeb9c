package compare

import (
	"errors"
	"regexp"
	"slices"
	"strings"
)

// An acceptance is a comment that allows differences, with the reason: "# differs" from Vault, or "# corrects" a release.
type acceptance struct {
	line    int
	paths   *regexp.Regexp
	when    string // the step must contain this
	reason  string
	used    bool
	release string // the last release with the wrong result, or "" for Vault
}

var acceptanceStart = regexp.MustCompile(`^# (always )?(differs|corrects) `)

var acceptanceSyntax = regexp.MustCompile(`^# (?:always )?(?:differs|corrects (\w+)) (.+?)(?: when (.+?))?: (\S+ .+)$`)

func parseAcceptance(number int, line string) (*acceptance, error) {
	m := acceptanceSyntax.FindStringSubmatch(line)
	if m == nil || m[1] != "" && !slices.Contains(releases, m[1]) {
		return nil, errors.New("an accepted difference is written `# differs PATH,PATH [when TEXT]: REASON`, or with `corrects RELEASE` for `differs`")
	}
	var paths []string
	for path := range strings.SplitSeq(m[2], ",") {
		if path = strings.TrimSpace(path); path == "status" {
			return nil, errors.New("name the status that Strongroom returns, as in status=400")
		}
		paths = append(paths, strings.ReplaceAll(regexp.QuoteMeta(path), `\*`, `.*`))
	}
	pattern := regexp.MustCompile(`^(?:` + strings.Join(paths, "|") + `)(?:\.|$)`)
	return &acceptance{line: number, paths: pattern, when: m[3], reason: m[4], release: m[1]}, nil
}

// covers reports whether the acceptance names the difference's path or one above it. A status must be named exactly.
func (a *acceptance) covers(step string, d difference) bool {
	if !strings.Contains(step, a.when) || (a.release == "") != (d.release == "") || slices.Index(releases, d.release) > slices.Index(releases, a.release) {
		return false
	}
	if strings.HasPrefix(d.path, "status=") && !strings.Contains(a.paths.String(), d.path) {
		return false
	}
	return a.paths.MatchString(d.path)
}
