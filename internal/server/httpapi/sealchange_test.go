package httpapi_test

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/auth/userpass"
	"github.com/strongroom/strongroom/internal/cluster/declare"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/observe/audit"
	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/internal/storage/barrier"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// A Shamir cluster of three nodes gets several seals and goes back, while no request fails.
func TestChangeOfSealsKeepsServing(t *testing.T) {
	t.Parallel()
	h, a, b := newHolders(t, 3, keyShares), newStaticSeal(t, "a"), newStaticSeal(t, "b")
	board := newStaticSeal(t, "board")
	board.PerNode = true
	stop := h.serveRequests()
	h.reload(a, keyShares)
	if st := h.report(); !st.Pending || len(st.Nodes) != 3 || h.stored().Type != seal.Shamir {
		t.Fatalf("before consent: %+v, stored as %s", st, h.stored().Type)
	}
	h.change("add a, keep shamir", a, keyShares)
	if st := h.report(); st.Pending {
		t.Fatalf("after consent: %+v", st)
	}
	h.peers[1].want(200, `"started":false`, "PUT", applyPath, "", "")
	if st := h.change("add b, keep a, remove shamir", b, a); !hasWarning(st, "no longer decrypt") {
		t.Errorf("warnings: %q", st.Warnings)
	}
	h.reload(board, keyShares)
	h.approve(h.plan("add board, add shamir, remove b, remove a").Nonce, 200, `"complete":true`)
	stop()
	h.opensWith(board)

	stop = h.serveRequests()
	h.change("keep shamir, remove board", keyShares)
	stop()
	if c := h.stored(); c.Type != seal.Shamir || c.Copies != nil || c.Sealed != nil {
		t.Fatalf("not the form for one seal: %+v", c)
	}
	h.opensWith(keyShares)
}

func TestAutoSealClusterGetsSeveralSealsAndGoesBack(t *testing.T) {
	t.Parallel()
	a, b := newStaticSeal(t, "a"), newStaticSeal(t, "b")
	h := newHolders(t, 1, a)
	if st := h.change("keep a, add b, add shamir", a, b, keyShares); !hasWarning(st, "recovery keys become unseal keys") {
		t.Errorf("warnings: %q", st.Warnings)
	}
	for _, n := range []seal.Named{a, keyShares, b} {
		h.opensWith(n)
	}
	h.change("keep b, remove a, remove shamir", b)
	if c := h.stored(); c.Type != "static" || c.Copies != nil {
		t.Fatalf("not the form for one seal: %+v", c)
	}
	if e, err := h.peers[0].node.Member().Barrier.Get(t.Context(), member.EnrollmentPath); err != nil || e.Exists() {
		t.Errorf("the enrollment is still there: %v", err)
	}
	h.restart(unseal.Options{Seal: b.Auto})
	h.read()

	h.reload(a)
	if st := h.plan("change key a"); !hasWarning(st, "Do not restart") {
		t.Errorf("without the old seal's block: %q", st.Warnings)
	}
	h.peers[0].want(204, "", "DELETE", applyPath, h.root, "")
	b.Disabled = true
	if st := h.change("add a, remove b", a, b); hasWarning(st, "Do not restart") {
		t.Errorf("with the old seal's block: %q", st.Warnings)
	}
	h.opensWith(a)
}

func TestRemovedSealDoesNotOpenTheNewKeyring(t *testing.T) {
	t.Parallel()
	h, a, b := newHolders(t, 1, keyShares), newStaticSeal(t, "a"), newStaticSeal(t, "b")
	opens := func(n seal.Named, c seal.Config) bool {
		key, err := n.Auto.Unwrap(t.Context(), c.Copies[0].Sealed)
		root, unwrapErr := seal.Key(key).Unwrap(t.Context(), c.Wrapped)
		if err = errors.Join(err, unwrapErr); err != nil {
			t.Fatal(err)
		}
		return barrier.New(h.peers[0].node.Member().Store).Unseal(t.Context(), root) == nil
	}
	h.change("add a, add b, keep shamir", a, b, keyShares)
	before := h.stored()
	if !opens(a, before) {
		t.Fatal("an enrolled seal does not open the keyring")
	}
	h.change("keep b, keep shamir, remove a", b, keyShares)
	if opens(a, before) {
		t.Error("the removed seal opens the keyring with the old core/seal")
	}
	before = h.stored()
	h.change("change key b, keep shamir", newStaticSeal(t, "b"), keyShares) // the same name and key ID
	if opens(b, before) {
		t.Error("the replaced key opens the keyring with the old core/seal")
	}
}

