//go:build services

package redis

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/redistest"
)

// withProxy runs test against Redis and Valkey, each behind a proxy and with the user "app".
func withProxy(t *testing.T, test func(t *testing.T, s *Server, real *redistest.Server, p *proxy)) {
	for _, name := range []string{"redis", "valkey"} {
		t.Run(name, func(t *testing.T) {
			real := redistest.New(t, redistest.Options{Valkey: name == "valkey"})
			real.RunCommand(t, "ACL", "SETUSER", "app", "on", ">first", "+get")
			p := newProxy(t, real)
			test(t, must(Open(settings(p.port))), real, p)
		})
	}
}

func TestExistingUserIsNotTakenOver(t *testing.T) {
	withProxy(t, func(t *testing.T, s *Server, real *redistest.Server, _ *proxy) {
		before := real.RunCommand(t, "ACL", "GETUSER", "app")
		f := wantFailure(t, s.Create(t.Context(), []string{"+@all"}, dbms.Values{Name: "app", Password: "new"}), "already has a user")
		if after := real.RunCommand(t, "ACL", "GETUSER", "app"); !f.Taken || !slices.Equal(before, after) {
			t.Errorf("taken: %v, user %q", f.Taken, after)
		}
	})
}

func TestPasswordsAreSentAsHashes(t *testing.T) {
	withProxy(t, func(t *testing.T, s *Server, real *redistest.Server, p *proxy) {
		const password = "hunter2 nopass\r\n\"'é"
		err := errors.Join(s.Create(t.Context(), nil, dbms.Values{Name: "new", Password: password}), s.Run(t.Context(), nil, dbms.Values{Name: "app", Password: password}))
		if err := errors.Join(err, real.Login("new", password), real.Login("app", password)); err != nil || p.saw("hunter2") {
			t.Errorf("error %v, password on the wire: %v", err, p.saw("hunter2"))
		}
	})
}

// delay starts change, holds back its ACL SETUSER, and lets it give up. deliver then passes the command to the server.
func delay(t *testing.T, p *proxy, change func(context.Context) error) (deliver func()) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	release := make(chan struct{})
	closed := p.before("SETUSER", func() { cancel(); <-release })
	if f := wantFailure(t, change(ctx), "no response to ACL SETUSER"); !f.Doubt {
		t.Error("a missing response is not in doubt")
	}
	return func() { close(release); <-closed }
}

func TestLateCommandsHaveNoEffect(t *testing.T) {
	withProxy(t, func(t *testing.T, s *Server, real *redistest.Server, p *proxy) {
		deliver := delay(t, p, func(ctx context.Context) error { return s.Create(ctx, nil, dbms.Values{Name: "late", Password: "p"}) })
		if found, err := s.Drop(t.Context(), nil, "late"); found || err != nil {
			t.Errorf("found: %v, error %v", found, err)
		}
		deliver()
		if users := real.Users(t); !slices.Equal(users, []string{"app"}) {
			t.Errorf("users after the revocation: %q", users)
		}
		deliver = delay(t, p, func(ctx context.Context) error { return s.Run(ctx, nil, dbms.Values{Name: "app", Password: "older"}) })
		err := s.Run(t.Context(), nil, dbms.Values{Name: "app", Password: "newer"})
		deliver()
		if err := errors.Join(err, real.Login("app", "newer")); err != nil {
			t.Errorf("the newer password: %v", err)
		}
	})
}

// A frozen process can wake up after its deadline, before the timer has fired.
func TestNothingIsSentAfterTheDeadline(t *testing.T) {
	withProxy(t, func(t *testing.T, s *Server, real *redistest.Server, _ *proxy) {
		err := s.connect(t.Context(), defaultClient, func(c *session) error {
			c.deadline = time.Unix(1, 0)
			_, err := c.runCommand("ACL SETUSER", "late")
			return err
		})
		if wantFailure(t, err, "timed out"); len(real.Users(t)) != 1 {
			t.Error("the user was created")
		}
	})
}

