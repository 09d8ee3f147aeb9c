package doctor

import (
	"slices"
	"strings"
)

// sharedProblem is one cause that several members may report, such as a certificate that they all serve.
type sharedProblem struct {
	key      string
	severity Status // the highest on any member
	members  []Member
	details  []string // distinct
}

// sharedProblems is in the order of their first reports.
type sharedProblems []sharedProblem

func (s *sharedProblems) record(key string, m Member, severity Status, detail string) {
	i := slices.IndexFunc(*s, func(p sharedProblem) bool { return p.key == key })
	if i < 0 {
		i = len(*s)
		*s = append(*s, sharedProblem{key: key, severity: severity})
	}

	p := &(*s)[i]
	p.members = append(p.members, m)
	p.details = appendDistinct(p.details, detail)
	p.severity = worse(p.severity, severity)
}

// fixEach joins the members' distinct fixes.
func (p sharedProblem) fixEach(fix func(Member) string) string {
	var fixes []string
	for _, m := range p.members {
		fixes = appendDistinct(fixes, fix(m))
	}
	return strings.Join(fixes, "\n")
}