func TestKeyHoldersApproveOnlyThePlanThatTheySaw(t *testing.T) {
	t.Parallel()
	h, a := newHolders(t, 1, keyShares), newStaticSeal(t, "a")
	p, before := h.peers[0], h.stored()
	for _, edited := range [][]seal.Named{{a, newStaticSeal(t, "b"), keyShares}, {a}, {newStaticSeal(t, "a"), keyShares}} {
		h.reload(a, keyShares)
		nonce := h.plan("add a, keep shamir").Nonce
		give(h.peers, approvePath, nonce, h.shares[:2])
		h.reload(edited...)
		p.want(400, "reconfigured after the plan was created", "PUT", approvePath, "", shareBody(h.shares[2], nonce))
		p.want(200, "were discarded", "GET", applyPath, "", "")
	}
	h.reload(a, keyShares)
	nonce := h.plan("add a, keep shamir").Nonce
	p.want(400, "already in progress", "PUT", applyPath, "", "")
	p.want(400, "nonce is missing", "PUT", approvePath, "", shareBody(h.shares[0], ""))
	p.want(400, "incorrect nonce", "DELETE", applyPath, h.root, `{"nonce":"other"}`)
	give(h.peers, approvePath, nonce, h.shares[:2])
	p.want(400, "already been entered", "PUT", approvePath, "", shareBody(h.shares[1], nonce))
	p.want(400, "do not open", "PUT", approvePath, "", shareBody(strings.Repeat("ab", 32)+h.shares[2][64:], nonce))
	p.want(200, `"progress":0`, "GET", applyPath, "", "")
	if !reflect.DeepEqual(h.stored(), before) {
		t.Fatal("the seals changed without consent")
	}
	h.rekey("sys/rekey/")
	p.want(400, "a rekey", "PUT", approvePath, "", shareBody(h.shares[0], nonce))
}

func TestChangeOfSealsNeverLocksANodeOut(t *testing.T) {
	t.Parallel()
	h, a := newHolders(t, 3, keyShares), newStaticSeal(t, "a")
	leader, other := standby(t, h.peers)
	before := h.stored()
	board := newStaticSeal(t, "board")
	board.PerNode = true
	h.reload(board)
	leader.want(400, "cannot be the only type of seal", "PUT", applyPath, "", "")

	h.reload(a)
	other.reloadSeals(keyShares)
	leader.want(400, "the seal is not configured on that node", "PUT", applyPath, "", "")
	other.reloadSeals(newStaticSeal(t, "a"))
	leader.want(400, "the seal has a different key on that node", "PUT", applyPath, "", "")
	h.reload(board, a)
	other.reloadSeals(board) // it has no copy before the commit
	leader.want(400, "would be unable to unseal after the change", "PUT", applyPath, "", "")
	h.reload(a)
	other.stop()
	leader.want(400, "cannot be checked", "PUT", applyPath, "", "")
	leader.want(200, `"error":`, "GET", "sys/seals/status", h.root, "")
	other.start()
	poll.Until(t, "the leader to be heard", func() bool { _, ok := other.node.Member().Leader(); return ok })
	other.unseal(h.shares)

	// The nodes are asked again at the last share. The earlier holders need not come back.
	nonce := h.plan("add a, remove shamir").Nonce
	other.reloadSeals(keyShares)
	h.approve(nonce, 400, "key shares entered before this one still count")
	if !reflect.DeepEqual(h.stored(), before) {
		t.Fatal("a refused change was stored")
	}
	other.reloadSeals(a)
	other.want(200, `"complete":true`, "PUT", approvePath, "", shareBody(h.shares[2], nonce))

	h.reload(a, board)
	other.reloadSeals(a)
	if st := h.plan("keep a, add board"); !hasWarning(st, `cannot use seal "board"`) {
		t.Errorf("warnings: %q", st.Warnings)
	}
}

