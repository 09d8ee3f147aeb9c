//go:build services

package ldap

import (
	"fmt"
	"strings"
	"testing"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/test/helpers/ldaptest"
)

func TestStaticRole(t *testing.T) {
	f := newFixture(t)
	f.write("static-role/Team/Ada", daily("ada"))
	first := f.valid("team/ada", ada)
	if stored := f.dir.Get(t, ada, "userPassword"); len(first) != 64 || len(stored) != 1 || !strings.HasPrefix(stored[0], "{SSHA}") {
		t.Errorf("the password %q is stored as %q", first, stored)
	}
	f.write("rotate-role/team/ada", nil)
	second := f.valid("team/ada", ada)
	f.workEarly("team/ada")
	third := f.valid("team/ada", ada)
	if got := f.must(engine.Read, "static-cred/team/ada", nil); first == second || second == third || got["last_password"] != second || got["ttl"].(float64) < 80000 {
		t.Errorf("after %q and %q: %v", first, second, got)
	}
	f.write("static-role/team/ada", object{"rotation_period": "1h", "username": "ada", "dn": "", "skip_import_rotation": false})
	f.work()
	if r := f.role("team/ada"); f.valid("team/ada", ada) != third || r.Next != r.Rotated/1000+3600 {
		t.Errorf("after a change of the period: %+v", r)
	}
	for path, want := range map[string]string{"static-role": "[team/]", "static-role/": "[team/]", "static-role/team": "[ada]", "static-role/team/": "[ada]"} {
		if got := fmt.Sprint(f.must(engine.List, path, nil)["keys"]); got != want {
			t.Errorf("%s lists %s", path, got)
		}
	}
	f.must(engine.Delete, "static-role/team/ada", nil)
	f.accepts(ada, third)
	for key := range f.Store.Keys(t.Context(), "", "") {
		if !strings.HasSuffix(key, "/config") {
			t.Errorf("%s is left", key)
		}
	}
}

func TestInvalidRoles(t *testing.T) {
	f := newFixture(t)
	f.dir.AddPerson(t, "twin1", "Twin", ldaptest.Attributes{"uid": {"twin1", "twin"}})
	f.dir.AddPerson(t, "twin2", "Twin", ldaptest.Attributes{"uid": {"twin2", "twin"}})
	for text, body := range map[string]object{
		"username is required":                        {"dn": ada, "rotation_period": 60},
		"rotation_period is required":                 {"username": "ada"},
		"5 seconds or more":                           {"username": "ada", "rotation_period": 4},
		"dn must be a DN":                             byDN("ada"),
		"does not exist in the directory":             byDN("uid=nobody," + ldaptest.People),
		`has its uid attribute set to "nobody"`:       daily("nobody"),
		`has its uid attribute set to "ad*"`:          daily("ad*"),
		`has its uid attribute set to "ada)(uid=ada"`: daily("ada)(uid=ada"),
		"several entries":                             daily("twin"),
	} {
		f.fails("static-role/x", body, engine.Invalid, text)
	}
	if r := f.role("x"); r != nil {
		t.Errorf("stored: %+v", r)
	}
	f.fails("static-role/x/", daily("ada"), engine.Invalid, "name")
	f.fails("rotate-role/x", nil, engine.Invalid, "unknown role")
	f.accepts(ada, ldaptest.Password("ada"))
	f.write("static-role/x", daily("ada"))
	f.fails("static-role/x", daily("bob"), engine.Invalid, "cannot be changed")
	f.fails("static-role/x", object{"dn": bob}, engine.Invalid, "cannot be changed")
	for _, path := range []string{"role/x", "creds/x", "library/x", "library/x/check-out", "library/manage/x/check-in"} {
		f.fails(path, nil, engine.Invalid, "not supported")
	}
}

