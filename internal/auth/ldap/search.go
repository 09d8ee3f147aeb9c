package ldap

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"
)

// person is a user as the directory has them.
type person struct {
	dn     string
	name   string // that was logged in with, in the directory's own spelling
	alias  string // the value of userattr
	groups []string
}

// dereferences are the values of dereference_aliases, in the protocol's order.
func dereferences() []string { return []string{"never", "searching", "finding", "always"} }

// search asks for entries below base.
func (d *directory) search(base string, scope, limit int, filter string, attributes ...string) ([]*ldap.Entry, error) {
	c := d.config
	req := ldap.NewSearchRequest(base, scope, slices.Index(dereferences(), c.Dereference), limit, int(min(c.RequestTimeout, 1<<30)), false, filter, attributes, nil)
	req.EnforceSizeLimit = true
	if limit == 0 && c.MaxPageSize > 0 {
		found, err := d.SearchWithPaging(req, uint32(c.MaxPageSize))
		if err != nil {
			return nil, err
		}
		return found.Entries, nil
	}
	found, err := d.Search(req)
	if err != nil {
		return nil, err
	}
	return found.Entries, nil
}

// byName is the part of a user filter that compares the name people log in with.
var byName = regexp.MustCompile(`(?i)\(\s*(?:\{\{-?\s*\.UserAttr\s*-?\}\}|userPrincipalName)\s*=\s*\{\{-?\s*\.Username\s*-?\}\}\s*\)`)

// userFilter finds the user called name.
func (c *config) userFilter(name string) (string, error) {
	template := cmp.Or(c.UserFilter, byUserAttr)
	if c.UPNDomain != "" { // there, people are known by a name in the domain
		full := "(userPrincipalName={{.Username}}@" + ldap.EscapeFilter(c.UPNDomain) + ")"
		if c.SAMAccountName {
			full = "(|(sAMAccountName={{.Username}})" + full + ")"
		}
		template = byName.ReplaceAllLiteralString(template, full)
	}
	return render(template, map[string]string{"UserAttr": c.UserAttr, "Username": name})
}

// asserted are the attributes, and the values, that a filter compares for equality.
func asserted(filter string) (attributes, values []string, err error) {
	packet, err := ldap.CompileFilter(filter)
	if err != nil {
		return nil, nil, err
	}
	for todo := []*ber.Packet{packet}; len(todo) > 0; todo = todo[1:] {
		p := todo[0]
		if p.Tag != ldap.FilterEqualityMatch || len(p.Children) != 2 {
			todo = append(todo, p.Children...)
			continue
		}
		attributes = append(attributes, p.Children[0].Data.String())
		values = append(values, p.Children[1].Data.String())
	}
	return attributes, values, nil
}

// find looks for the one user called name, at or below base; nil: there is none, or
// not one. A directory may take more spellings for equal than this server does
// ("jose" for "josé"): the name must be the user's own here too, or each spelling
// would have its own count of failed logins.
func (d *directory) find(base string, scope int, name string) (*person, string, error) {
	c := d.config
	filter, err := c.userFilter(name)
	if err != nil {
		return nil, "", err
	}
	attributes, values, err := asserted(filter)
	if err != nil {
		return nil, "", err
	}
	found, err := d.search(base, scope, 2, filter, append(attributes, c.UserAttr)...)
	switch {
	case errors.Is(err, ldap.ErrSizeLimitExceeded) || ldap.IsErrorWithCode(err, ldap.LDAPResultSizeLimitExceeded) || len(found) > 1:
		return nil, "several users in the directory match one login name: make userdn or userfilter more specific", nil
	case err != nil:
		return nil, "", declined("the LDAP user search failed: check userdn and userfilter in the auth method's config, and the read permissions of binddn", err)
	case len(found) == 0 || found[0].DN == "":
		return nil, "", nil
	}
	p := &person{dn: found[0].DN}
	for _, a := range found[0].Attributes {
		for _, v := range a.Values {
			if fold(v) == fold(name) {
				p.name = v
			}
			if p.name == "" {
				p.name = within(v, values, name)
			}
		}
	}
	if p.name == "" {
		return nil, "a user matched the login name, but none of the user's readable attributes contains that name. The account that runs the search (binddn or the user) must be able to read the attributes used in userfilter and userattr", nil
	}
	for _, v := range found[0].GetEqualFoldAttributeValues(c.UserAttr) {
		if p.alias == "" || fold(v) == fold(name) {
			p.alias = v
		}
	}
	return p, "", nil
}

