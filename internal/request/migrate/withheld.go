package migrate

import "strings"

// tokenWithholdReason returns why a token that was issued at path must not be imported, or "" if it can be imported. A token that
// is withheld from the import is treated as revoked, and so are its children and leases.
//
// A token is never withheld because of its policies or entity. Withholding would not work for batch tokens anyway, because they are
// not stored. Instead, a policy that cannot be imported denies access, and a token whose entity is missing is rejected when it is
// used.
func (ns *oldNamespace) tokenWithholdReason(path string) string {
	for _, m := range ns.mounts {
		if m.Tainted && m.Table == "auth" && strings.HasPrefix(path, m.apiPath()) {
			return "not imported: the old server was disabling the auth method that issued this token, and disabling an auth method revokes its tokens"
		}
	}
	return ""
}
