package gateway_test

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
)

const (
	ownPassword = "auth/userpass/self/password"
	adaLogin    = "auth/userpass/login/ada"
)

func passwordChange(current, next string) string {
	return fmt.Sprintf(`{"current_password":%q,"password":%q}`, current, next)
}

func TestChangeOwnPassword(t *testing.T) {
	s, _ := activetest.StartMethods(t)
	token := s.Must("", engine.Update, "auth/userpass/login/ADA", `{"password":"right"}`).Auth.ClientToken
	if name := activetest.Data(t, s.Must(token, engine.Read, "auth/userpass/self", ""))["username"]; name != "ada" {
		t.Errorf("the token belongs to %v", name)
	}
	s.Fails(engine.Invalid, "current_password is wrong", token, engine.Update, ownPassword, passwordChange("wrong", "new password"))
	s.Fails(engine.Invalid, "current_password is required", token, engine.Update, ownPassword, passwordChange("", "new password"))
	s.Fails(engine.Invalid, "password is required", token, engine.Update, ownPassword, passwordChange("right", ""))
	for _, short := range []string{"a", strings.Repeat("é", 11)} {
		s.Fails(engine.Invalid, "12 characters", token, engine.Update, ownPassword, passwordChange("right", short))
	}
	s.Fails(engine.Invalid, "72 bytes", token, engine.Update, ownPassword, passwordChange("wrong", strings.Repeat("x", 73)))

	s.Must(token, engine.Update, ownPassword, `{"current_password":"right","password":"new password","token_policies":"admin"}`)
	s.Fails(engine.Invalid, "invalid username or password", "", engine.Update, adaLogin, `{"password":"right"}`)
	if policies := s.Must("", engine.Update, adaLogin, `{"password":"new password"}`).Auth.Token.Policies; fmt.Sprint(policies) != "[default p]" {
		t.Errorf("her policies are now %v", policies)
	}

	s.Must(s.Root, engine.Delete, "auth/userpass/users/ada", "")
	s.Fails(engine.Denied, "invalid token", token, engine.Update, ownPassword, passwordChange("new password", "newer password"))
}

// Otherwise a stolen password could be changed without the second factor.
func TestOwnPasswordNeedsTheUsersToken(t *testing.T) {
	s, _ := activetest.StartMethods(t)
	s.Must(s.Root, engine.Update, "sys/auth/other", `{"type":"userpass"}`)
	s.Must(s.Root, engine.Update, "auth/other/users/ada", `{"password":"other"}`)
	namesake := s.Must("", engine.Update, "auth/other/login/ada", `{"password":"other"}`).Auth.ClientToken
	forged, _ := s.Create(s.Root, "create", `{"policies":["default"],"meta":{"username":"ada"},"display_name":"userpass-ada"}`)
	s.Must(s.Root, engine.Update, "sys/policy/p", `{"policy":`+activetest.Quote(`path "auth/token/create" { capabilities = ["update"] }`)+`}`)
	child, _ := s.Create(s.Must("", engine.Update, adaLogin, `{"password":"right"}`).Auth.ClientToken, "create", `{"policies":["default"]}`) // it could drop a deny
	for _, token := range []string{"", s.Root, namesake, forged, child} {
		s.Fails(engine.Denied, "", token, engine.Update, ownPassword, passwordChange("right", "stolen password"))
	}
	s.Must("", engine.Update, adaLogin, `{"password":"right"}`)
}

func TestOwnPasswordCanBeDenied(t *testing.T) {
	s, _ := activetest.StartMethods(t)
	token := s.Must("", engine.Update, adaLogin, `{"password":"right"}`).Auth.ClientToken
	for _, path := range []string{ownPassword, "auth/+/self/password", "auth/*"} {
		s.Must(s.Root, engine.Update, "sys/policy/p", `{"policy":`+activetest.Quote(`path "`+path+`" { capabilities = ["deny"] }`)+`}`)
		for _, spelling := range []string{ownPassword, ownPassword + "/"} {
			if _, err := s.Do(token, engine.Update, spelling, passwordChange("right", "new password")); engine.KindOf(err) != engine.Denied {
				t.Errorf("%s with a deny on %s: %v", spelling, path, err)
			}
		}
	}
	s.Must(s.Root, engine.Delete, "sys/policy/p", "")
	s.Must(s.Root, engine.Update, "auth/userpass/users/ada", `{"token_bound_cidrs":"198.51.100.0/24"}`)
	s.Fails(engine.Denied, "permission denied", token, engine.Update, ownPassword, passwordChange("right", "new password"))
}

func TestWrongCurrentPasswordsLockTheUser(t *testing.T) {
	s, _ := activetest.StartMethods(t)
	token := s.Must("", engine.Update, adaLogin, `{"password":"right"}`).Auth.ClientToken
	for range 5 {
		s.Fails(engine.Invalid, "is wrong", token, engine.Update, ownPassword, passwordChange("guess", "new password"))
		s.Must(token, engine.Read, "auth/userpass/self", "") // does not reset the count
	}
	s.Fails(engine.Denied, "permission denied", token, engine.Update, ownPassword, passwordChange("right", "new password"))
	s.Fails(engine.Denied, "permission denied", "", engine.Update, adaLogin, `{"password":"right"}`)
}

// Guesses that are in flight when the lock begins get the same response as the right password would.
func TestConcurrentGuessesRevealNothingAfterTheLock(t *testing.T) {
	for _, path := range []string{ownPassword, adaLogin} {
		s, _ := activetest.StartMethods(t)
		token := s.Must("", engine.Update, adaLogin, `{"password":"right"}`).Auth.ClientToken
		var evaluated atomic.Int32
		var guesses sync.WaitGroup
		for range 10 {
			guesses.Go(func() {
				if _, err := s.Do(token, engine.Update, path, passwordChange("guess", "guess password")); engine.KindOf(err) != engine.Denied {
					evaluated.Add(1)
				}
			})
		}
		guesses.Wait()
		if n := evaluated.Load(); n != 5 {
			t.Errorf("%s told %d guesses that they are wrong, want 5", path, n)
		}
	}
}
