package httpapi_test

import (
	"reflect"
	"testing"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

const rewrapFailed = "cannot rewrap the unseal key with the seal's newest key"

func TestRotatedKeyIsRewrappedOnlyIfItReadsBack(t *testing.T) {
	t.Parallel()
	a := newKeyService("kms")
	n := foundedNode(t, severalSeals(a.as("a", "1"), sharesSeal))
	before := n.storedSeal()
	for text, fault := range map[string]serviceFaults{"cannot decrypt data that it has just encrypted": {garbageWrap: true}, "still encrypting with an old version of its key": {laggingWrap: true}} {
		a.set(fault)
		a.rotate()
		n.node.Unsealer.Reconfigure(n.config.Unseal)
		n.awaitLog(text)
		if !reflect.DeepEqual(n.storedSeal(), before) {
			t.Fatalf("the copy was replaced, although the seal %s", text)
		}
	}
	a.set(serviceFaults{})
	poll.Until(t, "the copy under version 3", func() bool { return n.storedSeal().Copies[0].Sealed[0] == 3 })
	n.reboot(n.config.Unseal)
	n.opensBy("a")
	n.want(204, "", "PUT", "sys/seal", n.root, "")
	n.opensByShares()
}

func TestRewrapLosesToARekeyOrAChangeOfSeals(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*sealedNode){
		"rekey": (*sealedNode).rekey,
		"change": func(n *sealedNode) {
			n.consent(severalSeals(n.config.Unseal.Configured[0], newKeyService("hsm").as("b", "2"), sharesSeal))
		},
	} {
		t.Run(name, func(t *testing.T) {
			a, release := newKeyService("kms"), make(chan struct{})
			n := foundedNode(t, severalSeals(a.as("a", "1"), sharesSeal))
			n.stop()
			wraps := a.wraps.Load()
			a.rotate()
			a.set(serviceFaults{hangWrap: release})
			n.start()
			poll.Until(t, "the rewrap to start", func() bool { return a.wraps.Load() > wraps })
			a.set(serviceFaults{})
			change(n)
			changed := n.storedSeal()
			close(release)
			n.awaitLog(rewrapFailed)
			if !reflect.DeepEqual(n.storedSeal().Wrapped, changed.Wrapped) {
				t.Error("the rewrap has undone the change")
			}
			n.reboot(n.config.Unseal)
			n.opensBy("a")
			n.want(204, "", "PUT", "sys/seal", n.root, "")
			n.opensByShares()
		})
	}
}

// A key service may decrypt for any key of its account, so opening a copy does not prove consent.
func TestRewrapNeverMovesToAKeyWithoutConsent(t *testing.T) {
	t.Parallel()
	a := newKeyService("kms")
	wantUnchanged := func(n *sealedNode, other *keyService, seals ...seal.Named) {
		t.Helper()
		before := n.storedSeal()
		n.reboot(severalSeals(seals...))
		n.serves()
		for range 2 { // a check that starts after the node became active has finished when the next one starts
			unwraps := other.unwraps.Load()
			n.node.Unsealer.Reconfigure(n.config.Unseal)
			poll.Until(t, "a health check", func() bool { return other.unwraps.Load() > unwraps })
		}
		if other.wraps.Load() != 0 || !reflect.DeepEqual(n.storedSeal(), before) {
			t.Errorf("%s: the unseal key went to a key without consent", before.Describe())
		}
	}
	other := a.withOtherKey()
	wantUnchanged(foundedNode(t, singleSeal(a.as("kms", "1"))), other, a.as("a", "1"), other.as("new", "2"))

	n, other := foundedNode(t, severalSeals(a.as("a", "1"), sharesSeal)), a.withOtherKey()
	n.editSeal(func(c *seal.Config) { c.Copies[0].Key = "2" })
	wantUnchanged(n, other, other.as("a", "2"), sharesSeal)

	n.editSeal(func(c *seal.Config) { c.Type, c.Sealed, c.Copies = "kms", c.Copies[0].Sealed, nil })
	wantUnchanged(n, other, other.as("a", "2"))
}
