package mfaapi_test

import (
	"bytes"
	"encoding/base64"
	"image/png"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pquerna/otp"
	"github.com/pquerna/otp/totp"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
)

const login = "auth/userpass/login/ada"

// person is the test user ada. The struct holds her TOTP secret and the MFA method that every userpass login requires.
type person struct {
	t      testing.TB
	s      *activetest.Server
	store  *activetest.CountingStore
	entity string
	method string
	secret string // the TOTP secret in the user's authenticator app
}

// inBubble runs f in a synctest bubble. The test user ada has an authenticator app, and every userpass login requires a code from
// that app.
func inBubble(t *testing.T, f func(t *testing.T, p *person)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s, store := activetest.StartMethods(t)
		defer func() { s.Session.Close() }()
		p := &person{t: t, s: s, store: store, entity: s.Must("", engine.Update, login, `{"password":"right"}`).Auth.EntityID}
		p.method = activetest.Data(t, s.Must(s.Root, engine.Update, "identity/mfa/method/totp", `{"issuer":"Strongroom","method_name":"app"}`))["method_id"].(string)
		p.enrol()
		p.enforce(`"auth_method_types":"userpass"`)
		f(t, p)
	})
}

func (p *person) enforce(targets string) {
	p.t.Helper()
	p.s.Must(p.s.Root, engine.Update, "identity/mfa/login-enforcement/all", `{"mfa_method_ids":"`+p.method+`",`+targets+`}`)
}

func (p *person) enrol() {
	p.t.Helper()
	generated := activetest.Data(p.t, p.s.Must(p.s.Root, engine.Update, "identity/mfa/method/totp/admin-generate", `{"method_id":"`+p.method+`","entity_id":"`+p.entity+`"}`))
	u, err := url.Parse(generated["url"].(string))
	if err != nil || u.Scheme != "otpauth" || u.Query().Get("issuer") != "Strongroom" {
		p.t.Fatalf("%v: %v", generated["url"], err)
	}
	p.secret = u.Query().Get("secret")
	picture, err := base64.StdEncoding.DecodeString(generated["barcode"].(string))
	if err == nil {
		_, err = png.Decode(bytes.NewReader(picture))
	}
	if err != nil {
		p.t.Error(err)
	}
}

// code returns the code that p's authenticator app will show after the given delay.
func (p *person) code(after time.Duration) string {
	p.t.Helper()
	code, err := totp.GenerateCodeCustom(p.secret, time.Now().Add(after), totp.ValidateOpts{Period: 30, Digits: otp.DigitsSix})
	if err != nil {
		p.t.Fatal(err)
	}
	return code
}

// beginLogin logs in with only the password, checks that no token is issued, and returns the MFA request ID.
func (p *person) beginLogin() string {
	p.t.Helper()
	resp := p.s.Must("", engine.Update, login, `{"password":"right"}`)
	if resp.Auth != nil || resp.MFA == nil || resp.MFA.RequestID == "" || len(resp.MFA.Constraints["all"].Any) != 1 || resp.MFA.Constraints["all"].Any[0].ID != p.method {
		p.t.Fatalf("a login with the password alone: %+v", resp)
	}
	return resp.MFA.RequestID
}

func (p *person) validate(id, method, code string) (*gateway.Response, error) {
	return p.s.Do("", engine.Update, "sys/mfa/validate", `{"mfa_request_id":"`+id+`","mfa_payload":{"`+method+`":["`+code+`"]}}`)
}

func (p *person) wantDenied(want, id, method, code string) {
	p.t.Helper()
	resp, err := p.validate(id, method, code)
	if err == nil || engine.KindOf(err) != engine.Denied || !strings.Contains(err.Error(), want) {
		p.t.Errorf("got %+v, %v; want %q", resp, err, want)
	}
}

