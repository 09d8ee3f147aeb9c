package mfaapi_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/core/mfa"
	"github.com/strongroom/strongroom/internal/core/passkey/passkeytest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/internal/request/mfaapi"
	"github.com/strongroom/strongroom/internal/storage"
)

func (p *person) create(path, body, field string) string {
	p.t.Helper()
	return activetest.Data(p.t, p.s.Must(p.s.Root, engine.Update, path, body))[field].(string)
}

func (p *person) reset() {
	p.t.Helper()
	p.s.Must(p.s.Root, engine.Update, "identity/mfa/method/totp/admin-destroy", `{"method_id":"`+p.method+`","entity_id":"`+p.entity+`"}`)
}

// storeSecret writes a TOTP record in the format of an earlier release. It also loads the secret into p's authenticator app.
func (p *person) storeSecret(entity, secret, more string) {
	p.t.Helper()
	tx := storage.Begin(p.s.Store)
	tx.Put("ns/root/mfa/secret/"+p.method+"/"+entity, []byte(`{"secret":"`+secret+`","algorithm":"SHA1","digits":6,"period":30,"skew":1`+more+`}`))
	if err := tx.Commit(p.t.Context()); err != nil {
		p.t.Fatal(err)
	}
	p.secret = secret
}

// Earlier releases stored an unfinished enrolment in the user's TOTP record. That record does not count as a second factor, and
// does not block a new enrolment.
func TestStoredUnfinishedEnrolmentIsIgnored(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		p.storeSecret(p.entity, "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ", `,"unproved":true`)
		p.wantDenied("no secret", p.beginLogin(), p.method, p.code(0))
		p.enrol()
		if _, err := p.validate(p.beginLogin(), p.method, p.code(0)); err != nil {
			t.Error(err)
		}
	})
}

// In earlier releases, an entity merge left the old entity's second factor in storage, and the user could enrol another. The
// newer factor takes precedence, and an MFA reset deletes both factors.
func TestStoredFactorOfAMergedEntity(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		old := p.code(0)
		to := p.create("identity/entity", `{}`, "id")
		p.s.Must(p.s.Root, engine.Update, "identity/entity/merge", `{"from_entity_ids":"`+p.entity+`","to_entity_id":"`+to+`"}`)
		p.entity = to
		p.storeSecret(to, "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ", "")
		if resp, err := p.validate(p.beginLogin(), p.method, old); err == nil {
			t.Errorf("the older secret gives %+v", resp.Auth)
		}
		if _, err := p.validate(p.beginLogin(), p.method, p.code(0)); err != nil {
			t.Error(err)
		}
		p.reset()
		p.wantDenied("no secret", p.beginLogin(), p.method, old)
	})
}

// In earlier releases, an MFA reset did not delete the MFA record of an entity that had been merged into another. The secret in
// that record must not work, because it may be on a lost phone.
func TestFactorLeftByAnEarlierMergeStaysInvalid(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		from, to := p.entity, p.create("identity/entity", `{}`, "id")
		p.s.Must(p.s.Root, engine.Update, "identity/entity/merge", `{"from_entity_ids":"`+from+`","to_entity_id":"`+to+`"}`)
		p.entity = to
		p.storeSecret(from, "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ", "")
		p.wantDenied("no secret", p.beginLogin(), p.method, p.code(0))
		p.enrol()
	})
}

// A user who already has a second factor can generate another TOTP secret only by sending a code for the existing factor.
func TestGenerateNeedsAnExistingFactor(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		p.s.Must(p.s.Root, engine.Update, "sys/policy/p", `{"policy":`+activetest.Quote(`path "identity/mfa/method/totp/generate" { capabilities = ["update"] }`)+`}`)
		used := p.code(0)
		resp, err := p.loginWithHeader("app:" + used)
		if err != nil {
			t.Fatal(err)
		}
		body := []byte(`{"method_id":"` + p.create("identity/mfa/method/totp", `{"issuer":"other"}`, "method_id") + `"}`)
		generate := func(header string) (*gateway.Response, error) {
			return p.s.Serve(t.Context(), &gateway.Request{ID: "id", Token: resp.Auth.ClientToken, Operation: engine.Update, Path: "identity/mfa/method/totp/generate",
				Body: body, Header: http.Header{"X-Vault-Mfa": {header}}})
		}
		for header, want := range map[string]string{"": "already has a second factor (method", "app:1": "the code is", "app:" + used: "already used"} {
			if _, err := generate(header); engine.KindOf(err) != engine.Denied || !strings.Contains(err.Error(), want) {
				t.Errorf("%q: got %v, want %q", header, err, want)
			}
		}
		time.Sleep(30 * time.Second)
		if generated, err := generate("app:" + p.code(0)); err != nil || generated.Data == nil {
			t.Errorf("with a code: %+v, %v", generated, err)
		}
		p.wantDenied("already used", p.beginLogin(), p.method, p.code(0))
	})
}

