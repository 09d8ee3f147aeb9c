package httpapi_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/declare"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

func TestFaultySealFallsBackToTheNext(t *testing.T) {
	t.Parallel()
	a, b := newKeyService("kms"), newKeyService("kms")
	both := severalSeals(a.as("a", "1"), b.as("b", "2"))
	n := foundedNode(t, both)
	n.opensBy("a")
	n.reboot(severalSeals(b.as("b", "2"), a.as("a", "1")))
	n.opensBy("b")
	for _, kind := range []error{seal.ErrUnreachable, seal.ErrTimeout, seal.ErrRefused, seal.ErrNoKey, seal.ErrBadResponse, secret.ErrOpen} {
		a.set(serviceFaults{err: fmt.Errorf("the remedy: %w", kind)})
		n.reboot(both)
		n.opensBy("b")
		n.awaitHealth("a (" + seal.Problem(kind) + "), b")
		n.awaitLog("a seal is unhealthy; trying again: seal=a type=kms problem=")
		n.awaitLog("the remedy: " + kind.Error())
	}
	a.set(serviceFaults{garbage: true})
	n.reboot(both)
	n.opensBy("b")
	n.awaitHealth("a (bad response), b")
	a.set(serviceFaults{})
	n.awaitHealth("a, b")
	n.awaitLog("a seal is healthy again: seal=a")

	// With none left, recovery keys decrypt nothing, and the response names no server.
	a.set(serviceFaults{err: fmt.Errorf("kms.internal: %w", seal.ErrUnreachable)})
	b.set(serviceFaults{err: seal.ErrRefused})
	n.reboot(both)
	n.awaitLog("this node cannot unseal itself")
	n.give(n.keys, "", 503, "no seal returned the unseal key (a: unreachable, b: refused). The server's log")
	b.set(serviceFaults{})
	n.opensBy("b")
}

func TestHangingSealBlocksNothing(t *testing.T) {
	t.Parallel()
	a, b := newKeyService("kms"), newKeyService("kms")
	n := foundedNode(t, severalSeals(a.as("a", "1"), b.as("b", "2"), sharesSeal))
	a.set(serviceFaults{hang: make(chan struct{})})
	n.reboot(n.config.Unseal)
	n.opensBy("b")
	n.awaitHealth("a (not checked yet), b, shamir")

	n.stop()
	b.set(serviceFaults{hang: make(chan struct{})})
	n.reboot(n.config.Unseal)
	n.awaitLog("a seal is slow to respond")
	n.want(200, `"sealed":true`, "GET", "sys/seal-status", "", "")
	n.opensByShares()
	if log := n.log.String(); strings.Contains(log, "problem=timeout") {
		t.Error("the shares waited until a seal timed out")
	}
}

// No configuration changes what is stored, and each opens the node by whatever has a copy.
func TestConfigurationsOverSeveralStoredSeals(t *testing.T) {
	t.Parallel()
	a, other := newKeyService("kms"), newKeyService("kms")
	n := foundedNode(t, severalSeals(a.as("a", "1"), sharesSeal))
	stored := n.storedSeal()
	for _, c := range []struct {
		config     unseal.Options
		by, health string
	}{
		{singleSeal(a.as("kms", "1")), "kms", "kms, shamir pending"},
		{unseal.Options{}, "", "shamir, a pending (not configured)"},
		{severalSeals(a.as("renamed", "1"), sharesSeal), "renamed", "renamed, shamir"},
		{severalSeals(a.withOtherKey().as("a", "2"), sharesSeal), "a", "a pending, shamir"},
		{severalSeals(other.as("a", "2")), "", "a pending (wrong key), shamir pending"},
		{severalSeals(disabledSeal(a.as("a", "1")), sharesSeal), "a", "a pending, shamir"},
		{severalSeals(other.as("new", "2"), a.as("a", "1"), sharesSeal), "a", "new pending, a, shamir"},
		{severalSeals(newKeyService("hsm").as("new", "2"), sharesSeal), "", "new pending, shamir, a pending (not configured)"},
	} {
		n.reboot(c.config)
		if c.by == "" {
			n.give(n.keys, "", 200, `"sealed":false`)
			n.serves()
		} else {
			n.opensBy(c.by)
		}
		n.awaitHealth(c.health)
		if strings.Contains(n.log.String(), "unhealthy; trying again: seal=new") {
			t.Errorf("%s: a seal that only awaits consent is logged as unhealthy", c.health)
		}
		n.want(204, "", "PUT", "sys/seal", n.root, "")
		n.want(400, "-migrate cannot be used", "PUT", "sys/unseal", "", `{"key":"`+n.keys[0]+`"`+migrating+`}`)
		n.want(200, `"migration":false`, "GET", "sys/seal-status", "", "")
		if !reflect.DeepEqual(n.storedSeal(), stored) {
			t.Fatalf("%s: the stored seals have changed without consent", c.health)
		}
	}
}

