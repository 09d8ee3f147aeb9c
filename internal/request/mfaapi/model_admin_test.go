package mfaapi_test

import (
	"slices"

	"github.com/strongroom/strongroom/internal/engine"
)

// This file defines the actions that TestModel performs as an administrator. A user's factors are reset by admin-destroy, or by
// deleting a method, an entity or an alias.

const modelPeriod = 10 // seconds

func (m *method) path(rest string) string { return "identity/mfa/method/" + m.kind + "/" + rest }

func (w *world) createMethod() {
	if len(w.methods) >= 4 {
		return
	}
	m := &method{namespace: pick(w, []string{"", w.namespace}), kind: "webauthn", selfEnrol: w.rand.IntN(5) > 0}
	settings := object{"origins": site}
	if w.coin() {
		m.kind, settings = "totp", object{"issuer": "Strongroom", "period": modelPeriod, "digits": 8, "qr_size": 0, "max_validation_attempts": 100}
	}
	settings["enable_self_enrollment"] = m.selfEnrol
	m.id = w.admin(m.namespace, engine.Update, "identity/mfa/method/"+m.kind, settings)["method_id"].(string)
	w.methods = append(w.methods, m)
}

func (w *world) toggleSelfEnrolment() {
	if m := pick(w, w.methods); m != nil {
		m.selfEnrol = !m.selfEnrol || w.coin()
		w.admin(m.namespace, engine.Update, m.path(m.id), object{"enable_self_enrollment": m.selfEnrol})
	}
}

func (w *world) deleteMethod() {
	m := pick(w, w.methods)
	used := slices.ContainsFunc(w.enforcements, func(e *enforcement) bool { return slices.Contains(e.methods, m) })
	if m == nil || !w.adminIf(!used, m.namespace, engine.Delete, m.path(m.id), nil) {
		return
	}
	w.methods = without(w.methods, m)
	for _, e := range w.entities {
		w.revoke(e, m)
	}
}

func (w *world) enforce() {
	e := &enforcement{namespace: pick(w, []string{"", w.namespace}), name: pick(w, []string{"people", "admins"})}
	ids := []string{}
	for range 1 + w.rand.IntN(2) {
		if m := pick(w, w.methods); m != nil && (m.namespace == "" || m.namespace == e.namespace) {
			e.methods, ids = append(e.methods, m), append(ids, m.id)
		}
	}
	if len(ids) == 0 {
		return
	}
	body := object{"mfa_method_ids": ids, "auth_method_types": []string{}, "auth_method_accessors": []string{}, "identity_entity_ids": []string{}}
	switch a := pick(w, w.accounts); {
	case a.entity != nil && w.coin():
		e.entity, body["identity_entity_ids"] = a.entity.ids[0], a.entity.ids[0]
	case e.namespace == w.namespace && w.coin():
		e.accessor, body["auth_method_accessors"] = a.accessor, a.accessor
	default:
		body["auth_method_types"] = "approle"
	}
	w.admin(e.namespace, engine.Update, "identity/mfa/login-enforcement/"+e.name, body)
	w.enforcements = append(slices.DeleteFunc(w.enforcements, func(old *enforcement) bool { return old.namespace == e.namespace && old.name == e.name }), e)
}

func (w *world) deleteEnforcement() {
	if e := pick(w, w.enforcements); e != nil {
		w.admin(e.namespace, engine.Delete, "identity/mfa/login-enforcement/"+e.name, nil)
		w.enforcements = without(w.enforcements, e)
	}
}

func (w *world) adminGenerate() {
	e, m := pick(w, w.entities), pick(w, w.methods)
	if e == nil || m == nil || m.kind != "totp" {
		return
	}
	data := w.admin(w.namespace, engine.Update, m.path("admin-generate"), object{"method_id": m.id, "entity_id": e.ids[0]})
	if (data == nil) != (e.factors[m] != nil) {
		w.t.Fatalf("admin-generate returns %v, and the entity has %v", data, e.factors[m])
	}
	if data != nil {
		e.factors[m] = w.app(m, data)
	}
}

