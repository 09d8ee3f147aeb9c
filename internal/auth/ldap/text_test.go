package ldap

import (
	"strings"
	"testing"
	"unicode/utf8"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"
)

// outline is a filter without its values, which it lists.
func outline(p *ber.Packet, values *[]string) string {
	if len(p.Children) == 0 {
		*values = append(*values, p.Data.String())
		return "."
	}
	var b strings.Builder
	for _, c := range p.Children {
		b.WriteString(outline(c, values))
	}
	return string(rune('a'+p.Tag)) + "[" + b.String() + "]"
}

// FuzzFilter: whatever a user is called, the filter keeps its form, and has the name as it is.
func FuzzFilter(f *testing.F) {
	for _, seed := range append(names(), "*", "a)(uid=*", `\2a`, "\x00", "{{.UserAttr}}", "{{.Username}}", "\xff") {
		f.Add(seed)
	}
	templates := []string{"({{.UserAttr}}={{.Username}})", "(&(objectClass=person)(|(uid={{ .Username }})(mail={{.Username}}))(!(x=y)))", "(cn:dn:2.4.8:={{.Username}})"}
	f.Fuzz(func(t *testing.T, name string) {
		if name == "" {
			return // no login gets there, and (a=) is another form
		}
		for _, template := range templates {
			var forms [2]string
			var values []string
			for i, n := range []string{"x", name} {
				filter, err := render(template, map[string]string{"UserAttr": "uid", "Username": n})
				if err != nil {
					t.Fatal(err)
				}
				p, err := ldap.CompileFilter(filter)
				if err != nil {
					t.Fatalf("%q: %v", filter, err)
				}
				values = nil
				forms[i] = outline(p, &values)
			}
			if forms[0] != forms[1] || !strings.Contains("\n"+strings.Join(values, "\n")+"\n", "\n"+name+"\n") {
				t.Errorf("%q in %s: %s, not %s; %q", name, template, forms[1], forms[0], values)
			}
		}
	})
}

// FuzzTemplate: a template that is taken makes a filter for every name.
func FuzzTemplate(f *testing.F) {
	for _, seed := range []string{"({{.UserAttr}}={{.Username}})", "(uid={{.Username}}", "{{if .Username}}", "(a={{.Other}})", "(a={{{.Username}}})", "(a=\\{{.Username}})", "({{.Username}}=a)", "{{.Username}}"} {
		f.Add(seed, "ada")
	}
	f.Fuzz(func(t *testing.T, template, name string) {
		if checkFilter(template, "UserAttr", "Username") != nil || !sensible(name) {
			return
		}
		filter, err := render(template, map[string]string{"UserAttr": "uid", "Username": name})
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err := asserted(filter); err != nil {
			t.Errorf("%q makes %q: %v", template, filter, err)
		}
	})
}

// FuzzDN: whatever a user is called is one value of one attribute.
func FuzzDN(f *testing.F) {
	for _, seed := range append(names(), " ", "a,b=c", "a+b=c", "#0401", "\x00", "\xff", `\`) {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, name string) {
		dn, err := ldap.ParseDN("uid=" + escapeDN(name) + ",dc=example")
		if err != nil {
			t.Fatalf("%q: %v", name, err)
		}
		if len(dn.RDNs) != 2 || len(dn.RDNs[0].Attributes) != 1 || dn.RDNs[0].Attributes[0].Value != name {
			t.Errorf("%q becomes %v", name, dn)
		}
	})
}

// FuzzNames: a name's form is final, and a sensible one's failures are counted.
func FuzzNames(f *testing.F) {
	for _, seed := range append(names(), " A  b ", "ﬃ", "İ", "Ⱥ", "\u00ad", "a\u0301", strings.Repeat("ﷺ", 30)) {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		name := tidy(text)
		if tidy(name) != name || fold(name) != fold(text) {
			t.Errorf("%q: %q, then %q", text, name, tidy(name))
		}
		if sensible(name) && (len(fold(text)) > maxName || fold(text) == "" || !utf8.ValidString(name) || strings.ContainsAny(name, "\x00\n\u00ad")) {
			t.Errorf("%q is sensible", text)
		}
	})
}

func TestTemplates(t *testing.T) {
	for template, want := range map[string]string{
		"({{.UserAttr}}={{- .Username -}})": "", "(&(a=b)(c={{ .Username }}))": "",
		"(uid={{.Username}}": "check its parentheses", "(uid={{.UserName}})": "unknown variable {{.UserName}}", "(uid={{printf .Username}})": "only variables", "": "not a valid LDAP filter", "({{.Username}}=a)": "come after an equals sign",
	} {
		if err := checkFilter(template, "UserAttr", "Username"); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", template, err, want)
		}
	}
	for _, documented := range []string{ // by Vault, and in docs/guides/user-logins.md
		"(&(objectClass=user)({{.UserAttr}}={{.Username}})(!(employeeType=Contractor)))", "(&(objectClass=person)(uid={{.Username}}))",
		"(&(objectClass=group)(member:1.2.840.113556.1.4.1941:={{.UserDN}}))", "(&(objectClass=user)({{.UserAttr}}={{.Username}})(!(userAccountControl:1.2.840.113556.1.4.803:=2)))", anyGroup,
	} {
		if err := checkFilter(documented, "UserAttr", "Username", "UserDN"); err != nil {
			t.Errorf("%s: %v", documented, err)
		}
	}
	for value, want := range map[string]string{"cn=Ops,ou=groups,dc=x": "Ops", `CN=R\26D\, all,dc=x`: "R&D, all", "ou=a,dc=x": "ou=a,dc=x", "plain": "plain", "cn=alone": "cn=alone"} {
		if got := commonName("memberOf", value); got != want {
			t.Errorf("%s: %q, want %q", value, got, want)
		}
	}
	if got := commonName("cn", "cn=admins,dc=x"); got != "cn=admins,dc=x" {
		t.Errorf("a group that calls itself by another's DN is %q", got)
	}
}
