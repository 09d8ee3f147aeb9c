package mfaapi_test

import (
	"fmt"
	"net/url"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
)

const authenticators = "identity/mfa/authenticators/"

// signIn logs in as the user ada and returns the token. Before returning, it waits until her authenticator app shows an unused
// code.
func (p *person) signIn() string {
	p.t.Helper()
	resp, err := p.validate(p.beginLogin(), p.method, p.code(0))
	if err != nil {
		p.t.Fatal(err)
	}
	time.Sleep(30 * time.Second)
	return resp.Auth.ClientToken
}

// newApp requests a new TOTP secret for method, and returns a copy of p whose authenticator app uses that secret.
func (p *person) newApp(token, method string) *person {
	p.t.Helper()
	u, err := url.Parse(activetest.Data(p.t, p.s.Must(token, engine.Update, authenticators+method, `{}`))["url"].(string))
	if err != nil {
		p.t.Fatal(err)
	}
	app := *p
	app.method, app.secret = method, u.Query().Get("secret")
	return &app
}

func (p *person) setup(currentMethod, currentCode string) string {
	return fmt.Sprintf(`{"secret":%q,"code":%q,"current_method_id":%q,"current_code":%q}`, p.secret, p.code(0), currentMethod, currentCode)
}

func (p *person) allowSelfEnrolment(allow bool) {
	p.s.Must(p.s.Root, engine.Update, "identity/mfa/method/totp/"+p.method, fmt.Sprintf(`{"enable_self_enrollment":%t}`, allow))
}

func TestReplaceAuthenticator(t *testing.T) {
	inBubble(t, func(t *testing.T, old *person) {
		s, token, path := old.s, old.signIn(), authenticators+old.method
		s.Fails(engine.Denied, "does not allow self-enrolment", token, engine.Update, path, `{}`)
		old.allowSelfEnrolment(true)
		app := old.newApp(token, old.method)
		old.signIn() // the old secret still works after a new one is generated

		s.Fails(engine.Invalid, "current_code is required", token, engine.Update, path, app.setup("", ""))
		s.Fails(engine.Denied, "invalid", token, engine.Update, path, app.setup("", app.code(0)))
		s.Fails(engine.Invalid, "code is invalid", token, engine.Update, path, fmt.Sprintf(`{"secret":%q,"code":"1","current_code":%q}`, app.secret, old.code(0)))
		s.Fails(engine.Invalid, "20 bytes, encoded in base32", token, engine.Update, path, `{"secret":"AAAAAAAA","code":"1"}`)
		s.Fails(engine.Invalid, "is the same as your current app's secret", token, engine.Update, path, old.setup("", old.code(0)))
		old.allowSelfEnrolment(false)
		s.Fails(engine.Denied, "does not allow self-enrolment", token, engine.Update, path, app.setup("", old.code(0)))
		old.allowSelfEnrolment(true)

		s.Must(token, engine.Update, path, app.setup("", old.code(0)))
		app.wantDenied("already used", app.beginLogin(), app.method, app.code(0))
		time.Sleep(time.Minute)
		old.wantDenied("invalid", old.beginLogin(), old.method, old.code(0))
		app.signIn()
	})
}

func TestATokenAloneAddsNoAuthenticator(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		s, token := p.s, p.signIn()
		p.allowSelfEnrolment(true)
		second := p.newApp(token, p.create("identity/mfa/method/totp", `{"issuer":"second","enable_self_enrollment":true}`, "method_id"))
		s.Fails(engine.Denied, "already has a second factor (method", token, engine.Update, authenticators+second.method, second.setup("", ""))
		s.Must(token, engine.Update, authenticators+second.method, second.setup(p.method, p.code(0)))
		time.Sleep(time.Minute)

		// A code from the second app cannot authorize replacing the first app. The number of wrong codes is limited.
		app := p.newApp(token, p.method)
		for range 4 {
			s.Fails(engine.Denied, "invalid", token, engine.Update, authenticators+p.method, app.setup(second.method, second.code(0)))
		}
		s.Fails(engine.Denied, "too many", token, engine.Update, authenticators+p.method, app.setup("", "1"))
		s.Fails(engine.Denied, "too many", token, engine.Update, authenticators+p.method, app.setup("", p.code(0)))
	})
}

func TestFirstAuthenticator(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		s, token := p.s, p.signIn()
		enrolled := func() any {
			return activetest.Data(t, s.Must(token, engine.List, authenticators, ""))["key_info"].(map[string]any)[p.method].(map[string]any)["enrolled"]
		}
		if enrolled() != true {
			t.Error("the list lacks her app")
		}
		p.reset()
		s.Fails(engine.NotFound, "", token, engine.List, authenticators, "") // the user has no authenticator app, and is not allowed to set one up
		p.allowSelfEnrolment(true)
		if enrolled() != false {
			t.Error("the list shows a deleted app")
		}
		s.Fails(engine.Invalid, "no entity", s.Root, engine.Update, authenticators+p.method, `{}`)
		app := p.newApp(token, p.method)

		s.Must(s.Root, engine.Update, "sys/policy/p", `{"policy":`+activetest.Quote(`path "identity/*" { capabilities = ["deny"] }`)+`}`)
		s.Fails(engine.Denied, "permission denied", token, engine.Update, authenticators+p.method, app.setup("", ""))
		s.Must(s.Root, engine.Delete, "sys/policy/p", "")

		s.Must(token, engine.Update, authenticators+p.method, app.setup("", ""))
		time.Sleep(time.Minute)
		app.signIn()
	})
}

// A child token, such as one given to a job, must not be able to set up the user's second factor. A token that leaks long after
// the login must not be able to do so either.
func TestFirstAuthenticatorNeedsARecentLogin(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		s, token := p.s, p.signIn()
		p.reset()
		p.allowSelfEnrolment(true)
		s.Must(s.Root, engine.Update, "sys/policy/p", `{"policy":`+activetest.Quote(`path "auth/token/create" { capabilities = ["update"] }`)+`}`)
		app := p.newApp(token, p.method)
		for _, kind := range []string{"service", "batch"} {
			child, _ := s.Create(token, "create", `{"type":"`+kind+`"}`)
			s.Fails(engine.Denied, "created by another token", child, engine.Update, authenticators+p.method, app.setup("", ""))
		}
		time.Sleep(15 * time.Minute)
		s.Fails(engine.Denied, "last 15 minutes", token, engine.Update, authenticators+p.method, app.setup("", ""))
	})
}
