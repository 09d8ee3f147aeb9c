//go:build clients

package guides_test

import (
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/ldaptest"
)

// authInstallOpenLDAP starts a directory outside the sandbox, because that installs the package.
func authInstallOpenLDAP(t *testing.T) {
	if _, err := os.Stat("/usr/sbin/slapd"); err != nil {
		ldaptest.New(t).Stop(t)
	}
}

// authStartDirectory serves OpenLDAP at ldaps://ldap.example.com, and saves its CA as ca.pem.
func authStartDirectory(t *testing.T, s *session) *ldaptest.Directory {
	directory := ldaptest.New(t)
	s.save(t, "ca.pem", readFile(t, filepath.Join(s.tlsDir, "tls.crt")))
	listener := authListenTLS(t, s, "636")
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go authForward(client, strings.TrimPrefix(directory.URL, "ldap://"))
		}
	}()
	return directory
}

// authForward connects the client to addr, until either side closes its connection.
func authForward(client net.Conn, addr string) {
	defer client.Close()
	server, err := net.Dial("tcp", addr)
	if err != nil {
		return
	}
	go func() {
		defer server.Close()
		_, _ = io.Copy(server, client)
	}()
	_, _ = io.Copy(client, server)
}

func setUpLDAPLogin(t *testing.T, s *session) {
	directory := authStartDirectory(t, s)
	s.fill("<BIND_PASSWORD>", ldaptest.Password("reader"))
	rotateAndLogIn := "vault write -f auth/ldap/config/rotate-root\nvault write auth/ldap/login/ada password='" + ldaptest.Password("ada") + "'"
	authCheckAfterPage(t, s, rotateAndLogIn, func(string) {
		if directory.Login(ldaptest.Reader, ldaptest.Password("reader")) == nil {
			t.Error("the old bind password still works")
		}
	})
}

func setUpLDAPEngine(t *testing.T, s *session) {
	directory := authStartDirectory(t, s)
	directory.AddManager(t)
	app := directory.AddPerson(t, "app", "App", nil)
	s.fill("<BIND_PASSWORD>", ldaptest.Password("manager"))
	authCheckAfterPage(t, s, "vault read -field=password ldap/static-cred/app", func(password string) {
		if err := directory.Login(app, password); err != nil {
			t.Errorf("the role's password does not work: %v", err)
		}
		if directory.Login(ldaptest.Manager, ldaptest.Password("manager")) == nil {
			t.Error("the old bind password still works")
		}
	})
}
