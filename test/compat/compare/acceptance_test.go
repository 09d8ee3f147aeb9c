package compare

import (
	"errors"
	"regexp"
	"strings"
)

// An acceptance is a comment that allows differences from Vault, with the reason.
type acceptance struct {
	line   int
	paths  *regexp.Regexp
	when   string // the step must contain this
	reason string
	used   bool
}

var acceptanceStart = regexp.MustCompile(`^# (always )?differs `)

var acceptanceSyntax = regexp.MustCompile(`^# (?:always )?differs (.+?)(?: when (.+?))?: (\S+ .+)$`)

func parseAcceptance(number int, line string) (*acceptance, error) {
	m := acceptanceSyntax.FindStringSubmatch(line)
	if m == nil {
		return nil, errors.New("an accepted difference is written `# differs PATH,PATH [when TEXT]: REASON`")
	}
	var paths []string
	for path := range strings.SplitSeq(m[1], ",") {
		if path = strings.TrimSpace(path); path == "status" {
			return nil, errors.New("name the status that Strongroom returns, as in status=400")
		}
		paths = append(paths, strings.ReplaceAll(regexp.QuoteMeta(path), `\*`, `.*`))
	}
	pattern := regexp.MustCompile(`^(?:` + strings.Join(paths, "|") + `)(?:\.|$)`)
	return &acceptance{line: number, paths: pattern, when: m[2], reason: m[3]}, nil
}

// covers reports whether the acceptance names the difference's path or one above it. A status must be named exactly.
func (a *acceptance) covers(step string, d difference) bool {
	if d.fromRelease || !strings.Contains(step, a.when) {
		return false
	}
	if strings.HasPrefix(d.path, "status=") && !strings.Contains(a.paths.String(), d.path) {
		return false
	}
	return a.paths.MatchString(d.path)
}
