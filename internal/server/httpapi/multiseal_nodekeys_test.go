package httpapi_test

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

func (p *peer) nodeKeysPath() string { return filepath.Join(p.config.Dir, unseal.NodeKeysFile) }

func (p *peer) nodeKeys() []byte {
	p.t.Helper()
	text, err := os.ReadFile(p.nodeKeysPath())
	if err != nil {
		p.t.Fatal(err)
	}
	return text
}

func (p *peer) lacksNodeKeys() bool {
	_, err := os.Stat(p.nodeKeysPath())
	return errors.Is(err, fs.ErrNotExist)
}

// editSeal changes core/seal, as whoever can write to the disk could.
func (n *sealedNode) editSeal(edit func(*seal.Config)) {
	n.t.Helper()
	c, tx := n.storedSeal(), storage.Begin(n.node.Member().Store)
	edit(&c)
	if err := errors.Join(storage.PutJSON(tx, member.SealPath, c), tx.Commit(n.t.Context())); err != nil {
		n.t.Fatal(err)
	}
}

func TestNodeKeysFileIsRepaired(t *testing.T) {
	t.Parallel()
	tpm := newKeyService("tpm")
	config := severalSeals(tpm.as("tpm", "device"), sharesSeal)
	n := foundedNode(t, config)
	if info, err := os.Stat(n.nodeKeysPath()); err != nil || info.Mode().Perm() != 0o600 {
		t.Fatalf("after init: %v, %v", info, err)
	}
	for _, c := range []struct {
		content []byte // nil: no file
		problem string
	}{
		{nil, "no key on this node"},
		{n.nodeKeys()[:40], "no key on this node"},
		{foundedNode(t, config).nodeKeys(), "no key on this node"}, // another cluster's
		{foundedNode(t, severalSeals(newKeyService("tpm").as("tpm", "device"), sharesSeal)).nodeKeys(), "wrong key"},
	} {
		n.stop()
		err := os.Remove(n.nodeKeysPath())
		if err == nil && c.content != nil {
			err = os.WriteFile(n.nodeKeysPath(), c.content, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		n.reboot(config)
		n.awaitHealth("tpm (" + c.problem + "), shamir")
		if status := n.want(200, "", "GET", "sys/seal-status", "", ""); !strings.Contains(status, "Unseal the node with key shares or another seal. The node then stores a") {
			t.Errorf("%s: no advice to unseal once: %s", c.problem, status)
		}
		n.unseal(n.keys)
		n.reboot(config) // at once: the file is there before the response
		n.opensBy("tpm")
	}
}

// Neither the configuration nor core/seal is consent.
func TestNodeKeyNeedsTheEnrollment(t *testing.T) {
	t.Parallel()
	n := foundedNode(t, severalSeals(newKeyService("tpm").as("tpm", "device pcrs=7"), sharesSeal))
	before := n.nodeKeys()
	n.editSeal(func(c *seal.Config) { c.Copies[0].Key = "socket" })
	other := newKeyService("tpm")
	n.reboot(severalSeals(other.as("tpm", "socket"), sharesSeal))
	n.opensByShares()
	n.awaitHealth("tpm (wrong key), shamir")
	if other.wraps.Load() != 0 || !bytes.Equal(before, n.nodeKeys()) {
		t.Error("the node key went to a device without consent")
	}
}

func TestNodeKeyFollowsTheEnrollment(t *testing.T) {
	t.Parallel()
	tpm, kms := newKeyService("tpm").as("tpm", "device"), newKeyService("kms").as("a", "1")
	n := foundedNode(t, severalSeals(tpm, sharesSeal))
	before := n.nodeKeys()
	n.rekey()
	n.consent(severalSeals(tpm, kms, sharesSeal))
	n.reboot(severalSeals(tpm, kms, sharesSeal))
	n.opensBy("tpm")
	if !bytes.Equal(before, n.nodeKeys()) {
		t.Error("the file has changed, so a node that was down would not open")
	}
	n.consent(severalSeals(kms, sharesSeal))
	poll.Until(t, "the removed seal's key to be deleted", n.lacksNodeKeys)
}

func TestChangeOfSealsWaitsForTheNodeKey(t *testing.T) {
	t.Parallel()
	tpm := newKeyService("tpm")
	n := foundedNode(t, unseal.Options{})
	for _, key := range []string{"device", "device pcrs=7"} {
		config := severalSeals(tpm.as("tpm", key), sharesSeal)
		n.node.Unsealer.Reconfigure(config)
		n.awaitHealth("tpm pending, shamir")
		n.consent(config)
		if !bytes.Contains(n.nodeKeys(), []byte(`"`+key+`"`)) {
			t.Errorf("the change is complete, but the file has no entry for %q", key)
		}
	}
}

func TestNodeKeyThatCannotBeRenewedIsUnhealthy(t *testing.T) {
	t.Parallel()
	tpm := newKeyService("tpm")
	n := foundedNode(t, severalSeals(tpm.as("tpm", "device"), sharesSeal))
	before := n.nodeKeys()
	tpm.set(serviceFaults{garbageWrap: true})
	tpm.rotate()
	n.node.Unsealer.Reconfigure(n.config.Unseal)
	n.awaitHealth("tpm (bad response), shamir")
	if !bytes.Equal(before, n.nodeKeys()) {
		t.Error("an entry that opens was replaced by one that does not")
	}
	tpm.set(serviceFaults{})
	n.awaitHealth("tpm, shamir")
}