func TestNamesAndPasswordsStayText(t *testing.T) {
	f := newFixture(t)
	const name, password = `a*(b),c+\ "é`, `{CRYPT}*"\ ü`
	dn := f.dir.AddPerson(t, name, "Odd", nil)
	f.write("config", object{"password_policy": password})
	f.write("static-role/odd", daily(name))
	if got := f.valid("odd", dn); got != password {
		t.Errorf("the password is %q", got)
	}
	f.fails("static-role/again", byDN(dn), engine.Invalid, "already managed")
}

func TestOneRolePerEntry(t *testing.T) {
	f := newFixture(t)
	f.dir.Set(t, ada, "uid", "ada", "countess")
	f.write("static-role/first", daily("ada"))
	for _, skip := range []bool{false, true} {
		for _, body := range []object{daily("ADA"), daily("countess"), byDN(ada), byDN(`UID=\41da, OU=People, dc=example,dc=com`),
			byDN("0.9.2342.19200300.100.1.1=ada," + ldaptest.People), byDN("userid=ada," + ldaptest.People)} {
			body["skip_import_rotation"] = skip
			f.fails("static-role/second", body, engine.Invalid, `already managed by the static role "first"`)
		}
	}
	f.valid("first", ada)
	f.must(engine.Delete, "static-role/first", nil)
	f.write("static-role/second", byDN(ada))

	// A role that has never seen its entry owns it too.
	f.write("static-role/early", object{"username": "eve", "rotation_period": "24h", "skip_import_rotation": true})
	f.fails("static-role/late", byDN(f.dir.AddPerson(t, "eve", "Eve", nil)), engine.Invalid, `"early"`)
}

func TestBindAccountHasNoRole(t *testing.T) {
	f := newFixture(t)
	f.write("config", object{"userdn": "dc=example,dc=com", "userattr": "cn", "binddn": "2.5.4.3=Manager, dc=example,dc=com"})
	for _, skip := range []bool{false, true} {
		for _, body := range []object{daily("manager"), byDN(ldaptest.Manager)} {
			body["skip_import_rotation"] = skip
			f.fails("static-role/self", body, engine.Invalid, "own bind account")
		}
	}
	f.write("static-role/ada", byDN(ada))
	password := f.valid("ada", ada)
	f.fails("config", object{"binddn": ada, "bindpass": password}, engine.Invalid, "lock the engine out")
	f.write("config", object{"binddn": "userid=ada," + ldaptest.People, "bindpass": password})
	f.fails("rotate-role/ada", nil, engine.Invalid, "own bind account")
	f.accepts(ada, password)
}

func TestSkipImportRotation(t *testing.T) {
	f := newFixture(t)
	f.write("config", object{"skip_static_role_import_rotation": true})
	f.write("static-role/ada", daily("ada"))
	f.work()
	f.accepts(ada, ldaptest.Password("ada"))
	if got := f.must(engine.Read, "static-cred/ada", nil); got["password"] != "" || got["ttl"].(float64) < 80000 {
		t.Errorf("before the first rotation: %v", got)
	}
	f.workEarly("ada")
	f.valid("ada", ada)
	f.write("static-role/bob", object{"username": "bob", "rotation_period": "24h", "skip_import_rotation": false})
	f.valid("bob", bob)
}

func TestConfig(t *testing.T) {
	f := newFixture(t)
	for text, body := range map[string]object{
		"are required":       {"bindpass": ""},
		`schema "racf"`:      {"schema": "racf"},
		"credential_type":    {"credential_type": "phrase"},
		"userattr":           {"userattr": "uid=*)(cn"},
		"userdn":             {"userdn": "people"},
		"not both":           {"length": 20, "password_policy": "p"},
		"length":             {"length": -1},
		"url":                {"url": "ldapi:///run/slapd"},
		"need TLS":           {"certificate": f.dir.CA, "url": f.dir.Secure + "," + f.dir.URL},
		"certificate":        {"certificate": "nonsense", "starttls": true},
		"tls_min_version is": {"tls_min_version": "tls13"},
	} {
		f.fails("config", body, engine.Invalid, text)
	}
	f.write("config", object{"length": 20})
	f.write("static-role/ada", daily("ada"))
	if got := f.valid("ada", ada); len(got) != 20 {
		t.Errorf("the password is %q", got)
	}
	f.write("config", object{"password_policy": "missing"})
	f.fails("rotate-role/ada", nil, engine.Invalid, "password policy")
	f.fails("rotate-root", nil, engine.Invalid, "password policy")
	if got := fmt.Sprint(f.must(engine.Read, "config", nil)); strings.Contains(got, ldaptest.Password("manager")) || strings.Contains(got, "root") {
		t.Errorf("the config shows %s", got)
	}
	f.must(engine.Delete, "config", nil)
	f.fails("rotate-role/ada", nil, engine.Invalid, "not configured")
	f.fails("rotate-root", nil, engine.Invalid, "not configured")
	f.valid("ada", ada)
}

