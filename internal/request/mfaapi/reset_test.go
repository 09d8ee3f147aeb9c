package mfaapi_test

import (
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// admin-destroy cancels the entity's pending logins, and no others. The logins use AppRole, so no password change can cancel them.
func TestResetCancelsPendingLogins(t *testing.T) {
	for seed, namespace := range []string{"root", "child"} {
		for _, kind := range []string{"totp", "webauthn"} {
			for _, enrolled := range []bool{false, true} {
				t.Run(fmt.Sprintf("%s/%s/enrolled=%t", namespace, kind, enrolled), func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) {
						w := newWorld(t, uint64(seed), map[string]int{})
						defer func() { w.s.Session.Close() }()
						checkResetCancelsLogins(w, w.requireSelfEnrolment(kind), enrolled)
					})
				})
			}
		}
	}
}

// requireSelfEnrolment creates a method in the root namespace, and requires it for all accounts.
func (w *world) requireSelfEnrolment(kind string) *method {
	settings := object{"origins": site}
	if kind == "totp" {
		settings = object{"issuer": "Strongroom", "period": modelPeriod, "digits": 8, "enable_self_enrollment": true}
	}
	m := &method{kind: kind, selfEnrol: true}
	m.id = w.admin("", engine.Update, "identity/mfa/method/"+kind, settings)["method_id"].(string)
	w.methods = append(w.methods, m)

	w.admin("", engine.Update, "identity/mfa/login-enforcement/all", object{"mfa_method_ids": m.id, "auth_method_types": "approle"})
	w.enforcements = append(w.enforcements, &enforcement{methods: []*method{m}})
	return m
}

func checkResetCancelsLogins(w *world, m *method, enrolled bool) {
	ada, bob := w.accounts[0], w.accounts[1]
	waiting := w.login(ada).MFA.RequestID
	enrolling := w.login(ada).MFA.RequestID
	begun := w.beginEnrolment(enrolling, m)
	unrelated := w.login(bob).MFA.RequestID
	if enrolled {
		w.ownerLogsIn(ada)
	}

	w.failover()
	w.admin(w.namespace, engine.Update, m.path("admin-destroy"), object{"method_id": m.id, "entity_id": ada.entity.ids[0]})
	w.revoke(ada.entity, m)
	w.failover()

	if w.beginEnrolment(waiting, m) != nil {
		w.t.Error("a login from before the reset begins an enrolment")
	}
	if _, err := w.validate(enrolling, object{m.id: w.firstProof(begun)}); err == nil {
		w.t.Fatal("an enrolment from before the reset gets a token")
	}

	w.must(w.validate(unrelated, object{m.id: w.firstProof(w.beginEnrolment(unrelated, m))}))
	w.ownerLogsIn(ada)
}

func TestChangedUserCannotFinishPendingLogin(t *testing.T) {
	const user = "auth/userpass/users/ada"
	write := func(p *person, path, body string) { p.s.Must(p.s.Root, engine.Update, path, body) }
	remove := func(p *person, path string) { p.s.Must(p.s.Root, engine.Delete, path, "") }

	for name, change := range map[string]func(*person){
		"new password": func(p *person) { write(p, user+"/password", `{"password":"new"}`) },
		"new policies": func(p *person) { write(p, user+"/policies", `{"token_policies":"fewer"}`) },
		"deleted user": func(p *person) { remove(p, user) },
		"recreated user": func(p *person) {
			remove(p, user)
			write(p, user, `{"password":"right","token_policies":"p"}`)
		},
		"deleted entity":  func(p *person) { remove(p, "identity/entity/id/"+p.entity) },
		"disabled entity": func(p *person) { write(p, "identity/entity/id/"+p.entity, `{"disabled":true}`) },
		"merged entity": func(p *person) {
			to := p.create("identity/entity", `{}`, "id")
			write(p, "identity/entity/merge", `{"from_entity_ids":"`+p.entity+`","to_entity_id":"`+to+`"}`)
		},
		"deleted alias": func(p *person) {
			e := activetest.Data(p.t, p.s.Must(p.s.Root, engine.Read, "identity/entity/id/"+p.entity, ""))
			remove(p, "identity/entity-alias/id/"+e["aliases"].([]any)[0].(object)["id"].(string))
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(_ *testing.T, p *person) {
				id := p.beginLogin()
				change(p)
				p.s.Session.Close()
				p.s.Reopen()

				p.wantDenied("", id, p.method, p.code(0))
			})
		})
	}
}

func TestPendingLoginSurvivesUnchangedUserAndFailover(t *testing.T) {
	inBubble(t, func(_ *testing.T, p *person) {
		p.s.Must(p.s.Root, engine.Update, "auth/userpass/users/ada", `{"token_type":"batch"}`)
		id := p.s.Must("", engine.Update, "auth/userpass/login/ADA", `{"password":"right"}`).MFA.RequestID

		p.s.Must(p.s.Root, engine.Update, "auth/userpass/users/ada", `{"token_type":"batch"}`)
		p.s.Session.Close()
		p.s.Reopen()

		p.finishLogin(id, p.code(0))
	})
}

func TestPendingLoginOfAnEarlierReleaseFinishes(t *testing.T) {
	inBubble(t, func(t *testing.T, p *person) {
		id := p.beginLogin()
		key := "ns/root/mfa/login/" + id

		tx := storage.Begin(p.s.Store)
		var record object
		if _, err := storage.GetJSON(t.Context(), tx, key, &record); err != nil {
			t.Fatal(err)
		}
		delete(record, "fingerprint")
		if err := storage.PutJSON(tx, key, record); err != nil {
			t.Fatal(err)
		}
		if err := tx.Commit(t.Context()); err != nil {
			t.Fatal(err)
		}

		p.finishLogin(id, p.code(0))
	})
}
