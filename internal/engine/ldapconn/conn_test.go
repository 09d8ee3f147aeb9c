package ldapconn

import (
	"io"
	"net"
	"testing"

	"github.com/go-ldap/ldap/v3"
)

// endless answers for ever.
type endless struct{ net.Conn }

func (endless) Read(p []byte) (int, error) { return len(p), nil }

func TestLessonAnswersAreBounded(t *testing.T) {
	n, err := io.Copy(io.Discard, io.LimitReader(&limitedConn{endless{}, MaxBytes}, 2*MaxBytes))
	if n != MaxBytes || !IsTooComplex(err) {
		t.Errorf("%d bytes are read, %v", n, err)
	}
}

// A directory that is too busy, or sends elsewhere, says nothing of a password: nobody is locked out for it.
func TestFaultsAreNoWrongPasswords(t *testing.T) {
	for _, code := range []uint16{ldap.LDAPResultReferral, ldap.LDAPResultTimeLimitExceeded, ldap.LDAPResultAdminLimitExceeded, ldap.LDAPResultBusy, ldap.LDAPResultUnavailable} {
		if BindRefused(ldap.NewError(code, nil)) {
			t.Errorf("result %d counts as a wrong password", code)
		}
	}
	if !BindRefused(ldap.NewError(ldap.LDAPResultInvalidCredentials, nil)) {
		t.Error("a wrong password does not count")
	}
}