func TestRotationRaces(t *testing.T) {
	withProxy(t, func(t *testing.T, s *Server, real *redistest.Server, p *proxy) {
		dir := filepath.Dir(real.ACLFile())
		p.before("SETUSER", func() { os.RemoveAll(dir) })
		f := wantFailure(t, s.Run(t.Context(), nil, dbms.Values{Name: "app", Password: "new"}), "ACL SAVE")
		if err := real.Login("app", "first"); err != nil || !f.Doubt {
			t.Errorf("after a failed save: doubt: %v, login with the old password: %v", f.Doubt, err)
		}
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		p.before("SETUSER", func() { real.RunCommand(t, "ACL", "DELUSER", "app") })
		wantFailure(t, s.Run(t.Context(), nil, dbms.Values{Name: "app", Password: "new"}), "has no user")
		if users := real.Users(t); len(users) != 0 {
			t.Errorf("a deleted user is back: %q", users)
		}
	})
}

func TestErrorsNameTheCauseAndNoPassword(t *testing.T) {
	real := redistest.New(t, redistest.Options{})
	real.RunCommand(t, "ACL", "SETUSER", redistest.Admin, "-acl")
	_, err := must(Open(settings(real.Port))).Drop(t.Context(), nil, "app")
	wantFailure(t, err, "may not run ACL DELUSER")

	// A server without HELLO echoes the arguments of the command.
	real = redistest.New(t, redistest.Options{Config: []string{`rename-command HELLO ""`}})
	if f := wantFailure(t, must(Open(settings(real.Port))).Run(t.Context(), nil, dbms.Values{}), "HELLO"); strings.Contains(f.Text, redistest.Password) {
		t.Error(f.Text)
	}
}

// selfSigned returns a certificate for 127.0.0.1 that is its own CA, and its key.
func selfSigned() (cert, key dbms.Secret) {
	private := ed25519.NewKeyFromSeed([]byte(rand.Text() + rand.Text())[:ed25519.SeedSize])
	template := &x509.Certificate{NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{{127, 0, 0, 1}}, IsCA: true, BasicConstraintsValid: true}
	template.Subject.CommonName = rand.Text()
	der := must(x509.CreateCertificate(rand.Reader, template, template, private.Public(), private))
	return dbms.Secret(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})),
		dbms.Secret(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(private))}))
}

func TestTLS(t *testing.T) {
	cert, key := selfSigned()
	other, _ := selfSigned()
	file := filepath.Join(t.TempDir(), "tls.pem")
	if err := os.WriteFile(file, []byte(cert+key), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, valkey := range []bool{false, true} {
		port := freeport.Port(t)
		redistest.New(t, redistest.Options{Valkey: valkey, Config: []string{fmt.Sprint("tls-port ", port), "tls-cert-file " + file, "tls-key-file " + file, "tls-ca-cert-file " + file}})
		for _, c := range []struct {
			words  string
			change func(s *dbms.Settings)
		}{
			{"", func(*dbms.Settings) {}},
			{"", func(s *dbms.Settings) { s.CA, s.Redis.InsecureTLS = other, true }},
			{"TLS certificate", func(s *dbms.Settings) { s.CA = other }},
			{"TLS certificate", func(s *dbms.Settings) { s.CA = "" }},
			{"TLS certificate", func(s *dbms.Settings) { s.Redis.Host = "localhost" }},
			{"client certificate", func(s *dbms.Settings) { s.Certificate, s.Key = "", "" }},
		} {
			s := settings(port)
			s.Redis.TLS, s.CA, s.Certificate, s.Key = true, cert, cert, key
			c.change(&s)
			if err := must(Open(s)).Run(t.Context(), nil, dbms.Values{}); c.words != "" {
				wantFailure(t, err, c.words)
			} else if err != nil {
				t.Error(err)
			}
		}
	}
}