func TestSealWhoseKeyFileIsGoneIsNotEnrolled(t *testing.T) {
	t.Parallel()
	h, a := newHolders(t, 2, keyShares), newStaticSeal(t, "a")
	leader, _ := standby(t, h.peers)
	var deleted atomic.Bool
	inMemory, key := static(t, "a", nil)
	inMemory.SetSource(func() (*seal.Static, error) {
		if deleted.Load() {
			return nil, os.ErrNotExist
		}
		return seal.NewStatic(seal.StaticKey{ID: key.ID, Key: append([]byte(nil), key.Key...)}, nil)
	})
	a.Auto = inMemory
	h.reload(a)
	nonce := h.plan("add a, remove shamir").Nonce
	deleted.Store(true)
	h.approve(nonce, 400, "restore the static key")
	h.peers[0].want(204, "", "DELETE", applyPath, h.root, "")
	leader.want(400, "fails on the active node", "PUT", applyPath, "", "")

	intact, err := seal.NewStatic(*key, nil)
	if err != nil {
		t.Fatal(err)
	}
	a.Auto = intact
	leader.reloadSeals(a)
	leader.want(400, "would be unable to unseal after the change", "PUT", applyPath, "", "")
}

// rekey replaces the shares, and returns the old ones.
func (h *holders) rekey(path string) (old []string) {
	h.t.Helper()
	st := reply[rekeyReply](h.peers[0], "PUT", path+"init", `{"secret_shares":4,"secret_threshold":3}`)
	old, h.shares = h.shares, give(h.peers, path+"update", st.Nonce, h.shares[:3]).Keys
	return old
}

func TestCeremoniesWithSharesAmongSeveralSeals(t *testing.T) {
	t.Parallel()
	h, a := newHolders(t, 1, keyShares), newStaticSeal(t, "a")
	p := h.peers[0]
	h.change("add a, keep shamir", a, keyShares)
	for _, path := range []string{"sys/rekey/", "sys/rekey-recovery-key/"} {
		p.want(204, "", "PUT", "sys/rotate", h.root, "")
		old := h.rekey(path)
		attempt := reply[rekeyReply](p, "PUT", "sys/generate-root/attempt", `{}`)
		give(h.peers, "sys/generate-root/update", attempt.Nonce, old[:2])
		p.want(400, "do not open", "PUT", "sys/generate-root/update", "", shareBody(old[2], attempt.Nonce))
		if !give(h.peers, "sys/generate-root/update", attempt.Nonce, h.shares[1:]).Complete {
			t.Fatal("the new shares do not generate a root token")
		}
		p.want(204, "", "PUT", "sys/seal", h.root, "")
		p.give(old, "", 400, "unseal failed")
		h.opensWith(keyShares)
		p.want(400, "missing from the active node's configuration", "PUT", path+"init", "", `{"secret_shares":1,"secret_threshold":1}`)
		h.opensWith(a)
	}

	// A key that only has the enrolled name and ID must not get the new unseal key.
	st := reply[rekeyReply](p, "PUT", "sys/rekey/init", `{"secret_shares":1,"secret_threshold":1}`)
	give(h.peers, "sys/rekey/update", st.Nonce, h.shares[:2])
	h.reload(newStaticSeal(t, "a"), keyShares)
	p.want(400, "current key shares stay valid", "PUT", "sys/rekey/update", "", shareBody(h.shares[2], st.Nonce))

	h.change("keep a, add b, remove shamir", a, newStaticSeal(t, "b"))
	p.want(400, "-target=recovery", "GET", "sys/rekey/init", "", "")
	h.rekey("sys/rekey-recovery-key/")
	h.change("add shamir, remove a, remove b", keyShares)
	h.opensWith(keyShares)
}

// auditFile opens an audit device, and returns its file.
func auditFile(t *testing.T) (string, *audit.Log) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "audit.log")
	log, err := audit.Open([]audit.Spec{{Path: "file", Type: "file", Options: map[string]string{"file_path": file}}}, audit.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { log.Close() })
	return file, log
}