func TestTLS(t *testing.T) {
	f := newFixture(t)
	f.write("static-role/ada", daily("ada"))
	for _, url := range []string{f.dir.Secure, f.dir.URL} {
		f.write("config", object{"url": url, "starttls": true, "certificate": ""})
		f.fails("rotate-role/ada", nil, engine.Upstream, "certificate")
		f.write("config", object{"certificate": f.dir.CA})
		f.write("rotate-role/ada", nil)
		f.valid("ada", ada)
	}
	f.proxy.intercept(func(request *ber.Packet, forward func() []*ber.Packet) []*ber.Packet {
		if request.Children[1].Tag != ldap.ApplicationExtendedRequest {
			t.Error("the engine continues without TLS")
		}
		return respond(ldap.LDAPResultProtocolError, "no StartTLS")(request, forward)
	})
	f.write("config", object{"url": f.proxy.url})
	f.fails("rotate-role/ada", nil, engine.Upstream, "cannot connect")
}

func TestDirectoryWithoutPasswordModify(t *testing.T) {
	f := newFixture(t)
	f.proxy.onChange(respond(ldap.LDAPResultProtocolError, "unsupported extended operation"))
	f.write("static-role/ada", daily("ada"))
	f.valid("ada", ada)
}

// OpenLDAP stands in for Active Directory here: the proxy accepts the modification.
func TestActiveDirectorySchema(t *testing.T) {
	f := newFixture(t)
	f.dir.Set(t, ada, "userPrincipalName", "ada@example.com")
	f.write("config", object{"schema": "ad", "userattr": "", "password_policy": "é😀"})
	changes := make(chan string, 1)
	f.proxy.intercept(func(request *ber.Packet, forward func() []*ber.Packet) []*ber.Packet {
		op := request.Children[1]
		if op.Tag != ldap.ApplicationModifyRequest {
			return forward()
		}
		change := op.Children[1].Children[0]
		attribute := change.Children[1]
		changes <- fmt.Sprintf("%v %v %v %x", op.Children[0].Value, change.Children[0].Value, attribute.Children[0].Value, attribute.Children[1].Children[0].Data.Bytes())
		return respond(0, "")(request, forward)
	})
	f.write("static-role/ada", daily("ada@example.com"))
	if got, want := <-changes, ada+" 2 unicodePwd 2200e9003dd800de2200"; got != want {
		t.Errorf("sent %s, want %s", got, want)
	}
	entry := ldap.NewEntry(ada, map[string][]string{"userPrincipalName": {"Ada@example.com"}, "sAMAccountName": {"lovelace"}})
	for name, refused := range map[string]bool{"ada": true, "ada@example.com": true, "lovelace": true, `EXAMPLE\lovelace`: true, "bob": false} {
		s := &session{config: &config{BindDN: name, UPNDomain: "example.com"}}
		if err := s.checkNotBindAccount(entry); (err != nil) != refused {
			t.Errorf("binddn %s: %v", name, err)
		}
	}
	s := &session{config: &config{BindDN: `OTHER\lovelace`}}
	if _, err := s.bindEntry(); engine.KindOf(err) != engine.Invalid || !strings.Contains(err.Error(), `DOMAIN\NAME`) {
		t.Errorf("rotate-root would search for an account without its domain: %v", err)
	}
}
