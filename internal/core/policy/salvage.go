package policy

import (
	"strings"

	"github.com/strongroom/strongroom/internal/usertext"
)

type Salvaged struct {
	*Policy
	// Denied lists the paths whose rules could not be parsed and now deny access.
	Denied []string
}

// Salvage parses a policy that another server accepted, even if Parse rejects it. It never grants more than that server did.
//
// A rule that cannot be parsed denies its path. It keeps its priority, so it still shadows the same rules of other policies. If the path
// itself cannot be parsed, any request could be affected, so Salvage sets DeniesAll.
func Salvage(name, text string) Salvaged {
	s := Salvaged{Policy: &Policy{Name: name}}
	unreadable := Salvaged{Policy: &Policy{Name: name, DeniesAll: true}}

	tree, err := read(usertext.Lines(text))
	if err != nil || name == rootName {
		return unreadable
	}

	ruleIndexByPath := map[string]int{}
	for _, it := range tree.items {
		if it.key == "name" {
			continue
		}
		if it.key != "path" {
			return unreadable
		}
		if err := s.addPaths(it, ruleIndexByPath, s.decodeRule); err != nil {
			return unreadable
		}
	}

	for i := range s.Rules {
		s.Rules[i].tidy()
	}
	return s
}

// decodeRule fails only if it cannot parse the path.
func (s *Salvaged) decodeRule(entry item) (Rule, error) {
	path, template, err := checkTemplate(entry.key)
	if err != nil {
		// An empty path, or one with a stray "}}", is a literal in Vault.
		if strings.Contains(entry.key, "{{") || strings.Contains(entry.key, "+*") {
			return Rule{}, err
		}
		path = strings.TrimPrefix(entry.key, "/")
	}

	entry.key = "*" // a valid path, so that only the rule's body can fail
	r, err := decodeRule(entry)
	if err != nil {
		r = Rule{Line: entry.line, Capabilities: Deny}
		s.Denied = append(s.Denied, path)
	}

	r.Path, r.template = path, template
	return r, nil
}
