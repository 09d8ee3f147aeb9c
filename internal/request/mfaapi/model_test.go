package mfaapi_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
)

// TestModel runs random actions by an administrator, several account owners and an attacker who knows all passwords. It checks:
//   - Once an owner has a factor, the attacker can neither complete a login that requires MFA nor add a factor.
//     This applies until an administrator resets the owner's factors.
//   - An owner can log in if every enforcement has a method that the owner is enrolled in or may self-enrol in.
//
// To repeat a failure, run its subtest: -run TestModel/seed=7.
func TestModel(t *testing.T) {
	const seeds, steps = 40, 150
	reached, ran := map[string]int{}, 0
	for seed := range uint64(seeds) {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			ran++
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, seed, reached)
				defer func() { w.s.Session.Close() }()
				w.run(steps)
			})
		})
	}
	if ran < seeds || t.Failed() {
		return
	}
	t.Log(reached)
	for _, state := range []string{
		"thief is refused a late enrolment", "thief is refused a secret for a token", "thief enrols first", "owner enrols beside a factor",
		"owner proves a factor that no enforcement names", "owner uses a passkey after a merge", "owner adds a passkey", "merge conflict", "alias move is refused",
	} {
		if reached[state] == 0 {
			t.Errorf("no sequence reaches this state: %s", state)
		}
	}
}

type method struct {
	id, namespace, kind string
	selfEnrol           bool
}

// entity models a user. The ids field holds the entity's own ID, followed by the IDs of the entities that were merged into this
// one.
type entity struct {
	ids     []string
	factors map[*method]*credential
}

// account is a user's account in one auth method. An AppRole role ID stands in for the password, because a role ID is much
// cheaper to check than a bcrypt hash.
type account struct {
	mount, accessor, name string
	entity                *entity // if nil, the next login creates an entity
	alias                 string  // ID
}

// enforcement requires MFA for logins that match an entity ID or a mount accessor. If entity and accessor are both empty, the
// enforcement applies to all logins.
type enforcement struct {
	namespace, name  string
	methods          []*method
	entity, accessor string
}

// world holds a server and the model of its expected state.
type world struct {
	t         *testing.T
	s         *activetest.Server
	rand      *rand.Rand
	namespace string // namespace of the accounts; each method or enforcement is in this namespace or the root namespace
	reached   map[string]int

	accounts     []*account
	entities     []*entity
	methods      []*method
	enforcements []*enforcement
	thief        thief
}

func newWorld(t *testing.T, seed uint64, reached map[string]int) *world {
	s, _ := activetest.StartMethods(t)
	w := &world{t: t, s: s, rand: rand.New(rand.NewPCG(seed, 0)), reached: reached}
	if seed%2 == 1 {
		w.admin("", engine.Update, "sys/namespaces/team", object{})
		w.namespace = "team"
	}
	w.admin(w.namespace, engine.Update, "sys/policy/p", object{"policy": `path "identity/mfa/method/totp/generate" { capabilities = ["update"] }`})
	for _, mount := range []string{"a", "b"} {
		w.admin(w.namespace, engine.Update, "sys/auth/"+mount, object{"type": "approle"})
		accessor := w.admin(w.namespace, engine.Read, "sys/auth/"+mount, nil)["accessor"].(string)
		for _, name := range []string{"ada", "bob"} {
			w.admin(w.namespace, engine.Update, "auth/"+mount+"/role/"+name, object{"role_id": name, "bind_secret_id": false, "secret_id_bound_cidrs": "10.0.0.0/8", "token_policies": "p"})
			w.accounts = append(w.accounts, &account{mount: mount, accessor: accessor, name: name})
		}
	}
	for range 3 {
		w.createMethod()
	}
	return w
}

func (w *world) run(steps int) {
	var actions []func()
	for _, a := range []struct {
		weight int
		do     func()
	}{
		{2, w.createMethod}, {2, w.toggleSelfEnrolment}, {2, w.deleteMethod}, {8, w.enforce}, {2, w.deleteEnforcement},
		{1, w.adminGenerate}, {5, w.adminDestroy}, {4, w.merge}, {4, w.moveAlias}, {1, w.deleteAlias}, {2, w.deleteEntity}, {1, w.failover},
		{12, func() { w.ownerLogsIn(pick(w, w.accounts)) }},
		{12, w.thiefBegins}, {14, w.thiefFinishes}, {4, w.thiefGenerates},
	} {
		actions = append(actions, slices.Repeat([]func(){a.do}, a.weight)...)
	}
	for range steps {
		pick(w, actions)()
		w.checkStored()
	}
	for _, a := range w.accounts {
		w.ownerLogsIn(a)
		w.checkStored()
	}
}

