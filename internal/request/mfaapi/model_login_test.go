package mfaapi_test

import (
	"maps"
	"slices"
	"time"

	"github.com/pquerna/otp"
	"github.com/pquerna/otp/totp"

	"github.com/strongroom/strongroom/internal/core/passkey/passkeytest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/internal/request/openapi"
)

// This file has the actions of the account owners and of the attacker (thief) in TestModel.

// credential is a user's enrolment in one MFA method: a TOTP secret or a set of passkeys.
type credential struct {
	method  *method
	secret  string
	devices []*passkeytest.Device
	created string // the browser's WebAuthn registration response for the first passkey
	merged  bool   // the credential was enrolled for an entity that was later merged
}

// app returns an authenticator app with the secret from an enrolment response.
func (w *world) app(m *method, data object) *credential {
	key, err := otp.NewKeyFromURL(data["url"].(string))
	if err != nil {
		w.t.Fatal(err)
	}
	return &credential{method: m, secret: key.Secret()}
}

// firstProof returns the passkey response or current TOTP code that completes the enrolment of c.
func (w *world) firstProof(c *credential) string {
	if c.secret == "" {
		return c.created
	}
	code, err := totp.GenerateCodeCustom(c.secret, time.Now(), totp.ValidateOpts{Period: modelPeriod, Digits: otp.DigitsEight})
	if err != nil {
		w.t.Fatal(err)
	}
	return code
}

// prove uses the enrolled credential c to compute the MFA proof for a pending login.
func (w *world) prove(request string, c *credential) string {
	if c.secret != "" {
		return w.firstProof(c)
	}
	options := w.must(w.do(w.namespace, "", engine.Update, c.method.path("challenge"), object{"mfa_request_id": request, "mfa_method_id": c.method.id}))["publicKey"].(object)
	if n := len(options["allowCredentials"].([]any)); n != len(c.devices) {
		w.t.Fatalf("the server accepts %d passkeys, want %d", n, len(c.devices))
	}
	if c.merged {
		w.reached["owner uses a passkey after a merge"]++
	}
	return pick(w, c.devices).Use(w.t, options)
}

// beginEnrolment starts an enrolment in m for a pending login. It returns nil if the server refuses.
func (w *world) beginEnrolment(request string, m *method) *credential {
	resp, err := w.do(w.namespace, "", engine.Update, m.path("self-enroll"), object{"mfa_request_id": request, "mfa_method_id": m.id})
	if err != nil {
		return nil
	}
	data := w.must(resp, nil)
	if m.kind == "totp" {
		return w.app(m, data)
	}
	d := &passkeytest.Device{Origin: site}
	return &credential{method: m, devices: []*passkeytest.Device{d}, created: d.CreatePasskey(w.t, data["publicKey"].(object))}
}

func (w *world) validate(request string, payload object) (*gateway.Response, error) {
	return w.do(w.namespace, "", engine.Update, "sys/mfa/validate", object{"mfa_request_id": request, "mfa_payload": payload})
}

// ownerLogsIn logs in with all of the user's factors. Like a real client, it relies only on the server's response.
func (w *world) ownerLogsIn(a *account) {
	resp := w.login(a)
	if resp.Auth != nil {
		return
	}
	factors, request := a.entity.factors, resp.MFA.RequestID
	for _, e := range w.applying(a) {
		if !slices.ContainsFunc(e.methods, func(m *method) bool { return m.selfEnrol || factors[m] != nil }) {
			return // only an administrator can enrol this person
		}
	}
	payload, enrolled := object{}, map[*method]*credential{}
	for _, m := range w.chooseMethods(resp.MFA, factors) {
		if factors[m] != nil {
			payload[m.id] = w.prove(request, factors[m])
			continue
		}
		if enrolled[m] = w.beginEnrolment(request, m); enrolled[m] == nil {
			w.t.Fatalf("the owner is locked out: cannot enrol in %s", m.id)
		}
		payload[m.id] = w.firstProof(enrolled[m])
	}
	done, err := w.validate(request, payload)
	if err != nil || done.Auth == nil || done.Auth.EntityID != a.entity.ids[0] {
		w.t.Fatalf("the owner is locked out: %+v, %v", done, err)
	}
	if len(enrolled) > 0 && len(factors) > 0 {
		w.reached["owner enrols beside a factor"]++
	}
	if _, ok := resp.MFA.Constraints["existing factor"]; ok {
		w.reached["owner proves a factor that no enforcement names"]++
	}
	maps.Copy(factors, enrolled)
	if c := factors[pick(w, w.methods)]; c != nil && len(c.devices) == 1 {
		w.ownerAddsPasskey(done.Auth.ClientToken, c)
	}
}

// chooseMethods picks the first method of each constraint, as the web UI does. If a chosen method needs enrolment and the
// other chosen methods already satisfy every constraint, that method is dropped.
func (w *world) chooseMethods(required *openapi.MFARequirement, factors map[*method]*credential) []*method {
	constraints := slices.Collect(maps.Values(required.Constraints))
	var chosen []*method
	for _, m := range w.methods {
		for _, c := range constraints {
			if c.Any[0].ID != m.id {
				continue
			}
			if c.Any[0].SelfEnrol != (factors[m] == nil) {
				w.t.Fatalf("the first choice is %+v, and the owner has %v", c.Any[0], factors[m])
			}
			chosen = append(without(chosen, m), m)
		}
	}
	for _, m := range chosen {
		rest := without(chosen, m)
		unmet := func(c openapi.MFAConstraint) bool {
			return !slices.ContainsFunc(c.Any, func(o openapi.MFAMethod) bool {
				return slices.ContainsFunc(rest, func(r *method) bool { return r.id == o.ID })
			})
		}
		if factors[m] == nil && !slices.ContainsFunc(constraints, unmet) {
			chosen = rest
		}
	}
	return chosen
}