// within is the directory's spelling of name in v, which is one of the values that the
// filter asked for: of ada@example.com it is ada. "": v is none of them.
func within(v string, asked []string, name string) string {
	for _, a := range asked {
		if at := strings.Index(a, name); at >= 0 && fold(a) == fold(v) {
			if len(a) == len(v) {
				return v[at : at+len(name)]
			}
			return name
		}
	}
	return ""
}

// member fills in the groups that p is in. Who has just logged in searches for them
// where nobody else can.
func (d *directory) member(p *person) (err error) {
	c := d.config
	below := c.GroupDN
	if below == "" && c.TokenGroups {
		below = domain(c.UserDN) // of groups that the directory names itself
	}
	switch {
	case below == "":
		return nil
	case c.AnonymousGroup:
		err = d.asNobody()
	case c.binds():
		_, err = d.asBindDN()
	}
	if err != nil {
		return err
	}
	var filters []string
	if c.TokenGroups {
		filters, err = d.tokenFilters(p.dn)
	} else {
		var one string
		one, err = render(c.GroupFilter, map[string]string{"UserDN": p.dn, "Username": p.name})
		filters = append(filters, one)
	}
	if err != nil {
		return err
	}
	for _, filter := range filters {
		found, err := d.search(below, ldap.ScopeWholeSubtree, 0, filter, c.GroupAttr)
		if err != nil {
			return noGroups(err)
		}
		for _, e := range found {
			for _, v := range e.GetEqualFoldAttributeValues(c.GroupAttr) {
				if name := commonName(c.GroupAttr, v); name != "" && len(name) <= maxName {
					p.groups = append(p.groups, name)
				}
			}
		}
	}
	slices.Sort(p.groups)
	p.groups = slices.Compact(p.groups)
	return nil
}

// domain is the part of a DN that names its domain: of ou=people,dc=example,dc=com that is dc=example,dc=com.
func domain(dn string) string {
	parsed, err := ldap.ParseDN(dn)
	if err != nil {
		return ""
	}
	i := slices.IndexFunc(parsed.RDNs, func(r *ldap.RelativeDN) bool {
		return len(r.Attributes) == 1 && strings.EqualFold(r.Attributes[0].Type, "dc")
	})
	if i < 0 {
		return ""
	}
	return (&ldap.DN{RDNs: parsed.RDNs[i:]}).String()
}

func noGroups(err error) error {
	return declined("the LDAP group search failed: check groupdn and groupfilter in the auth method's config, and the read permissions of binddn. If there are many groups, also check max_page_size", err)
}

// tokenFilters find the groups whose identifiers Active Directory computes for a user,
// a number of them at a time.
func (d *directory) tokenFilters(dn string) ([]string, error) {
	found, err := d.search(dn, ldap.ScopeBaseObject, 1, "(objectClass=*)", "tokenGroups")
	if err != nil {
		return nil, noGroups(err)
	}
	var filters []string
	for _, e := range found {
		for ids := range slices.Chunk(e.GetRawAttributeValues("tokenGroups"), 50) {
			var b strings.Builder
			for _, id := range ids {
				b.WriteString("(objectSid=")
				for _, c := range id {
					fmt.Fprintf(&b, `\%02x`, c)
				}
				b.WriteString(")")
			}
			filters = append(filters, "(|"+b.String()+")")
		}
	}
	return filters, nil
}
