package mfaapi_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/core/passkey/passkeytest"
	"github.com/strongroom/strongroom/internal/engine"
)

const site = "https://vault.example.com:8200"

// usePasskeys makes userpass logins require a passkey instead of a code.
func (p *person) usePasskeys(settings string) {
	p.t.Helper()
	p.method = activetest.Data(p.t, p.s.Must(p.s.Root, engine.Update, "identity/mfa/method/webauthn", `{"origins":"`+site+`"`+settings+`}`))["method_id"].(string)
	p.enforce(`"auth_method_types":"userpass"`)
}

// requestChallenge returns the WebAuthn options for a login. Set endpoint to "self-enroll" to create a passkey, or to "challenge"
// to use one.
func (p *person) requestChallenge(endpoint, id string) map[string]any {
	p.t.Helper()
	resp := p.s.Must("", engine.Update, "identity/mfa/method/webauthn/"+endpoint, `{"mfa_request_id":"`+id+`","mfa_method_id":"`+p.method+`"}`)
	return activetest.Data(p.t, resp)["publicKey"].(map[string]any)
}

// finishLogin completes a login with the browser's response.
func (p *person) finishLogin(id, response string) {
	p.t.Helper()
	if resp, err := p.validate(id, p.method, escapeJSON(response)); err != nil || resp.Auth == nil || resp.Auth.EntityID != p.entity {
		p.t.Fatalf("%+v, %v", resp, err)
	}
}

// escapeJSON escapes response for use inside a JSON string.
func escapeJSON(response string) string {
	quoted := strconv.Quote(response)
	return quoted[1 : len(quoted)-1]
}

func TestPasskey(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		p.reset()
		p.usePasskeys("")
		device := &passkeytest.Device{Origin: site}
		id := p.beginLogin()
		options := p.requestChallenge("self-enroll", id)
		if who := options["user"].(map[string]any); who["name"] != "ada" || options["rp"].(map[string]any)["id"] != "vault.example.com" {
			t.Errorf("the browser is asked for %v", options)
		}
		registration := device.CreatePasskey(t, options)
		p.finishLogin(id, registration)
		p.wantDenied("mfa_request_id", id, p.method, escapeJSON(registration)) // the login has completed

		id = p.beginLogin()
		p.s.Fails(engine.Denied, "already has a second factor that this login accepts", "", engine.Update, "identity/mfa/method/webauthn/self-enroll", `{"mfa_request_id":"`+id+`","mfa_method_id":"`+p.method+`"}`)
		response := device.Use(t, p.requestChallenge("challenge", id))
		p.finishLogin(id, response)
		other := p.beginLogin()
		p.wantDenied("needs a passkey", other, p.method, escapeJSON(response)) // no challenge was issued yet
		p.requestChallenge("challenge", other)
		p.wantDenied("not accepted", other, p.method, escapeJSON(response)) // a response to a different challenge
		if _, err := p.loginWithHeader(p.method + ":123456"); err == nil || !strings.Contains(err.Error(), "needs a passkey, not a code") {
			t.Errorf("by the header: %v", err)
		}
	})
}

// A response from another origin or another device is rejected, and repeated failures lock the user out.
func TestLessonPasskeysAreForTheirSiteAndDevice(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		p.reset()
		p.usePasskeys("")
		device := &passkeytest.Device{Origin: site, Count: 7}
		id := p.beginLogin()
		p.finishLogin(id, device.CreatePasskey(t, p.requestChallenge("self-enroll", id)))

		id = p.beginLogin()
		device.Origin = "https://vault.example.com.evil.test"
		p.wantDenied("not accepted", id, p.method, escapeJSON(device.Use(t, p.requestChallenge("challenge", id))))
		stranger := &passkeytest.Device{Origin: site}
		stranger.CreatePasskey(t, map[string]any{"rp": map[string]any{"id": "vault.example.com"}, "challenge": "x"})
		p.wantDenied("not accepted", id, p.method, escapeJSON(stranger.Use(t, p.requestChallenge("challenge", id))))
		device.Origin, device.Count = site, 3
		p.wantDenied("may have been cloned", id, p.method, escapeJSON(device.Use(t, p.requestChallenge("challenge", id))))
		for range 2 {
			p.wantDenied("not accepted", id, p.method, "{}")
		}
		p.wantDenied("too many failed passkey attempts", id, p.method, "{}")
		device.Count = 20
		p.wantDenied("too many failed passkey attempts", id, p.method, escapeJSON(device.Use(t, p.requestChallenge("challenge", id))))
		time.Sleep(15 * time.Minute)
		id = p.beginLogin()
		p.finishLogin(id, device.Use(t, p.requestChallenge("challenge", id)))
	})
}

// A user who is enrolled in one of an enforcement's methods needs more than the password to enrol in another method.
func TestLessonNoEnrolmentBesideAFactor(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		codes := p.method
		p.usePasskeys(`,"method_name":"key"`)
		keys := p.method
		p.method = codes + `","` + keys
		p.s.Must(p.s.Root, engine.Update, "identity/mfa/login-enforcement/all", `{"mfa_method_ids":["`+codes+`","`+keys+`"],"auth_method_types":"userpass"}`)
		needs := p.s.Must("", engine.Update, login, `{"password":"right"}`).MFA
		for _, m := range needs.Constraints["all"].Any {
			if m.SelfEnrol || m.UsesPasscode != (m.Type == "totp") {
				t.Errorf("%+v", m)
			}
		}
		body := `{"mfa_request_id":"` + needs.RequestID + `","mfa_method_id":"` + keys + `"}`
		p.s.Fails(engine.Denied, "has a second factor", "", engine.Update, "identity/mfa/method/webauthn/self-enroll", body)
		p.s.Must(p.s.Root, engine.Update, "identity/mfa/method/totp/admin-destroy", `{"method_id":"`+codes+`","entity_id":"`+p.entity+`"}`)
		p.s.Fails(engine.Denied, "mfa_request_id", "", engine.Update, "identity/mfa/method/webauthn/self-enroll", body)

		p.method = keys
		p.requestChallenge("self-enroll", p.s.Must("", engine.Update, login, `{"password":"right"}`).MFA.RequestID)
	})
}

