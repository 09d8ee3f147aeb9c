//go:build faults

package faults

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/ldaptest"
)

// With a history, the directory refuses a password that an earlier attempt has set.
func startLDAP(history string) func(*testing.T, *suite) service {
	return func(t *testing.T, _ *suite) service { return ldapService(t, history) }
}

func ldapService(t *testing.T, history string) service {
	d := ldaptest.New(t)
	d.SetPolicy(t, "usual", ldaptest.Attributes{"pwdInHistory": {history}})
	d.SetPolicy(t, "impossible", ldaptest.Attributes{"pwdInHistory": {history}, "pwdCheckQuality": {"2"}, "pwdMinLength": {"1000"}})
	return service{addr: strings.TrimPrefix(d.URL, "ldap://"), operations: []string{"create role", "rotate role", "rotate root"}, mount: func(tr *trial) accounts {
		admin := "cn=manager-" + tr.name + ",dc=example,dc=com"
		d.Add(tr, admin, ldaptest.Attributes{"objectClass": {"person"}, "cn": {"manager-" + tr.name}, "sn": {"manager"}, "userPassword": {firstPassword}})
		app := d.AddPerson(tr, tr.app(), tr.app(), nil)
		d.Set(tr, app, "userPassword", firstPassword)
		allow := func(yes bool) {
			for _, dn := range []string{admin, app} {
				d.Set(tr, dn, "pwdPolicySubentry", "cn="+map[bool]string{true: "usual", false: "impossible"}[yes]+",dc=example,dc=com")
			}
		}
		allow(true)
		tr.enable("ldap")
		tr.write(tr.name+"/config", object{"url": "ldap://" + tr.proxy.addr(), "binddn": admin, "bindpass": firstPassword, "userdn": ldaptest.People, "userattr": "uid"})
		return accounts{
			allow: allow,
			role:  tr.name + "/static-role/app", creds: tr.name + "/static-cred/app",
			rotateRole: tr.name + "/rotate-role/app", rotateRoot: tr.name + "/rotate-root",
			roleParams: object{"username": tr.app(), "rotation_period": "24h"},
			login:      func(password string) error { return d.Login(app, password) },
		}
	}}
}
