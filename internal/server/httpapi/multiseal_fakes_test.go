package httpapi_test

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// keyService is a seal with key versions, whose faults a test controls.
type keyService struct {
	kind string

	mu       sync.Mutex
	versions []secret.Bytes
	faults   serviceFaults

	wraps, unwraps, closed, renewing atomic.Int64
}

type serviceFaults struct {
	err         error         // from Wrap and Unwrap
	nextStart   error         // from Check
	hang        chan struct{} // Unwrap waits until it is closed
	hangWrap    chan struct{} // Wrap does
	garbage     bool          // from Unwrap
	garbageWrap bool
	laggingWrap bool // Wrap still uses the first version
}

func newKeyService(kind string) *keyService {
	return &keyService{kind: kind, versions: []secret.Bytes{secret.NewKey()}}
}

func (k *keyService) set(f serviceFaults) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.faults = f
}

func (k *keyService) rotate() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.versions = append(k.versions, secret.NewKey())
}

// withOtherKey returns a seal with another key of the same account: it decrypts what k has encrypted so far.
func (k *keyService) withOtherKey() *keyService {
	versions, _ := k.state()
	return &keyService{kind: k.kind, versions: append(versions[:len(versions):len(versions)], secret.NewKey())}
}

func (k *keyService) state() ([]secret.Bytes, serviceFaults) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.versions, k.faults
}

func awaitRelease(ctx context.Context, hang chan struct{}) error {
	if hang != nil {
		select {
		case <-hang:
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

func (k *keyService) Wrap(ctx context.Context, key []byte) ([]byte, error) {
	versions, f := k.state()
	k.wraps.Add(1)
	if err := awaitRelease(ctx, f.hangWrap); err != nil {
		return nil, err
	}
	if f.err != nil {
		return nil, f.err
	}
	if f.laggingWrap {
		versions = versions[:1]
	}
	if f.garbageWrap {
		key = secret.NewKey()
	}
	box, err := secret.Seal(versions[len(versions)-1], key, nil)
	return append([]byte{byte(len(versions))}, box...), err
}

func (k *keyService) Unwrap(ctx context.Context, wrapped []byte) ([]byte, error) {
	versions, f := k.state()
	k.unwraps.Add(1)
	switch err := awaitRelease(ctx, f.hang); {
	case err != nil:
		return nil, err
	case f.err != nil:
		return nil, f.err
	case f.garbage:
		return secret.NewKey(), nil
	case int(wrapped[0]) > len(versions):
		return nil, secret.ErrOpen
	}
	return secret.Open(versions[wrapped[0]-1], wrapped[1:], nil)
}

func (k *keyService) Stale(_ context.Context, wrapped []byte) (bool, error) {
	versions, _ := k.state()
	return int(wrapped[0]) < len(versions), nil
}

func (k *keyService) Check(context.Context) error { _, f := k.state(); return f.nextStart }
func (k *keyService) Type() string                { return k.kind }
func (k *keyService) Close() error                { k.closed.Add(1); return nil }

func (k *keyService) Renew(ctx context.Context, _ func(error)) {
	k.renewing.Add(1)
	<-ctx.Done()
	k.renewing.Add(-1)
}

// as returns the stanza for k. A seal of type "tpm" is per node.
func (k *keyService) as(name, key string) seal.Named {
	return seal.Named{Name: name, Type: k.kind, Key: key, PerNode: k.kind == "tpm", Auto: k}
}

var sharesSeal = seal.Named{Name: seal.Shamir, Type: seal.Shamir}

func disabledSeal(n seal.Named) seal.Named { n.Disabled = true; return n }

// severalSeals is a configuration with enable_multiseal. The seals are in order of priority.
func severalSeals(seals ...seal.Named) unseal.Options {
	for i := range seals {
		seals[i].Priority = i + 1
	}
	return unseal.Options{Multi: true, Configured: seals}
}

func singleSeal(n seal.Named) unseal.Options {
	return unseal.Options{Seal: n.Auto, Configured: []seal.Named{n}}
}

type sealLog struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *sealLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *sealLog) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// sealedNode is a node with its log and its cluster's keys.
type sealedNode struct {
	*peer
	backup
	log *sealLog
}

// emptyNode starts a node that is alone.
func emptyNode(t *testing.T, o unseal.Options, more ...func(*node.Config)) *sealedNode {
	t.Helper()
	n := &sealedNode{log: new(sealLog)}
	n.peer = cluster(t, 1, append(more, quickElection, func(c *node.Config) {
		c.Unseal, c.Logger = o, hclog.New(&hclog.LoggerOptions{Output: n.log})
	})...)[0]
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(n.log)
		}
	})
	return n
}

