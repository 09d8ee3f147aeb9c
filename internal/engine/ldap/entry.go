package ldap

import (
	"strings"

	"github.com/go-ldap/ldap/v3"

	"github.com/strongroom/strongroom/internal/engine"
)

// normalizeDN canonicalizes case, spaces and escapes. Only the directory can resolve other spellings, such as OIDs.
// A string that is not a DN is only lowercased.
func normalizeDN(dn string) string {
	parsed, err := ldap.ParseDN(dn)
	if err != nil {
		return strings.ToLower(dn)
	}

	for _, rdn := range parsed.RDNs {
		for _, a := range rdn.Attributes {
			a.Value = normalizeName(a.Value)
		}
	}
	return parsed.String()
}

func normalizeName(name string) string {
	return strings.ToLower(strings.Join(strings.Fields(name), " "))
}

func isDN(name string) bool {
	parsed, err := ldap.ParseDN(name)
	return err == nil && len(parsed.RDNs) > 0
}

// search returns the only matching entry, or nil if there is none.
func (s *session) search(base string, scope int, filter string) (*ldap.Entry, error) {
	attributes := []string{s.config.UserAttr, "userPrincipalName", "sAMAccountName"}
	const sizeLimit = 2 // enough to detect an ambiguous filter
	result, err := s.Search(ldap.NewSearchRequest(base, scope, ldap.NeverDerefAliases, sizeLimit, 0, false, filter, attributes, nil))
	foundSeveral := err == nil && len(result.Entries) > 1
	switch {
	case foundSeveral || hasCode(err, ldap.LDAPResultSizeLimitExceeded):
		return nil, engine.Invalidf("several entries below %q match %s: "+
			"set dn on the role, or set a more specific userdn in the config", base, filter)
	case hasCode(err, ldap.LDAPResultNoSuchObject, ldap.LDAPResultInvalidDNSyntax, ldap.LDAPResultInsufficientAccessRights):
		return nil, nil
	case err != nil:
		return nil, engine.Errorf(engine.Upstream, "cannot search the directory at %q: %s", base, describeError(err))
	}

	if len(result.Entries) == 0 || result.Entries[0].DN == "" { // a password change without a DN would hit the bind account
		return nil, nil
	}
	return result.Entries[0], nil
}

func (s *session) entryAt(dn string) (*ldap.Entry, error) {
	return s.search(dn, ldap.ScopeBaseObject, "(objectClass=*)")
}

func (s *session) entryNamed(attribute, name string) (*ldap.Entry, error) {
	if s.config.UserDN == "" {
		return nil, engine.Invalidf("cannot search for %q, because the config has no userdn: set userdn, or specify the entry's DN", name)
	}
	return s.search(s.config.UserDN, ldap.ScopeWholeSubtree, "("+attribute+"="+ldap.EscapeFilter(name)+")")
}

// roleEntry finds a role's entry. While a password is pending, it keeps the previous entry, even if the config has changed.
func (s *session) roleEntry(r *role) (*ldap.Entry, error) {
	if r.Pending != "" && r.Entry != "" {
		entry, err := s.entryAt(r.Entry)
		if err != nil {
			return nil, err
		}
		if entry != nil {
			return entry, nil
		}
	}

	if r.DN != "" {
		entry, err := s.entryAt(r.DN)
		if err != nil {
			return nil, err
		}
		if entry == nil {
			return nil, engine.Invalidf("the entry %q does not exist in the directory, or binddn lacks permission to read it", r.DN)
		}
		return entry, nil
	}

	entry, err := s.entryNamed(s.config.UserAttr, r.Username)
	if err != nil {
		return nil, err
	}
	if entry == nil {
		return nil, engine.Invalidf("no entry below %q has its %s attribute set to %q: "+
			"check the role's username, and the config's userdn and userattr", s.config.UserDN, s.config.UserAttr, r.Username)
	}
	return entry, nil
}

// bindEntry finds the entry of the bind account. It is nil for an account without one, such as OpenLDAP's rootdn.
func (s *session) bindEntry() (*ldap.Entry, error) {
	name := s.config.bindName()
	switch {
	case isDN(name):
		return s.entryAt(name)
	case strings.Contains(name, "@"):
		return s.entryNamed("userPrincipalName", name)
	case strings.Contains(name, `\`): // a search by NAME alone could find another domain's account
		return nil, engine.Invalidf(`a binddn of the form DOMAIN\NAME does not identify an entry: ` +
			`use the account's DN or its userPrincipalName`)
	}
	return s.entryNamed("sAMAccountName", name)
}

// accountName extracts NAME from NAME@DOMAIN or DOMAIN\NAME.
func accountName(bindName string) string {
	name, _, _ := strings.Cut(bindName[strings.LastIndex(bindName, `\`)+1:], "@")
	return name
}

func (s *session) checkNotBindAccount(entry *ldap.Entry) error {
	name := s.config.bindName()
	if isDN(name) {
		own, err := s.entryAt(name)
		if err != nil {
			return err
		}
		if own != nil && normalizeDN(own.DN) == normalizeDN(entry.DN) {
			return errBindAccount
		}
		return nil
	}

	samePrincipal := strings.EqualFold(entry.GetEqualFoldAttributeValue("userPrincipalName"), name)
	sameAccountName := strings.EqualFold(entry.GetEqualFoldAttributeValue("sAMAccountName"), accountName(name))
	if samePrincipal || sameAccountName {
		return errBindAccount
	}
	return nil
}

var errBindAccount = engine.Invalidf("the entry is the engine's own bind account: use rotate-root to change its password")

// usernames returns the usernames by which a role without a dn would find the entry.
func (c *config) usernames(entry *ldap.Entry) []string {
	dn, base := normalizeDN(entry.DN), normalizeDN(c.UserDN)
	inSearchBase := dn == base || strings.HasSuffix(dn, ","+base)
	if !inSearchBase {
		return nil
	}
	return entry.GetEqualFoldAttributeValues(c.UserAttr)
}
