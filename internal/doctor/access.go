package doctor

import (
	"fmt"
	"slices"
	"strings"
)

// NodeAccess describes how one node lets an owner without a token back in.
type NodeAccess struct {
	OpenListeners    []string `json:"open_listeners"`    // the addresses at which generate-root needs no token
	LacksSetting     bool     `json:"lacks_setting"`     // a listener needs a token by default
	ListenerOverride bool     `json:"listener_override"` // a listener needs one despite enable_unauthenticated_access

	EmergencySetting bool     `json:"emergency_setting"` // it started with emergency_token_file
	EmergencyFiles   []string `json:"emergency_files"`   // the token files that it wrote, and that still exist
	EmergencyError   string   `json:"emergency_error"`   // why EmergencyFiles is unknown
}

func (f Facts) checkAccess(c *Check) {
	switch i := slices.IndexFunc(f.Members, Member.hasWorkingSeal); {
	case f.Keys.Discarded && i >= 0:
		c.Summary = fmt.Sprintf("Nobody has recovery keys. For a root token, set emergency_token_file on node %s, and restart it.",
			f.Members[i].ID)
	case f.Keys.Discarded:
		c.add(f.noSealSeverity(), "no_way_in", sealsStatus+"  # repair the seal, then:\nvault operator rekey -init -first -target=recovery",
			"Nobody has recovery keys, and no node has a working seal for emergency_token_file")
	case f.Keys.MaybeDiscarded:
		c.add(Unknown, "key_holders_unknown",
			"vault operator rekey -init -target=recovery -key-shares=5 -key-threshold=3  # without the key: vault operator export",
			"If the cluster initialized itself under an earlier release, nobody has its only recovery key")
	default:
		c.Summary = f.describeRootGeneration()
	}

	for _, name := range f.UnreadablePolicies {
		c.add(Warning, "unreadable_policy", "vault policy review\nvault policy write "+quote(name)+" <FILE>",
			"The policy %q cannot be parsed completely, which may lock out its users", name)
	}

	f.checkAppsRole(c)
	f.checkEmergencyTokens(c)
	f.checkCeremonies(c)
}

func (m Member) hasWorkingSeal() bool {
	return m.Local != nil && slices.ContainsFunc(m.Local.Seals, Seal.unseals)
}

// access returns nil if the member did not report it.
func (m Member) access() *NodeAccess {
	if m.Local == nil {
		return nil
	}
	return m.Local.Access
}

// describeRootGeneration says what the key holders need besides their shares. Any node may become active, and it accepts a
// forwarded request without a token only if all its listeners would. The shares alone are therefore enough only if no
// listener needs a token.
func (f Facts) describeRootGeneration() string {
	var guarded, overriding, unchecked []Member
	for _, m := range f.Members {
		switch access := m.access(); {
		case access == nil:
			unchecked = append(unchecked, m)
		case access.ListenerOverride:
			overriding = append(overriding, m)
			guarded = append(guarded, m)
		case access.LacksSetting:
			guarded = append(guarded, m)
		}
	}

	text := "You can generate a root token with " + f.Keys.describeShares()
	active := f.active()
	switch access := active.access(); {
	case access == nil || len(access.OpenListeners) == 0:
		text += " and a token with sudo."
	case guarded == nil:
		text += " alone."
	default:
		text += fmt.Sprintf(" alone at the listener %s, while node %s is active.", access.OpenListeners[0], active.ID)
	}

	if guarded != nil {
		text += " " + f.adviseUnauthenticatedAccess(guarded, overriding)
	}
	if unchecked != nil {
		text += fmt.Sprintf(" The settings of %s were not checked.", nameNodes(unchecked))
	}
	return text
}

func (f Facts) adviseUnauthenticatedAccess(guarded, overriding []Member) string {
	text := fmt.Sprintf(`If you are locked out, restart %s with enable_unauthenticated_access = ["generate-root"].`, nameNodes(guarded))
	if overriding != nil {
		text += fmt.Sprintf(" First remove disable_unauthed_generate_root_endpoints on %s.", nameNodes(overriding))
	}

	lacksSeal := slices.ContainsFunc(guarded, func(m Member) bool { return !m.hasWorkingSeal() })
	if lacksSeal && !f.Keys.SharesUnseal {
		text += " Restart no node until its seal works, because the shares cannot unseal it."
	}
	return text
}

// nameNodes returns "node a" or "nodes a, b".
func nameNodes(members []Member) string {
	var ids []string
	for _, m := range members {
		ids = appendDistinct(ids, m.ID)
	}

	if len(ids) == 1 {
		return "node " + ids[0]
	}
	return "nodes " + strings.Join(ids, ", ")
}

func appendDistinct(list []string, s string) []string {
	if slices.Contains(list, s) {
		return list
	}
	return append(list, s)
}