// foundedNode is an active node whose secret/data/k has the value "kept".
func foundedNode(t *testing.T, o unseal.Options) *sealedNode {
	t.Helper()
	n := emptyNode(t, o)
	if n.node.Unsealer.Seals().Type() == seal.Shamir {
		n.keys, n.root = n.initialize()
		n.unseal(n.keys)
	} else {
		n.keys, n.root = n.initializeAuto()
	}
	poll.Until(t, "an active node", n.isActive)
	n.want(204, "", "POST", "sys/mounts/secret", n.root, `{"type":"kv","options":{"version":"2"}}`)
	n.want(200, "", "POST", "secret/data/k", n.root, `{"data":{"v":"kept"}}`)
	return n
}

// reboot restarts the node with other seals and an empty log.
func (n *sealedNode) reboot(o unseal.Options) {
	n.t.Helper()
	n.stop()
	n.log.mu.Lock()
	n.log.text.Reset()
	n.log.mu.Unlock()
	n.config.Unseal = o
	n.start()
}

func (n *sealedNode) serves() { n.t.Helper(); n.wantRestored(n.backup) }

func (n *sealedNode) awaitLog(text string) {
	n.t.Helper()
	poll.Until(n.t, "the log to say "+text, func() bool { return strings.Contains(n.log.String(), text) })
}

// opensBy waits until the named seal has unsealed the node.
func (n *sealedNode) opensBy(name string) {
	n.t.Helper()
	n.awaitLog("unsealed by an auto seal: seal=" + name + " ")
	n.serves()
}

// opensByShares checks that the node is sealed, and that key shares unseal it.
func (n *sealedNode) opensByShares() {
	n.t.Helper()
	n.unseal(n.keys)
	n.serves()
}

func (p *peer) storedSeal() seal.Config {
	p.t.Helper()
	c, _, err := p.node.Member().Seal()
	if err != nil {
		p.t.Fatal(err)
	}
	return c
}

// awaitHealth waits for the health of all seals, in a form like "a pending, b (unreachable), shamir".
func (p *peer) awaitHealth(want string) {
	p.t.Helper()
	var got string
	defer func() {
		if got != want {
			p.t.Logf("the health is %q", got)
		}
	}()
	poll.Until(p.t, "the health "+want, func() bool {
		var all []string
		for _, h := range p.node.Unsealer.Health() {
			text := h.Name
			if h.Configured != h.Enrolled || h.KeyChanged || h.Disabled {
				text += " pending"
			}
			if !h.Healthy {
				text += fmt.Sprintf(" (%s)", h.Problem)
			}
			all = append(all, text)
		}
		got = strings.Join(all, ", ")
		return got == want
	})
}

// consent enrolls the seals of o with key shares.
func (n *sealedNode) consent(o unseal.Options) {
	n.t.Helper()
	n.node.Unsealer.Reconfigure(o)
	started := reply[rekeyReply](n.peer, "PUT", "sys/seals/apply", "{}")
	if !give([]*peer{n.peer}, "sys/seals/update", started.Nonce, n.keys[:3]).Complete {
		n.t.Fatal("the change of seals is not complete")
	}
}

func (n *sealedNode) rekey() {
	n.t.Helper()
	started := reply[rekeyReply](n.peer, "PUT", "sys/rekey/init", `{"secret_shares":5,"secret_threshold":3}`)
	n.keys = give([]*peer{n.peer}, "sys/rekey/update", started.Nonce, n.keys[:3]).Keys
}
