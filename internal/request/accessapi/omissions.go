package accessapi

import (
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/core/policy"
)

// What reports leave out, whatever the server's configuration.
const (
	omitsTokens     = "Batch tokens are not included, nor are combinations of policies that no service token has."
	omitsIndirect   = "Indirect access is not included, such as by creating tokens, taking snapshots, or writing policies, roles or groups."
	omitsNewSecrets = "Secrets that do not exist now are not included, so neither is the create capability."
	omitsInReview   = "Batch tokens and other namespaces are not included."
)

// omit records something that the report leaves out or cannot know.
func (s *scope) omit(text string) {
	if !slices.Contains(s.omissions, text) {
		s.omissions = append(s.omissions, text)
	}
}

// warn is omit for something unusual, which is also a warning of the response.
func (s *scope) warn(text string) {
	if !slices.Contains(s.omissions, text) {
		s.omissions, s.warnings = append(s.omissions, text), append(s.warnings, text)
	}
}

// omissions returns what a verdict for the capability does not tell.
func (q *query) omissions() []string {
	switch q.Operation {
	case engine.Recover:
		return []string{"Reading a loaded snapshot is not included. That needs both read and recover, and works even if the rule restricts parameters."}
	case engine.Subscribe:
		return []string{"Access to sys/events/ is not included. A subscriber needs read on sys/events/subscribe/TYPE, and whoever can read a secret can follow its changes."}
	}
	return nil
}

// omitLogins records what is known only at login, if h is a role.
func (s *scope) omitLogins(h *holder) {
	if h.Kind != accessreport.Role || h.variant {
		return
	}
	mount := s.Here.Path + strings.TrimSuffix(h.Path, h.role.Path)
	if h.login().Groups {
		s.omit(fmt.Sprintf("The groups of a login at %s are known only at login. A role is checked without the policies and metadata of groups that a login would join.", mount))
	}
	for _, name := range s.templateNames() {
		if key, ok := strings.CutPrefix(name, h.aliasTemplate()+"metadata."); ok && h.varies(key) {
			s.omit(fmt.Sprintf("The alias metadata %q at %s is known only at login. The report tries the values that match one rule at a time, but cannot tell who has them.", key, mount))
		} else if name == h.aliasTemplate()+"name" && h.role.Alias == "" && !h.chooses {
			s.omit(fmt.Sprintf("The alias name at %s is known only at login. The report tries the names that match a rule, but cannot tell who has them.", mount))
		}
	}
}

// omitForRole records what the explanation for a role cannot know.
func (s *scope) omitForRole(h *holder) {
	if s.omitLogins(h); h.role.Alias == "" && h.caller == nil {
		s.omit("The role does not determine the entity, so the policies of entities and their groups are not included. For an exact result, check a token.")
	}
}

// omitOtherPaths records the mounts in which a changed rule matches anything but KV secrets.
func (s *scope) omitOtherPaths(changed []policy.Rule, mounts []mounted) {
	var paths []string
	for _, m := range mounts {
		if m.Mounted == nil { // loadSecrets warns of it
			continue
		}
		_, indexed := m.Engine.(engine.SecretLister)
		for _, r := range changed {
			if !indexed && overlaps(r.Prefix(), m.path) && r.Reaches(m.path) {
				paths = append(paths, m.path)
				break
			}
			if isKV2(m.Mounted) && r.Matches(engine.Update, m.path+"config") {
				paths = append(paths, m.path+"config")
				break
			}
		}
	}
	const maxListed = 10
	if more := len(paths) - maxListed; more > 0 {
		paths = append(paths[:maxListed], fmt.Sprintf("and %d more", more))
	}
	if paths != nil {
		s.omit("Only KV secrets are included, but the changed rules also apply to " + strings.Join(paths, ", ") + `. Check those paths with "vault policy who".`)
	}
}