func TestChangeOfSealsNeedsSudoAndIsAudited(t *testing.T) {
	t.Parallel()
	file, log := auditFile(t)
	h := newHolders(t, 1, keyShares, func(c *node.Config) { c.Session.Audit = log })
	p := h.peers[0]
	token := p.token(h.root, "seals", `path "sys/*" { capabilities = ["create", "read", "update", "delete"] }`)
	p.want(403, "", "GET", "sys/seals/status", "", "")
	p.want(200, "", "GET", "sys/seals/status", token, "")
	p.want(403, "", "DELETE", applyPath, token, "")
	p.want(403, "", "PUT", "sys/rekey-recovery-key/first", token, `{"secret_shares":1,"secret_threshold":1}`)
	h.change("add a, keep shamir", newStaticSeal(t, "a"), keyShares)
	p.want(400, "no such mark", "PUT", "sys/rekey-recovery-key/first", h.root, `{"secret_shares":1,"secret_threshold":1}`)
	text, err := os.ReadFile(file)
	if err != nil || strings.Count(string(text), `"path":"`+approvePath+`"`) != 6 {
		t.Fatalf("not a request and a response for each share: %v\n%s", err, text)
	}
	for _, share := range h.shares {
		checkNoSecrets(t, "the audit log", string(text), map[string]string{"a key share": share})
	}
}

func TestSelfInitializedClusterGetsItsFirstRecoveryKeys(t *testing.T) {
	t.Parallel()
	a, plan := newStaticSeal(t, "a"), new(declare.Plan)
	if err := errors.Join(
		plan.Add(declare.Request{Stanza: "base", Name: "policy", Operation: "update", Path: "sys/policies/acl/admin",
			Data: map[string]any{"policy": `path "*" { capabilities = ["create", "read", "update", "delete", "sudo"] }`}}),
		plan.Add(declare.Request{Stanza: "base", Name: "auth", Operation: "update", Path: "sys/auth/userpass", Data: map[string]any{"type": "userpass"}}),
		plan.Add(declare.Request{Stanza: "base", Name: "user", Operation: "update", Path: "auth/userpass/users/admin",
			Data: map[string]any{"password": "admin", "token_policies": "admin"}})); err != nil {
		t.Fatal(err)
	}
	h := &holders{t: t, peers: cluster(t, 1, use(a.Auto, nil), func(c *node.Config) {
		c.Founding.Declared, c.Founding.Founder = plan, true
		c.Session.Types["userpass"] = mount.Type{Factory: userpass.Factory, Auth: true}
	})}
	p := h.peers[0]
	var login api.Secret
	poll.Until(t, "a login", func() bool {
		code, body := p.call("POST", "auth/userpass/login/admin", "", `{"password":"admin"}`)
		return code == 200 && json.Unmarshal([]byte(body), &login) == nil
	})
	h.root = login.Auth.ClientToken
	p.want(204, "", "POST", "sys/mounts/secret", h.root, `{"type":"kv","options":{"version":"2"}}`)
	p.want(200, "", "POST", "secret/data/k", h.root, `{"data":{"v":1}}`)
	h.reload(a, keyShares)
	p.want(400, "-first", "PUT", applyPath, "", "")

	const first, body = "sys/rekey-recovery-key/first", `{"secret_shares":5,"secret_threshold":3}`
	p.want(403, "", "PUT", first, "", body)
	p.want(200, "", "PUT", first, h.root, body) // this response is lost
	p.want(204, "", "DELETE", "sys/rekey/init", h.root, "")
	var keys sys.RekeyResult
	if err := json.Unmarshal([]byte(p.want(200, "", "PUT", first, h.root, body)), &keys); err != nil {
		t.Fatal(err)
	}
	h.shares = keys.Keys
	give(h.peers, "sys/rekey-recovery-key/verify", keys.VerificationNonce, h.shares[:3])
	p.want(400, "marked as having no recovery keys, but this cluster has no such mark", "PUT", first, h.root, body)
	h.change("keep a, add shamir", a, keyShares)
	h.opensWith(keyShares)
}

func TestPlanKnowsThatARenamedSealStillOpens(t *testing.T) {
	t.Parallel()
	a := newStaticSeal(t, "a")
	h := newHolders(t, 1, a)
	h.change("keep a, add b", a, newStaticSeal(t, "b"))
	a.Name = "renamed"
	h.reload(a)
	if st := h.plan("add renamed, remove a, remove b"); hasWarning(st, "None of the configured seals can unseal") {
		t.Errorf("warnings: %q", st.Warnings)
	}
}
