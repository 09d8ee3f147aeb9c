package storageimport

import "strings"

// tokenWithholdReason returns why a token that was issued at path must not be imported, or "" if it can be imported. A token that
// is withheld from the import is treated as revoked, and so are its children and leases.
//
// A token is never withheld because of its policies or entity. Both are checked when the token is used: a policy that could not be
// imported denies access, and a missing entity makes the token invalid. Withholding would not work for batch tokens anyway, because
// they are not stored.
func (ns *oldNamespace) tokenWithholdReason(path string) string {
	for _, m := range ns.mounts {
		if m.Tainted && m.Table == "auth" && strings.HasPrefix(path, m.apiPath()) {
			return "not imported: the old server was disabling the auth method that issued this token, " +
				"and disabling an auth method revokes its tokens"
		}
	}
	return ""
}
