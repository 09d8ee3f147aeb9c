package migrate

import "strings"

// tokenWithholdReason returns why a token that was issued at path must not be imported, or "" if it may be.
// Such a token counts as revoked, and so do its children and leases.
//
// A token's policies and entity never require this, and batch tokens could not be withheld anyway. A policy that cannot
// be imported denies instead, and a token whose entity is missing is refused when it is used.
func (ns *oldNamespace) tokenWithholdReason(path string) string {
	for _, m := range ns.mounts {
		if m.Tainted && m.Table == "auth" && strings.HasPrefix(path, m.apiPath()) {
			return "not imported: the old server was disabling the auth method that issued it, which revokes it"
		}
	}
	return ""
}
