package ldaptest

import (
	"testing"

	"github.com/go-ldap/ldap/v3"
)

// Manager may change every password, within the entry's password policy. So may its siblings whose cn starts with "manager".
const Manager = "cn=manager,dc=example,dc=com"

// AddManager creates Manager with the password Password("manager"), and returns a config of the ldap secrets engine that binds as it.
func (d *Directory) AddManager(t testing.TB) map[string]any {
	t.Helper()
	d.Add(t, Manager, Attributes{"objectClass": {"person", "securityPrincipal"}, "cn": {"manager"}, "sn": {"manager"}, "userPassword": {Password("manager")}})
	return map[string]any{"url": d.URL, "binddn": Manager, "bindpass": Password("manager"), "userdn": People, "userattr": "uid"}
}

// SetPolicy gives entries a new password policy with these attributes, such as pwdInHistory.
func (d *Directory) SetPolicy(t testing.TB, name string, policy Attributes, entries ...string) {
	t.Helper()
	dn := "cn=" + name + ",dc=example,dc=com"
	policy["objectClass"], policy["cn"], policy["pwdAttribute"] = []string{"device", "pwdPolicy"}, []string{name}, []string{"userPassword"}
	d.Add(t, dn, policy)
	for _, entry := range entries {
		d.Set(t, entry, "pwdPolicySubentry", dn)
	}
}

// Get returns the values of an entry's attribute.
func (d *Directory) Get(t testing.TB, dn, attribute string) (values []string) {
	t.Helper()
	d.do(t, func(c *ldap.Conn) error {
		found, err := c.Search(ldap.NewSearchRequest(dn, ldap.ScopeBaseObject, ldap.NeverDerefAliases, 1, 0, false, "(objectClass=*)", []string{attribute}, nil))
		if err == nil {
			values = found.Entries[0].GetAttributeValues(attribute)
		}
		return err
	})
	return values
}

// StaticRole starts a directory. It uses write to mount an ldap secrets engine whose static role team/ada rotates
// the password of the returned DN once a day.
func StaticRole(t *testing.T, mount string, write func(path string, body map[string]any)) (d *Directory, dn string) {
	t.Helper()
	d = New(t)
	write("sys/mounts/"+mount, map[string]any{"type": "ldap"})
	write(mount+"/config", d.AddManager(t))
	write(mount+"/static-role/team/ada", map[string]any{"username": "ada", "rotation_period": "24h"})
	return d, "uid=ada," + People
}