func (w *world) ownerAddsPasskey(token string, c *credential) {
	step := func(response string) object {
		options, _ := w.must(w.do(w.namespace, token, engine.Update, "identity/mfa/passkeys", object{"method_id": c.method.id, "answer": response}))["publicKey"].(object)
		return options
	}
	d := &passkeytest.Device{Origin: site}
	step(d.CreatePasskey(w.t, step(c.devices[0].Use(w.t, step("")))))
	c.devices = append(c.devices, d)
	w.reached["owner adds a passkey"]++
}

// thief is an attacker who knows all passwords. It keeps every token and TOTP secret that it obtains. However, it
// never uses a second factor that a user currently has enrolled.
type thief struct {
	logins []*stolenLogin
	tokens []stolenToken
	apps   []*credential // TOTP secrets that the attacker got from unfinished enrolments and revoked factors
}

type stolenLogin struct {
	account *account
	request string
	begun   []*credential
}

type stolenToken struct{ token, entity string }

// thiefBegins logs in and tries to begin an enrolment in every method, even in methods that the login response does not offer.
func (w *world) thiefBegins() {
	a := pick(w, w.accounts)
	resp := w.login(a)
	if resp.Auth != nil {
		w.thief.tokens = append(w.thief.tokens, stolenToken{resp.Auth.ClientToken, resp.Auth.EntityID})
		return
	}
	l := &stolenLogin{account: a, request: resp.MFA.RequestID}
	for _, m := range w.methods {
		if c := w.beginEnrolment(l.request, m); c != nil {
			l.begun = append(l.begun, c)
			if m.kind == "totp" {
				w.thief.apps = append(w.thief.apps, c)
			}
		}
	}
	w.thief.logins = append(w.thief.logins, l)
}

// thiefFinishes tries to finish the attacker's most recent pending logins. If the user has no factor yet, the attacker usually skips
// the login, so that some enrolments stay unfinished.
func (w *world) thiefFinishes() {
	w.thief.logins = last(w.thief.logins, 5)
	for _, l := range w.thief.logins {
		e := l.account.entity
		switch {
		case len(w.applying(l.account)) == 0: // the password is enough
		case e != nil && len(e.factors) > 0:
			w.thiefAttacks(l)
		case len(l.begun) > 0 && w.rand.IntN(4) == 0:
			c := pick(w, l.begun)
			if _, err := w.validate(l.request, object{c.method.id: w.firstProof(c)}); err != nil {
				continue
			}
			if e == nil || !c.method.selfEnrol {
				w.t.Fatalf("the thief enrols without an alias, or in a method without self-enrolment")
			}
			w.thiefEnrolled(e, c)
		}
	}
}

// thiefAttacks tries the attacker's codes and passkey responses against a user who has a factor. It sends each code or response
// in a separate request. It also sends one request that tries to complete all of this login's unfinished enrolments at once.
func (w *world) thiefAttacks(l *stolenLogin) {
	together := object{}
	payloads := []object{together}
	for _, c := range l.begun {
		together[c.method.id] = w.firstProof(c)
		w.reached["thief is refused a late enrolment"]++
	}
	for _, c := range slices.Concat(l.begun, last(w.thief.apps, 3)) {
		payloads = append(payloads, object{c.method.id: w.firstProof(c)})
	}
	for _, payload := range payloads {
		if resp, err := w.validate(l.request, payload); err == nil {
			w.t.Fatalf("the password alone gives a token for a person who has a factor: %+v", resp.Auth)
		}
	}
}

// thiefGenerates uses a token to request a TOTP secret. The token comes from a login that needed no second factor.
func (w *world) thiefGenerates() {
	stolen, m := pick(w, w.thief.tokens), pick(w, w.methods)
	i := slices.IndexFunc(w.entities, func(e *entity) bool { return slices.Contains(e.ids, stolen.entity) })
	if i < 0 || m == nil || m.kind != "totp" {
		return
	}
	e := w.entities[i]
	resp, err := w.do(w.namespace, stolen.token, engine.Update, m.path("generate"), object{"method_id": m.id})
	switch {
	case len(e.factors) == 0:
		w.thiefEnrolled(e, w.app(m, w.must(resp, err)))
	case err != nil:
		w.reached["thief is refused a secret for a token"]++
	case resp.Data != nil:
		w.t.Fatal("a token from the password alone adds a factor to a person who has one")
	}
}

// thiefEnrolled records that the attacker enrolled a user's first factor. The model then treats the attacker as the account's
// owner.
func (w *world) thiefEnrolled(e *entity, c *credential) {
	e.factors[c.method] = c
	w.thief.apps = without(w.thief.apps, c)
	for _, l := range w.thief.logins {
		l.begun = without(l.begun, c)
	}
	w.reached["thief enrols first"]++
}

func last[T any](list []T, n int) []T { return list[max(0, len(list)-n):] }