// loginWithHeader logs in with a single request that has the given X-Vault-MFA values.
func (p *person) loginWithHeader(values ...string) (*gateway.Response, error) {
	return p.s.Serve(p.t.Context(), &gateway.Request{ID: "id", Operation: engine.Update, Path: login, Body: []byte(`{"password":"right"}`), Header: http.Header{"X-Vault-Mfa": values}, Remote: netip.MustParseAddrPort("10.0.0.1:1")})
}

func TestTwoPhases(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		id, code := p.beginLogin(), p.code(0)
		p.wantDenied("invalid or has expired", id, p.method, "000000")
		p.wantDenied("code is missing", id, "other", code)
		resp, err := p.validate(id, p.method, code)
		if err != nil || resp.Auth == nil || resp.Auth.EntityID != p.entity {
			t.Fatalf("%+v, %v", resp, err)
		}
		own := activetest.Data(t, p.s.Must(resp.Auth.ClientToken, engine.Read, "auth/token/lookup-self", ""))
		if own["path"] != login || own["display_name"] != "userpass-ada" || own["entity_id"] != p.entity {
			t.Errorf("the token: %v", own)
		}
		p.wantDenied("mfa_request_id", id, p.method, p.code(30*time.Second)) // the login has completed
		p.wantDenied("already used", p.beginLogin(), p.method, code)
		p.wantDenied("already used", p.beginLogin(), p.method, p.code(-30*time.Second)) // a code older than the used one
		time.Sleep(30 * time.Second)
		if _, err := p.validate(p.beginLogin(), "app", "passcode="+p.code(0)); err != nil { // "app" is the method's name
			t.Error(err)
		}
		late := p.beginLogin()
		time.Sleep(6 * time.Minute)
		p.wantDenied("older than 5 minutes", late, p.method, p.code(0))
		synctest.Wait()
		if n := p.s.CountKeys("ns/root/mfa/login/"); n != 0 {
			t.Errorf("%d logins still wait", n)
		}
	})
}

func TestOnePhase(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		code := p.code(0)
		if resp, err := p.loginWithHeader("other:1", p.method+":"+code); err != nil || resp.Auth == nil {
			t.Fatalf("%+v, %v", resp, err)
		}
		for value, want := range map[string]string{p.method + ":" + code: "already used", p.method: "invalid or has expired", "app:12": "invalid or has expired", "other:123456": "code is missing"} {
			if resp, err := p.loginWithHeader(value); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %+v, %v", value, resp, err)
			}
		}
	})
}

// CVE-2025-6014: adding whitespace does not make a used code valid again.
func TestLessonCodesWorkOnceHoweverTheyAreWritten(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		code := p.code(0)
		if _, err := p.validate(p.beginLogin(), p.method, code[:3]+" "+code[3:]); err != nil {
			t.Fatal(err)
		}
		for _, again := range []string{code, " " + code, code + " ", "passcode=" + code, code[:3] + "\u00a0" + code[3:]} {
			p.wantDenied("already used", p.beginLogin(), p.method, again)
		}
	})
}

// CVE-2025-6015: an attacker with the password has a limited number of guesses. The limit is shared by all logins, including those
// that send the code in X-Vault-MFA. During the lockout, even the correct code is rejected.
func TestLessonGuessesOfCodesAreLimited(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		id := p.beginLogin()
		for range 4 {
			p.wantDenied("invalid or has expired", id, p.method, "000000")
		}
		p.wantDenied("too many wrong codes", p.beginLogin(), p.method, "000000")
		p.wantDenied("too many wrong codes", id, p.method, p.code(0))
		if _, err := p.loginWithHeader(p.method + ":" + p.code(0)); err == nil || !strings.Contains(err.Error(), "too many") {
			t.Errorf("by the header: %v", err)
		}
		time.Sleep(15 * time.Minute)
		if _, err := p.validate(p.beginLogin(), p.method, p.code(0)); err != nil {
			t.Errorf("after 15 minutes: %v", err)
		}
	})
}

