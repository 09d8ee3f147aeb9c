package login

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/clitest"
	"github.com/strongroom/strongroom/test/helpers/freeport"
)

func TestLoginAdvice(t *testing.T) {
	s := startTLSDevServer(t, freeport.Addr(t))
	admin := s.admin(t)
	admin.Expect(0, "auth enable -path=staff userpass")
	admin.Expect(0, "write auth/staff/users/ada password="+password)

	script := clitest.NewLaptop(t)
	script.Expect(0, "context add -address="+s.url+" -ca-cert="+s.ca+" prod")
	person := typing(script, password)

	t.Run("an argument that is not a token", func(t *testing.T) {
		const hint = "-method=userpass username=NAME"
		for _, arg := range []string{"username=bob", "ldap-user", "a-long-token-with-its-own-id"} {
			got := person.Run("login", arg)
			if got.Code != 2 || !strings.Contains(got.Stderr, hint) || strings.Contains(got.Stderr, arg) {
				t.Errorf("%s: %+v", arg, got)
			}
			if got := script.Run("login", arg); got.Code != 2 || strings.Contains(got.Stderr, hint) {
				t.Errorf("%s in a script: %+v", arg, got)
			}
		}

		for _, line := range []string{"login hvs.expired", "login token=x", "login -method=token x"} {
			if got := person.Run(strings.Fields(line)...); got.Code != 2 || strings.Contains(got.Stderr, hint) {
				t.Errorf("%s: %+v", line, got)
			}
		}
	})

	t.Run("a method without its user name", func(t *testing.T) {
		const full = "login -context=prod -method=userpass -path=staff username=ada"
		person.Expect(0, full)
		person.Expect(1, "login -method=userpass", "vault "+full)

		for _, got := range []clitest.Result{script.Run("login", "-method=userpass"), person.Run("login", "-method=radius")} {
			if got.Code != 1 || strings.Contains(got.Stderr, "username=ada") {
				t.Errorf("%+v", got)
			}
		}
	})
}