func TestNodeWithoutAnyStoredSealSaysWhichItNeeds(t *testing.T) {
	t.Parallel()
	n := foundedNode(t, severalSeals(newKeyService("kms").as("a", "1"), newKeyService("hsm").as("b", "2")))
	n.reboot(unseal.Options{})
	n.want(503, `any of the cluster's seals (\"a\" (kms), \"b\" (hsm))`, "PUT", "sys/unseal", "", `{"key":"`+n.keys[0]+`"}`)
}

func TestSeveralConfiguredSealsOverOneStored(t *testing.T) {
	t.Parallel()
	a := newKeyService("kms")
	n := foundedNode(t, unseal.Options{})
	n.reboot(severalSeals(a.as("a", "1"), sharesSeal))
	n.awaitLog(`run "vault operator unseal"`)
	n.want(400, "-migrate cannot be used", "PUT", "sys/unseal", "", `{"key":"`+n.keys[0]+`"`+migrating+`}`)
	n.opensByShares()
	n.awaitHealth("a pending, shamir")
	n.wantOneSealForm("shares threshold type wrapped")

	n = foundedNode(t, singleSeal(a.as("kms", "1")))
	n.reboot(severalSeals(newKeyService("kms").as("new", "2"), a.as("a", "1"), sharesSeal))
	n.opensBy("a")
	n.awaitHealth("new pending, a, shamir pending")
	n.wantOneSealForm("sealed shares threshold type wrapped")

	foundedNode(t, severalSeals(a.as("a", "1"))).wantOneSealForm("sealed shares threshold type wrapped")
}

// wantOneSealForm checks that the stored form is what earlier releases write.
func (n *sealedNode) wantOneSealForm(fields string) {
	n.t.Helper()
	var stored map[string]any
	if _, err := storage.GetJSON(n.t.Context(), n.node.Member().Store, member.SealPath, &stored); err != nil {
		n.t.Fatal(err)
	}
	if got := strings.Join(slices.Sorted(maps.Keys(stored)), " "); got != fields || stored["type"] == seal.Multi {
		n.t.Errorf("core/seal has type %v and the fields %s, want %s", stored["type"], got, fields)
	}
	if e, err := n.node.Member().Barrier.Get(n.t.Context(), member.EnrollmentPath); err != nil || e.Exists() {
		n.t.Errorf("one seal has an enrollment: %v", err)
	}
}

func TestSealWhoseKeyIsOnlyInMemoryIsUnhealthy(t *testing.T) {
	t.Parallel()
	a := newKeyService("kms")
	n := foundedNode(t, singleSeal(a.as("kms", "1")))
	a.set(serviceFaults{nextStart: seal.ErrNoKey})
	n.node.Unsealer.Reconfigure(n.config.Unseal)
	n.awaitHealth("kms (key missing)")
	emptyNode(t, n.config.Unseal).want(503, "does not work (key missing)", "PUT", "sys/init", "", `{"recovery_shares":1,"recovery_threshold":1}`)
}

func TestReconfigureClosesReplacedSeals(t *testing.T) {
	t.Parallel()
	a, b, next := newKeyService("kms"), newKeyService("kms"), newKeyService("hsm")
	n := foundedNode(t, severalSeals(a.as("a", "1"), b.as("b", "2")))
	poll.Until(t, "renewals", func() bool { return a.renewing.Load() == 1 && b.renewing.Load() == 1 })
	for range 20 {
		n.node.Unsealer.Reconfigure(severalSeals(a.as("a", "1"), next.as("next", "3")))
	}
	n.awaitHealth("a, next pending, b pending (not configured)")
	poll.Until(t, "one renewal for each configured seal", func() bool {
		return a.renewing.Load() == 1 && b.renewing.Load() == 0 && next.renewing.Load() == 1
	})
	if a.closed.Load() != 0 || b.closed.Load() != 1 {
		t.Errorf("the kept seal was closed %d times, and the removed one %d times", a.closed.Load(), b.closed.Load())
	}
	n.stop()
	for _, k := range []*keyService{a, b, next} {
		if k.closed.Load() != 1 || k.renewing.Load() != 0 {
			t.Errorf("after the stop: closed %d times, %d renewals", k.closed.Load(), k.renewing.Load())
		}
	}
}