func TestPasskeyMethod(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		p.usePasskeys(`,"relying_party_id":"example.com","method_name":"key"`)
		path := "identity/mfa/method/webauthn/" + p.method
		if got := activetest.Data(t, p.s.Must(p.s.Root, engine.Read, path, "")); got["relying_party_id"] != "example.com" || got["type"] != "webauthn" || got["enable_self_enrollment"] != true || got["digits"] != nil {
			t.Errorf("%v", got)
		}
		if all := activetest.Data(t, p.s.Must(p.s.Root, engine.List, "identity/mfa/method", "")); len(all["keys"].([]any)) != 2 {
			t.Errorf("%v", all)
		}
		for body, want := range map[string]string{
			`{}`:                              "origins is required",
			`{"origins":"vault.example.com"}`: "is not a valid origin",
			`{"origins":"https://a.example.com/ui/"}`:                                "is not a valid origin",
			`{"origins":"https://10.0.0.1:8200"}`:                                    "IP address",
			`{"origins":"http://vault.example.com"}`:                                 "must use https",
			`{"origins":"https://vault"}`:                                            "is not a domain name",
			`{"origins":"https://a.example.com","relying_party_id":"b.example.com"}`: "outside the domain",
			`{"origins":"https://a.example.com","method_name":"app"}`:                `already has the name "app"`,
		} {
			p.s.Fails(engine.Invalid, want, p.s.Root, engine.Update, "identity/mfa/method/webauthn", body)
		}
		p.s.Fails(engine.Invalid, `cannot be changed from "example.com"`, p.s.Root, engine.Update, path, `{"relying_party_id":"vault.example.com"}`)
		p.s.Fails(engine.Invalid, "there is no MFA method", p.s.Root, engine.Update, "identity/mfa/method/totp/"+p.method, `{"issuer":"a"}`)
		p.s.Must(p.s.Root, engine.Delete, "identity/mfa/login-enforcement/all", "")
		p.s.Must(p.s.Root, engine.Delete, path, "")
		activetest.Settle()
		if n := p.s.CountKeys("ns/root/mfa/passkey/"); n != 0 {
			t.Errorf("%d keys are left of a deleted method", n)
		}
	})
}

// A signed-in user uses an existing passkey to add another passkey. The user can delete any passkey except the last remaining one.
func TestOwnPasskeys(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		p.reset()
		p.usePasskeys("")
		first, second := &passkeytest.Device{Origin: site}, &passkeytest.Device{Origin: site}
		id := p.beginLogin()
		resp, err := p.validate(id, p.method, escapeJSON(first.CreatePasskey(t, p.requestChallenge("self-enroll", id))))
		if err != nil {
			t.Fatal(err)
		}
		token, own := resp.Auth.ClientToken, "identity/mfa/passkeys"
		add := func(response string) string {
			return `{"method_id":"` + p.method + `","name":" key <1> ","answer":"` + escapeJSON(response) + `"}`
		}
		ask := func(answer string) map[string]any {
			return activetest.Data(t, p.s.Must(token, engine.Update, own, add(answer)))["publicKey"].(map[string]any)
		}
		p.s.Fails(engine.Invalid, "has no pending challenge", token, engine.Update, own, add("{}"))
		ask("")
		p.s.Fails(engine.Denied, "not accepted", token, engine.Update, own, add("{}"))
		proof := first.Use(t, ask(""))
		registration := second.CreatePasskey(t, ask(proof))
		p.s.Fails(engine.Denied, "not accepted", token, engine.Update, own, add(proof)) // a response is single-use
		if resp := p.s.Must(token, engine.Update, own, add(registration)); resp != nil && resp.Data != nil {
			t.Errorf("after the last answer: %+v", resp)
		}
		p.s.Fails(engine.Invalid, "has no pending challenge", token, engine.Update, own, add(registration))

		list := activetest.Data(t, p.s.Must(token, engine.List, own, ""))
		keys, info := list["keys"].([]any), list["key_info"].(map[string]any)
		if len(keys) != 2 || info[keys[1].(string)].(map[string]any)["name"] != "key <1>" {
			t.Fatalf("%v", list)
		}
		id = p.beginLogin()
		p.finishLogin(id, second.Use(t, p.requestChallenge("challenge", id)))
		p.s.Must(token, engine.Delete, own+"/"+keys[0].(string), "")
		p.s.Fails(engine.Invalid, "no passkey with this ID", token, engine.Delete, own+"/"+keys[0].(string), "")
		p.s.Fails(engine.Invalid, "only passkey", token, engine.Delete, own+"/"+keys[1].(string), "")
		id = p.beginLogin()
		p.wantDenied("not accepted", id, p.method, escapeJSON(first.Use(t, p.requestChallenge("challenge", id))))
		p.s.Fails(engine.Invalid, "token has no entity", p.s.Root, engine.Update, own, add(""))

		ask("")
		time.Sleep(6 * time.Minute)
		p.s.Fails(engine.Invalid, "5 minutes", token, engine.Update, own, add("{}"))
	})
}