// A login is denied if its enforcement cannot be satisfied.
func TestLessonNobodyGetsByASecondFactor(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		destroy := `{"method_id":"` + p.method + `","entity_id":"` + p.entity + `"}`
		p.s.Must(p.s.Root, engine.Update, "identity/mfa/method/totp/admin-destroy", destroy)
		id := p.beginLogin()
		p.wantDenied("no secret", id, p.method, p.code(0))
		p.wantDenied("code is missing", id, "", "")
		p.enrol()
		p.s.Must(p.s.Root, engine.Update, "identity/entity/id/"+p.entity, `{"disabled":true}`)
		p.wantDenied("disabled", id, p.method, p.code(0))
		p.s.Must(p.s.Root, engine.Update, "identity/entity/id/"+p.entity, `{"disabled":false}`)
		p.s.Fails(engine.Invalid, "used by these login enforcements: all", p.s.Root, engine.Delete, "identity/mfa/method/totp/"+p.method, "")

		// This auth method does not identify the user.
		p.s.Must(p.s.Root, engine.Update, "sys/auth/login", `{"type":"login"}`)
		p.enforce(`"auth_method_types":"login"`)
		p.s.Fails(engine.Denied, "does not identify the user", "", engine.Update, "auth/login/login", `{"policies":"p"}`)

		// A pending login fails if its auth method is disabled in the meantime.
		p.enforce(`"auth_method_types":"userpass"`)
		id = p.beginLogin()
		p.s.Must(p.s.Root, engine.Delete, "sys/auth/userpass", "")
		p.wantDenied("mfa_request_id", id, p.method, p.code(0))
	})
}

func TestEnforcementsNameLogins(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		group := activetest.Data(t, p.s.Must(p.s.Root, engine.Update, "identity/group", `{"name":"g","member_entity_ids":"`+p.entity+`"}`))["id"].(string)
		accessor := p.s.Accessor("userpass/")
		for _, targets := range []string{`"auth_method_accessors":"` + accessor + `"`, `"identity_group_ids":"` + group + `"`, `"identity_entity_ids":"` + p.entity + `"`} {
			p.s.Must(p.s.Root, engine.Delete, "identity/mfa/login-enforcement/all", "")
			if p.s.Must("", engine.Update, login, `{"password":"right"}`).Auth == nil {
				t.Error("without an enforcement there is no token")
			}
			p.enforce(targets)
			p.beginLogin()
		}
		p.s.Must(p.s.Root, engine.Delete, "identity/mfa/login-enforcement/all", "")
		p.enforce(`"auth_method_types":"approle"`)
		if p.s.Must("", engine.Update, login, `{"password":"right"}`).Auth == nil {
			t.Error("an enforcement for others holds")
		}
		// One code satisfies two enforcements that use the same method.
		p.enforce(`"auth_method_types":"userpass"`)
		p.s.Must(p.s.Root, engine.Update, "identity/mfa/login-enforcement/more", `{"mfa_method_ids":"`+p.method+`","identity_entity_ids":"`+p.entity+`"}`)
		if _, err := p.validate(p.s.Must("", engine.Update, login, `{"password":"right"}`).MFA.RequestID, p.method, p.code(0)); err != nil {
			t.Error(err)
		}
	})
}