// If several logins complete a first enrolment concurrently, exactly one succeeds.
func TestConcurrentFirstEnrolments(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		p.reset()
		p.usePasskeys("")
		responses := map[string]string{}
		for range 4 {
			id := p.beginLogin()
			responses[id] = escapeJSON((&passkeytest.Device{Origin: site}).CreatePasskey(t, p.requestChallenge("self-enroll", id)))
		}
		var wg sync.WaitGroup
		var tokens atomic.Int32
		for id, response := range responses {
			wg.Go(func() {
				if _, err := p.validate(id, p.method, response); err == nil {
					tokens.Add(1)
				}
			})
		}
		wg.Wait()
		if n := tokens.Load(); n != 1 {
			t.Errorf("%d logins get a token, want 1", n)
		}
	})
}

// TOTP routes reject the ID of a passkey method, and passkey routes reject the ID of a TOTP method. A rejected request does not
// change the method.
func TestRoutesRefuseAMethodOfAnotherType(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		p.s.Must(p.s.Root, engine.Update, "sys/policy/p", `{"policy":`+activetest.Quote(`path "identity/*" { capabilities = ["create", "read", "update", "delete"] }`)+`}`)
		resp, err := p.loginWithHeader("app:" + p.code(0))
		if err != nil {
			t.Fatal(err)
		}
		keys := p.create("identity/mfa/method/webauthn", `{"origins":"`+site+`"}`, "method_id")
		request, tried := p.beginLogin(), 0
		for _, r := range mfaapi.New(mfa.NewGuard()).Routes() {
			wrong := keys
			if strings.HasPrefix(r.Path, "mfa/method/webauthn/") || r.Path == "mfa/passkeys" {
				wrong = p.method
			} else if !strings.HasPrefix(r.Path, "mfa/method/totp/") {
				continue
			}
			values, fields := map[string]string{"method_id": wrong, "mfa_method_id": wrong, "entity_id": p.entity, "mfa_request_id": request}, object{}
			for _, f := range r.Fields {
				if value, ok := values[f.Name]; ok && !strings.Contains(r.Path, "{") {
					fields[f.Name] = value
				}
			}
			body, err := json.Marshal(fields)
			if err != nil {
				t.Fatal(err)
			}
			for op := range r.Answers {
				if op != engine.List {
					p.s.Fails(engine.Invalid, "its type is", resp.Auth.ClientToken, op, "identity/"+strings.Replace(r.Path, "{method_id}", wrong, 1), string(body))
					tried++
				}
			}
		}
		if tried < 14 {
			t.Errorf("only %d operations were tried", tried)
		}
	})
}

// Deleting a passkey cancels any unfinished registration of another passkey, because the deleted passkey may have authorized that
// registration.
func TestDeletingAPasskeyCancelsAnAddition(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		const own = "identity/mfa/passkeys"
		p.reset()
		p.usePasskeys("")
		stolen, id := &passkeytest.Device{Origin: site}, p.beginLogin()
		resp, err := p.validate(id, p.method, escapeJSON(stolen.CreatePasskey(t, p.requestChallenge("self-enroll", id))))
		if err != nil {
			t.Fatal(err)
		}
		token := resp.Auth.ClientToken
		body := func(response string) string {
			return `{"method_id":"` + p.method + `","answer":"` + escapeJSON(response) + `"}`
		}
		ask := func(answer string) object {
			return activetest.Data(t, p.s.Must(token, engine.Update, own, body(answer)))["publicKey"].(object)
		}
		newKey := func() string {
			return body((&passkeytest.Device{Origin: site}).CreatePasskey(t, ask(stolen.Use(t, ask("")))))
		}
		p.s.Must(token, engine.Update, own, newKey())
		late := newKey()
		p.s.Must(token, engine.Delete, own+"/"+activetest.Data(t, p.s.Must(token, engine.List, own, ""))["keys"].([]any)[0].(string), "")
		p.s.Fails(engine.Invalid, "has no pending challenge", token, engine.Update, own, late)
	})
}
