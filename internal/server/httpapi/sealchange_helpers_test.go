package httpapi_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

const applyPath, approvePath = "sys/seals/apply", "sys/seals/update"

var keyShares = seal.Named{Name: seal.Shamir, Type: seal.Shamir}

// newStaticSeal returns a static seal with a random key, whose ID is its name.
func newStaticSeal(t *testing.T, name string) seal.Named {
	s, _ := static(t, name, nil)
	return seal.Named{Name: name, Type: s.Type(), Key: name, Auto: s}
}

// holders are the key holders of a cluster with a secret at secret/data/k.
type holders struct {
	t      *testing.T
	peers  []*peer
	shares []string
	root   string
}

// newHolders starts a cluster of count nodes with the seal only.
func newHolders(t *testing.T, count int, only seal.Named, options ...func(*node.Config)) *holders {
	t.Helper()
	h := &holders{t: t, peers: cluster(t, count, append(options, use(only.Auto, nil))...)}
	if only.Auto != nil {
		h.shares, h.root = h.peers[0].initializeAuto()
	} else {
		h.shares, h.root = h.peers[0].initialize()
		for _, p := range h.peers {
			p.unseal(h.shares)
		}
	}
	poll.Until(t, "every voter", func() bool { return voters(h.peers[0], h.root) == count })
	allUnsealed(t, h.peers)
	h.peers[0].want(204, "", "POST", "sys/mounts/secret", h.root, `{"type":"kv","options":{"version":"2"}}`)
	h.peers[0].want(200, "", "POST", "secret/data/k", h.root, `{"data":{"v":1}}`)
	return h
}

// reloadSeals does what SIGHUP does after an edit of the configuration.
func (p *peer) reloadSeals(seals ...seal.Named) {
	p.config.Unseal = unseal.Options{Multi: true, Configured: seals}
	p.node.Unsealer.Reconfigure(p.config.Unseal)
}

func (h *holders) reload(seals ...seal.Named) {
	for _, p := range h.peers {
		p.reloadSeals(seals...)
	}
}

// plan starts a change on the last node, and checks its steps.
func (h *holders) plan(want string) sys.SealChange {
	h.t.Helper()
	st := reply[sys.SealChange](h.peers[len(h.peers)-1], "PUT", applyPath, "")
	var steps []string
	for _, s := range st.Plan {
		steps = append(steps, s.Action+" "+s.Name)
	}
	if got := strings.Join(steps, ", "); got != want || !st.Started {
		h.t.Fatalf("the plan is %q, want %q: %+v", got, want, st)
	}
	return st
}

// approve enters a threshold of shares. The last one must get this response.
func (h *holders) approve(nonce string, code int, text string) {
	h.t.Helper()
	give(h.peers, approvePath, nonce, h.shares[:2])
	h.peers[len(h.peers)-1].want(code, text, "PUT", approvePath, "", shareBody(h.shares[2], nonce))
}

// change configures seals on every node, and approves them.
func (h *holders) change(plan string, seals ...seal.Named) sys.SealChange {
	h.t.Helper()
	h.reload(seals...)
	st := h.plan(plan)
	h.approve(st.Nonce, 200, `"complete":true`)
	h.read() // every node has applied the change
	return st
}

// stored returns core/seal of the first node.
func (h *holders) stored() seal.Config {
	h.t.Helper()
	c, _, err := h.peers[0].node.Member().Seal()
	if err != nil {
		h.t.Fatal(err)
	}
	return c
}

func (h *holders) read() {
	h.t.Helper()
	for _, p := range h.peers {
		poll.Until(h.t, "the secret", func() bool {
			_, body := p.call("GET", "secret/data/k", h.root, "")
			return strings.Contains(body, `"v":1`) && (p.node.State().Active || p.node.Member().CatchUp(h.t.Context()) == nil)
		})
	}
}

func (h *holders) restart(o unseal.Options) {
	for _, p := range h.peers {
		p.stop()
	}
	for _, p := range h.peers {
		p.config.Unseal = o
		p.start()
	}
}

// opensWith restarts all nodes with only the seal n, and reads the secret.
func (h *holders) opensWith(n seal.Named) {
	h.t.Helper()
	h.restart(unseal.Options{Multi: true, Configured: []seal.Named{n}})
	for _, p := range h.peers {
		if n.Auto == nil {
			p.unseal(h.shares)
		}
	}
	allUnsealed(h.t, h.peers)
	h.read()
}

// serveRequests writes and reads on every node until stop is called. Any failure fails the test.
func (h *holders) serveRequests() (stop func()) {
	var stopped atomic.Bool
	var clients sync.WaitGroup
	for _, p := range h.peers {
		clients.Go(func() {
			for i := 0; i == 0 || i < 100_000 && !stopped.Load(); i++ {
				path, value := "secret/data/"+p.config.NodeID, fmt.Sprintf(`{"i":%d}`, i)
				code, written := p.call("POST", path, h.root, `{"data":`+value+`}`)
				if _, read := p.call("GET", path, h.root, ""); code != 200 || !strings.Contains(read, value) {
					h.t.Errorf("%s: write: %d %s; read: %s", p.config.NodeID, code, written, read)
					return
				}
			}
		})
	}
	stop = func() { stopped.Store(true); clients.Wait() }
	h.t.Cleanup(stop)
	return stop
}

func (h *holders) report() (st sys.ClusterSeals) {
	h.t.Helper()
	if err := json.Unmarshal([]byte(h.peers[len(h.peers)-1].want(200, "", "GET", "sys/seals/status", h.root, "")), &st); err != nil {
		h.t.Fatal(err)
	}
	return st
}

func hasWarning(st sys.SealChange, text string) bool {
	return slices.ContainsFunc(st.Warnings, func(w string) bool { return strings.Contains(w, text) })
}