func TestInitWithSharesBesideAnotherSeal(t *testing.T) {
	t.Parallel()
	a := newKeyService("kms")
	config := severalSeals(a.as("a", "1"), sharesSeal)
	n := emptyNode(t, config)
	for _, body := range []string{
		`{"secret_shares":5,"secret_threshold":2,"recovery_shares":7,"recovery_threshold":3}`,
		`{"secret_shares":1,"secret_threshold":1,"pgp_keys":["x"],"recovery_pgp_keys":["x"]}`,
	} {
		n.want(400, "use only one group of parameters, either (secret_shares", "PUT", "sys/init", "", body)
	}
	n.want(400, "PGP key 1", "PUT", "sys/init", "", `{"secret_shares":1,"secret_threshold":1,"pgp_keys":["x"]}`)
	n.want(400, "shares must be at least one", "PUT", "sys/init", "", `{}`)
	a.set(serviceFaults{garbageWrap: true})
	n.want(503, `seal \"a\" does not work (bad response), so nothing was created`, "PUT", "sys/init", "", oneShare)
	n.wantEmpty()
	a.set(serviceFaults{})

	for _, c := range []struct {
		body             string
		unseal, recovery int
	}{
		{`{"secret_shares":2,"secret_threshold":2}`, 2, 0},
		{`{"secret_shares":5,"secret_threshold":3}`, 5, 0},
		{`{"secret_shares":2,"secret_threshold":2,"recovery_shares":5,"recovery_threshold":3}`, 2, 0},
		{`{"secret_shares":5,"secret_threshold":3,"recovery_shares":2,"recovery_threshold":2}`, 0, 2},
	} {
		n.wipe()
		got := reply[struct {
			Keys       []string
			Recovery   []string `json:"recovery_keys"`
			AlsoUnseal bool     `json:"keys_also_unseal"`
		}](n.peer, "PUT", "sys/init", c.body)
		if len(got.Keys) != c.unseal || len(got.Recovery) != c.recovery || !got.AlsoUnseal {
			t.Errorf("%s: %d unseal keys, %d recovery keys, also unseal: %v", c.body, len(got.Keys), len(got.Recovery), got.AlsoUnseal)
		}
		poll.Until(t, "the node to unseal itself", n.unsealed)
	}
}

func TestSelfInitializationEnrollsEverySeal(t *testing.T) {
	t.Parallel()
	plan := new(declare.Plan)
	if err := plan.Add(declare.Request{Stanza: "base", Name: "kv", Operation: "update", Path: "sys/mounts/secret", Data: map[string]any{"type": "kv"}}); err != nil {
		t.Fatal(err)
	}
	tpm, kms := newKeyService("tpm"), newKeyService("kms")
	n := emptyNode(t, severalSeals(tpm.as("tpm", "device"), kms.as("a", "1")), func(c *node.Config) { c.Founding.Declared, c.Founding.Founder = plan, true })
	n.awaitLog("unsealed by an auto seal: seal=tpm")
	tpm.set(serviceFaults{err: seal.ErrUnreachable})
	n.reboot(n.config.Unseal)
	n.awaitLog("unsealed by an auto seal: seal=a")
}

func TestJoinWithSeveralSeals(t *testing.T) {
	t.Parallel()
	kms := newKeyService("kms")
	peers := cluster(t, 3, func(c *node.Config) {
		c.Unseal = severalSeals(newKeyService("tpm").as("tpm", "device"), kms.as("a", "secret-name"), sharesSeal)
		if c.NodeID == "n2" {
			c.Unseal.Configured = slices.Delete(c.Unseal.Configured, 1, 2)
		}
	})
	keys, root := peers[0].initializeAuto()
	poll.Until(t, "an active node", peers[0].isActive)
	var invitation struct {
		Data struct {
			Seal seal.Config `json:"seal_config"`
		}
	}
	text := peers[0].want(200, "seal_config", "POST", "sys/storage/raft/bootstrap/challenge", "", `{"server_id":"anyone"}`)
	if err := json.Unmarshal([]byte(text), &invitation); err != nil {
		t.Fatal(err)
	}
	if got := invitation.Data.Seal; got.Describe() != `"a" (kms), "shamir"` || got.Wrapped != nil || strings.Contains(text, "secret-name") {
		t.Errorf("the public invitation is %s", text)
	}
	peers[2].unseal(keys)
	peers[2].nodeKeys() // it exists when the last share's response arrives
	poll.Until(t, "three voters", func() bool { return voters(peers[0], root) == 3 })
	peers[1].awaitHealth("tpm, a, shamir")

	kms.set(serviceFaults{err: seal.ErrUnreachable})
	for _, p := range peers[1:] {
		p.stop()
		p.start()
		poll.Until(t, "the joined node to open by its own TPM", p.unsealed)
	}
}
