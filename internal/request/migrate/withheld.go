package migrate

import "strings"

// tokenWithholdReason returns why a token that was issued at path must not be imported, or "" if it can be. Such a token is
// treated as revoked, and so are its children and leases.
//
// A token is never withheld because of its policies or entity, and batch tokens could not be withheld anyway. Instead, a policy
// that cannot be imported denies access, and a token whose entity is missing is rejected when it is used.
func (ns *oldNamespace) tokenWithholdReason(path string) string {
	for _, m := range ns.mounts {
		if m.Tainted && m.Table == "auth" && strings.HasPrefix(path, m.apiPath()) {
			return "not imported: the old server was disabling the auth method that issued it, which revokes it"
		}
	}
	return ""
}