// adminDestroy resets some or all of a user's factors.
func (w *world) adminDestroy() {
	e, all := pick(w, w.entities), w.coin()
	for _, m := range w.methods {
		if e != nil && (all || w.coin()) {
			w.admin(w.namespace, engine.Update, m.path("admin-destroy"), object{"method_id": m.id, "entity_id": e.ids[0]})
			w.revoke(e, m)
		}
	}
}

// revoke removes a user's factor from the model. The attacker (thief) gets the revoked TOTP secret, as if from a lost phone.
func (w *world) revoke(e *entity, m *method) {
	if c := e.factors[m]; c != nil && m.kind == "totp" {
		w.thief.apps = append(w.thief.apps, c)
	}
	delete(e.factors, m)
}

// otherEntity returns a random entity other than e. The result may be a new entity.
func (w *world) otherEntity(e *entity) *entity {
	if other := pick(w, w.entities); other != e && w.rand.IntN(3) > 0 {
		return other
	}
	return w.newEntity(w.admin(w.namespace, engine.Update, "identity/entity", object{})["id"].(string))
}

// accountOf returns the account that e has in a mount, or nil.
func (w *world) accountOf(e *entity, mount string) *account {
	if i := slices.IndexFunc(w.accounts, func(a *account) bool { return a.entity == e && a.mount == mount }); i >= 0 {
		return w.accounts[i]
	}
	return nil
}

func (w *world) merge() {
	from := pick(w, w.accounts).entity
	if from == nil {
		return
	}
	to, force, keep := w.otherEntity(from), w.coin(), []string{}
	for _, a := range w.accounts {
		if a.entity == to {
			keep = append(keep, a.alias)
		}
	}
	conflict := slices.ContainsFunc(w.methods, func(m *method) bool { return from.factors[m] != nil && to.factors[m] != nil })
	if conflict {
		w.reached["merge conflict"]++
	}
	body := object{"from_entity_ids": from.ids[0], "to_entity_id": to.ids[0], "force": force, "conflicting_alias_ids_to_keep": keep}
	if !w.adminIf(force || !conflict, w.namespace, engine.Update, "identity/entity/merge", body) {
		return
	}
	for _, a := range w.accounts {
		if a.entity == from && w.accountOf(to, a.mount) == nil {
			a.entity = to
		}
	}
	for _, m := range w.methods {
		if c := from.factors[m]; c != nil && to.factors[m] == nil {
			to.factors[m], c.merged = c, true
			delete(from.factors, m)
		}
	}
	to.ids = append(to.ids, from.ids...)
	w.forget(from)
}

// forget removes e from the model, along with the aliases and factors that e still has.
func (w *world) forget(e *entity) {
	for _, a := range w.accounts {
		if a.entity == e {
			a.entity = nil
		}
	}
	for _, m := range w.methods {
		w.revoke(e, m)
	}
	w.entities = without(w.entities, e)
}

func (w *world) moveAlias() {
	a := pick(w, w.accounts)
	if a.entity == nil {
		return
	}
	to := w.otherEntity(a.entity)
	if w.accountOf(to, a.mount) != nil {
		return
	}
	body := pick(w, []object{{"id": a.alias}, {"name": a.name, "mount_accessor": a.accessor}})
	body["canonical_id"] = to.ids[0]
	if w.adminIf(len(a.entity.factors) == 0 || len(to.factors) > 0, w.namespace, engine.Update, "identity/entity-alias", body) {
		a.entity = to
	} else {
		w.reached["alias move is refused"]++
	}
}

func (w *world) deleteAlias() {
	if a := pick(w, w.accounts); a.entity != nil {
		w.admin(w.namespace, engine.Delete, "identity/entity-alias/id/"+a.alias, nil)
		a.entity = nil
	}
}

func (w *world) deleteEntity() {
	e := pick(w, w.entities)
	switch {
	case e == nil:
		return
	case w.coin():
		w.admin(w.namespace, engine.Delete, "identity/entity/id/"+e.ids[0], nil)
	default:
		w.admin(w.namespace, engine.Update, "identity/entity/batch-delete", object{"entity_ids": e.ids[0]})
	}
	w.forget(e)
}

func (w *world) failover() {
	w.s.Session.Close()
	w.s.Reopen()
}

func without[T comparable](list []T, one T) []T {
	return slices.DeleteFunc(slices.Clone(list), func(x T) bool { return x == one })
}
