//go:build services

package ldap

import (
	"errors"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/ldaptest"
)

// company is a mount whose directory is asked by ldaptest.Reader.
func company(t *testing.T) *fixture {
	f := mount(t)
	f.dir = ldaptest.New(t)
	f.must(engine.Update, "config", object{"url": f.dir.Secure, "certificate": f.dir.CA, "userdn": ldaptest.People, "userattr": "uid", "groupdn": ldaptest.Groups,
		"binddn": ldaptest.Reader, "bindpass": ldaptest.Password("reader")})
	return f
}

// enter logs in as the user called uid, who may.
func (f *fixture) enter(name, uid string) *engine.Grant {
	f.t.Helper()
	g, err := f.login(name, ldaptest.Password(uid))
	if err != nil {
		f.t.Fatalf("login of %q: %v (%v)", name, err, errors.Unwrap(err))
	}
	return g
}

// renew renews the token that a login gave.
func (f *fixture) renew(g *engine.Grant) (*engine.Grant, error) {
	f.t.Helper()
	tx := storage.Begin(f.Store)
	had := append(slices.Clone(g.Policies), "default")
	return f.Engine.(engine.Renewer).Renew(f.t.Context(), &engine.Request{Mount: f.Mount, Storage: tx.View("mount/test/")}, &engine.Grant{Policies: had, Metadata: g.Metadata, Proof: g.Proof})
}
