//go:build services

package accessapi_test

import (
	"testing"

	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/test/helpers/ldaptest"
)

func TestReportsAgreeWithLDAPLogins(t *testing.T) {
	directory := ldaptest.New(t)
	checkLoginMethod(t, "ldap", loginMethod{"config", ldapOptions(), func(s server, role fields) func(string) *gateway.Response {
		s.write("auth/m/config", with(role, fields{"url": directory.URL, "userdn": ldaptest.People, "groupdn": ldaptest.Groups}))
		return func(who string) *gateway.Response {
			name := map[string]string{"red": "ada", "blue": "bob"}[who]
			return s.logIn("login/"+name, fields{"password": ldaptest.Password(name)})
		}
	}})
}