// An enforcement also applies in descendant namespaces.
func TestEnforcementHoldsBelow(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		in := func(token string, path, body string) *gateway.Response {
			t.Helper()
			resp, err := p.s.DoInNamespace("team", token, engine.Update, path, body)
			if err != nil {
				t.Fatalf("%s: %v", path, err)
			}
			return resp
		}
		p.s.Must(p.s.Root, engine.Update, "sys/namespaces/team", "{}")
		in(p.s.Root, "sys/auth/userpass", `{"type":"userpass"}`)
		in(p.s.Root, "auth/userpass/users/ada", `{"password":"right"}`)
		resp := in("", login, `{"password":"right"}`)
		if resp.Auth != nil || resp.MFA == nil {
			t.Fatalf("a login in a namespace below: %+v", resp)
		}
		_, err := p.s.DoInNamespace("team", "", engine.Update, "sys/mfa/validate", `{"mfa_request_id":"`+resp.MFA.RequestID+`","mfa_payload":{"`+p.method+`":"`+p.code(0)+`"}}`)
		if err == nil || !strings.Contains(err.Error(), "no secret") { // in namespace "team", user ada is a different entity
			t.Errorf("with the code of another: %v", err)
		}
	})
}

// Users can generate their own TOTP secret, but doing so never replaces an existing secret.
func TestGenerateOwn(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		resp, err := p.loginWithHeader(p.method + ":" + p.code(0))
		if err != nil {
			t.Fatal(err)
		}
		p.s.Must(p.s.Root, engine.Update, "sys/policy/p", `{"policy":"path \"identity/mfa/method/totp/generate\" { capabilities = [\"update\"] }"}`)
		own := resp.Auth.ClientToken
		body := `{"method_id":"` + p.method + `"}`
		if again := p.s.Must(own, engine.Update, "identity/mfa/method/totp/generate", body); again.Data != nil || len(again.Warnings) != 1 {
			t.Errorf("a second secret: %+v", again)
		}
		p.s.Must(p.s.Root, engine.Update, "identity/mfa/method/totp/admin-destroy", `{"method_id":"`+p.method+`","entity_id":"`+p.entity+`"}`)
		if generated := p.s.Must(own, engine.Update, "identity/mfa/method/totp/generate", body); generated.Data == nil {
			t.Errorf("%+v", generated)
		}
		p.s.Fails(engine.Invalid, "no entity", p.s.Root, engine.Update, "identity/mfa/method/totp/generate", body)
		p.s.Must(p.s.Root, engine.Delete, "identity/mfa/login-enforcement/all", "")
		p.s.Must(p.s.Root, engine.Delete, "identity/mfa/method/totp/"+p.method, "")
		activetest.Settle()
		if n := p.s.CountKeys("ns/root/mfa/"); n != 0 {
			t.Errorf("%d keys are left of a deleted method", n)
		}
	})
}

// Users can enrol during login if the method allows it. A valid code for the new secret completes the login and stores the
// secret.
func TestSelfEnrolment(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		const path = "identity/mfa/method/totp/self-enroll"
		body := func(id string) string { return `{"mfa_request_id":"` + id + `","mfa_method_id":"` + p.method + `"}` }
		p.s.Fails(engine.Denied, "this login does not offer self-enrolment in this method", "", engine.Update, path, body(p.beginLogin()))
		p.s.Must(p.s.Root, engine.Update, "identity/mfa/method/totp/"+p.method, `{"enable_self_enrollment":true}`)
		p.s.Fails(engine.Denied, "has a second factor", "", engine.Update, path, body(p.beginLogin()))
		p.s.Must(p.s.Root, engine.Update, "identity/mfa/method/totp/admin-destroy", `{"method_id":"`+p.method+`","entity_id":"`+p.entity+`"}`)
		p.s.Fails(engine.Denied, "mfa_request_id", "", engine.Update, path, body("none"))
		id := p.beginLogin()
		for range 2 { // start again, like a user who did not scan the first QR code
			generated := activetest.Data(t, p.s.Must("", engine.Update, path, body(id)))
			u, err := url.Parse(generated["url"].(string))
			if err != nil {
				t.Fatal(err)
			}
			p.secret = u.Query().Get("secret")
		}
		routine := p.store.Routine.Load()
		if resp, err := p.validate(id, p.method, p.code(0)); err != nil || resp.Auth == nil {
			t.Fatalf("%+v, %v", resp, err)
		}
		if routine == 0 || p.store.Routine.Load() != routine {
			t.Error("logins are routine, but one that enrols a factor must cause a snapshot")
		}
		p.s.Fails(engine.Denied, "has a second factor", "", engine.Update, path, body(p.beginLogin()))
	})
}