// checkStored waits for the next TOTP period. It then checks that the server stores as many factors as the model expects.
func (w *world) checkStored() {
	time.Sleep(modelPeriod * time.Second)
	synctest.Wait()
	stored, want := 0, 0
	for key := range activetest.Keys(w.t, w.s.Store) {
		if strings.HasPrefix(key, "ns/") && strings.Contains(key, "/mfa/secret/") {
			stored++
		}
	}
	for _, e := range w.entities {
		want += len(e.factors)
	}
	if stored != want {
		w.t.Fatalf("the server stores %d factors, want %d", stored, want)
	}
}

type object = map[string]any

// do sends a request and logs it, to help debug a failure. It returns Denied and Invalid errors, and fails the test on any other
// error.
func (w *world) do(namespace, token string, op engine.Operation, path string, body object) (*gateway.Response, error) {
	w.t.Helper()
	var text []byte
	if body != nil {
		var err error
		if text, err = json.Marshal(body); err != nil {
			w.t.Fatal(err)
		}
	}
	resp, err := w.s.DoInNamespace(namespace, token, op, path, string(text))
	fmt.Fprintf(w.t.Output(), "%v %s/%s %.200s: %v\n", op, namespace, path, text, err)
	if err != nil && engine.KindOf(err) != engine.Denied && engine.KindOf(err) != engine.Invalid {
		w.t.Fatal(err)
	}
	return resp, err
}

// must fails the test if the request failed, and otherwise returns the response's data.
func (w *world) must(resp *gateway.Response, err error) object {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
	if resp.Data == nil {
		return nil
	}
	return activetest.Data(w.t, resp)
}

func (w *world) admin(namespace string, op engine.Operation, path string, body object) object {
	w.t.Helper()
	return w.must(w.do(namespace, w.s.Root, op, path, body))
}

// adminIf sends a request as the administrator. The request must succeed if allowed is true, and fail otherwise. adminIf
// returns allowed unchanged.
func (w *world) adminIf(allowed bool, namespace string, op engine.Operation, path string, body object) bool {
	w.t.Helper()
	if _, err := w.do(namespace, w.s.Root, op, path, body); allowed != (err == nil) {
		w.t.Fatalf("%s: got error %v, want success: %v", path, err, allowed)
	}
	return allowed
}

// pick returns a random element, or the zero value if there is none.
func pick[T any](w *world, from []T) (one T) {
	if len(from) > 0 {
		one = from[w.rand.IntN(len(from))]
	}
	return one
}

func (w *world) coin() bool { return w.rand.IntN(2) == 0 }

// applying returns the enforcements that apply to logins of the given account.
func (w *world) applying(a *account) []*enforcement {
	return slices.DeleteFunc(slices.Clone(w.enforcements), func(e *enforcement) bool {
		if e.entity != "" {
			return a.entity == nil || !slices.Contains(a.entity.ids, e.entity)
		}
		return e.accessor != "" && e.accessor != a.accessor
	})
}

func (w *world) newEntity(id string) *entity {
	e := &entity{[]string{id}, map[*method]*credential{}}
	w.entities = append(w.entities, e)
	return e
}

// login logs in to the account with only the password. It checks that a token is issued if and only if no enforcement applies.
func (w *world) login(a *account) *gateway.Response {
	w.t.Helper()
	resp, err := w.do(w.namespace, "", engine.Update, "auth/"+a.mount+"/login", object{"role_id": a.name})
	w.must(resp, err)
	if a.entity == nil {
		found := w.admin(w.namespace, engine.Update, "identity/lookup/entity", object{"alias_name": a.name, "alias_mount_accessor": a.accessor})
		a.entity, a.alias = w.newEntity(found["id"].(string)), found["aliases"].([]any)[0].(object)["id"].(string)
	}
	if n := len(w.applying(a)); (resp.Auth != nil) != (n == 0) {
		w.t.Fatalf("%d enforcements apply, and the password alone gives %+v", n, resp.Auth)
	}
	return resp
}