// An enforcement with a misspelled type or ID is rejected, because it would leave logins without a second factor.
func TestEnforcementTargetsMustExist(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		const at = "identity/mfa/login-enforcement/e"
		with := func(name, value string) string {
			return `{"mfa_method_ids":"` + p.method + `","` + name + `":"` + value + `"}`
		}
		for _, name := range []string{"auth_method_types", "identity_group_ids", "identity_entity_ids"} {
			p.s.Fails(engine.Invalid, name+`: "userpas" does not exist`, p.s.Root, engine.Update, at, with(name, "userpas"))
		}
		p.s.Must(p.s.Root, engine.Update, "sys/namespaces/team", "{}")
		below, err := p.s.DoInNamespace("team", p.s.Root, engine.Update, "identity/entity", "{}")
		if err != nil {
			t.Fatal(err)
		}
		p.s.Must(p.s.Root, engine.Update, at, with("identity_entity_ids", activetest.Data(t, below)["id"].(string)+","+p.entity))
		p.s.Must(p.s.Root, engine.Delete, "identity/entity/id/"+p.entity, "")
		p.s.Must(p.s.Root, engine.Update, at, with("identity_entity_ids", p.entity))
	})
}

func TestBadInput(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		for _, c := range []struct{ path, body, want string }{
			{"method/totp", `{}`, "issuer is required"},
			{"method/totp", `{"issuer":"a:b"}`, "issuer"},
			{"method/totp", `{"issuer":"a","period":1}`, "period"},
			{"method/totp", `{"issuer":"a","digits":4}`, "digits"},
			{"method/totp", `{"issuer":"a","algorithm":"MD5"}`, "algorithm"},
			{"method/totp", `{"issuer":"a","key_size":4}`, "key_size"},
			{"method/totp", `{"issuer":"a","skew":9}`, "skew"},
			{"method/totp", `{"issuer":"a","max_validation_attempts":-1}`, "max_validation_attempts"},
			{"method/totp", `{"issuer":"a","method_name":"app"}`, `already has the name "app"`},
			{"method/totp/none", `{"issuer":"a"}`, "there is no MFA method"},
			{"method/totp/admin-generate", `{"method_id":"` + p.method + `","entity_id":"none"}`, "no entity"},
			{"login-enforcement/e", `{"auth_method_types":"userpass"}`, "mfa_method_ids"},
			{"login-enforcement/e", `{"mfa_method_ids":"none","auth_method_types":"userpass"}`, "there is no MFA method"},
			{"login-enforcement/e", `{"mfa_method_ids":"` + p.method + `"}`, "must be specified"},
			{"login-enforcement/e", `{"mfa_method_ids":"` + p.method + `","auth_method_types":"token"}`, "token auth method"},
			{"login-enforcement/e", `{"mfa_method_ids":"` + p.method + `","auth_method_accessors":"x"}`, "no auth method has the accessor"},
		} {
			p.s.Fails(engine.Invalid, c.want, p.s.Root, engine.Update, "identity/mfa/"+c.path, c.body)
		}
		for _, kind := range []string{"duo", "okta", "pingid"} {
			p.s.Fails(engine.Unsupported, "only totp and webauthn MFA methods are supported", p.s.Root, engine.Update, "identity/mfa/method/"+kind, `{}`)
		}
		p.s.Fails(engine.Invalid, "mfa_request_id parameter is required", "", engine.Update, "sys/mfa/validate", `{}`)
		p.s.Fails(engine.Invalid, "one code", "", engine.Update, "sys/mfa/validate", `{"mfa_request_id":"x","mfa_payload":{"a":["1","2"]}}`)
	})
}
