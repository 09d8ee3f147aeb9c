package ceremony

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/rpc"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

const (
	maxProbeSize   = 1 << 20
	maxProbeCopies = 16
	reportTimeout  = 3 * time.Second
	probeTimeout   = 25 * time.Second // a per-node seal makes two calls of up to 10 s
)

var sealsRoute = rpc.Route[sealProbe, probeResult]{
	Method:     http.MethodPost,
	Path:       "/cluster/v1/seals",
	MaxRequest: maxProbeSize,
}

// sealProbe is a new set of seals, for a member to try. Its unseal key wraps a random value in place of the root key.
// An empty probe asks only for the member's report.
type sealProbe struct {
	Wrapped []byte      `json:"wrapped,omitempty"`
	Copies  []seal.Copy `json:"seals,omitempty"`
}

// probeResult is a member's response. It contains no key.
type probeResult struct {
	sys.NodeSeals
	Failures []string `json:"failures"` // one for each copy; empty if the member can use it
}

// newSealProbe returns the probe for the result of seal.Enroll with seals.
func newSealProbe(ctx context.Context, s seal.Sealing, seals []seal.Named) (p sealProbe, err error) {
	p.Copies = s.Config.Copies
	if s.Config.Type != seal.Multi {
		p.Copies = []seal.Copy{{Name: seals[0].Name, Type: seals[0].Type, Key: seals[0].Key, Sealed: s.Config.Sealed}}
	}

	p.Wrapped, err = s.UnsealKey.Wrap(ctx, secret.NewKey())
	return p, err
}

// unwrapCopies unwraps each copy with its configured seal, concurrently.
func (p sealProbe) unwrapCopies(ctx context.Context, configured []seal.Named) []error {
	errs := make([]error, len(p.Copies))
	var all sync.WaitGroup
	for i, c := range p.Copies {
		all.Go(func() { errs[i] = p.unwrapCopy(ctx, c, configured) })
	}
	all.Wait()
	return errs
}

// firstFailure calls unwrapCopies, and returns the first error with its seal's name.
func (p sealProbe) firstFailure(ctx context.Context, configured []seal.Named) error {
	for i, err := range p.unwrapCopies(ctx, configured) {
		if err != nil {
			return &seal.Error{Name: p.Copies[i].Name, Err: err}
		}
	}
	return nil
}

func (p sealProbe) unwrapCopy(ctx context.Context, c seal.Copy, configured []seal.Named) error {
	if c.Type == seal.Shamir { // shares need no configuration
		return nil
	}

	i := slices.IndexFunc(configured, func(n seal.Named) bool { return n.Name == c.Name && n.Type == c.Type && n.Auto != nil })
	if i < 0 {
		return errors.New("the seal is not configured on that node")
	}

	n := configured[i]
	switch {
	case n.PerNode && n.Key != c.Key:
		return fmt.Errorf("the seal's configuration on that node is %q, but must be %q", n.Key, c.Key)
	case n.PerNode:
		_, err := seal.WrapChecked(ctx, n.Auto, secret.NewKey())
		return err
	}

	err := checkProbe(ctx, n, c.Sealed, p.Wrapped)
	if errors.Is(err, secret.ErrOpen) {
		return fmt.Errorf("the seal has a different key on that node: %w", err)
	}
	if err != nil {
		return err
	}
	return seal.CheckNextStart(ctx, n.Auto)
}

// Serve responds to the active node on the cluster port.
func (s *SealChange) Serve(mux *http.ServeMux) {
	sealsRoute.Handle(mux, s.serveProbe)
}

func (s *SealChange) serveProbe(ctx context.Context, req rpc.Request[sealProbe]) (probeResult, error) {
	// A stolen disk has a member's certificate. It must not make this node call its seals, or read their errors.
	if leader, ok := s.node.Member().Leader(); !ok || leader.NodeID != req.PeerID {
		return probeResult{}, rpc.Error(http.StatusForbidden, "the requesting node is not this node's leader")
	}

	p, err := req.Decode()
	if err != nil || len(p.Copies) > maxProbeCopies {
		return probeResult{}, rpc.Error(http.StatusBadRequest, "the list of seals is malformed")
	}

	result := probeResult{NodeSeals: s.node.SealReport(), Failures: make([]string, len(p.Copies))}
	for i, err := range p.unwrapCopies(ctx, s.node.ConfiguredSeals()) {
		if err != nil {
			result.Failures[i] = err.Error()
		}
	}

	return result, nil
}

// peerResponse is a member's probeResult, or why there is none.
type peerResponse struct {
	probeResult
	err error
}

// askPeers sends p to all peers concurrently.
func askPeers(ctx context.Context, m *member.Member, peers []raftstore.Server, p sealProbe, timeout time.Duration) []peerResponse {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	out := make([]peerResponse, len(peers))
	var all sync.WaitGroup
	for i, peer := range peers {
		all.Go(func() {
			out[i].probeResult, out[i].err = askPeer(ctx, m, peer.Address, p)
			out[i].NodeID = peer.ID
		})
	}

	all.Wait()
	return out
}

func askPeer(ctx context.Context, m *member.Member, addr string, p sealProbe) (probeResult, error) {
	result, err := sealsRoute.Call(ctx, m, addr, p)
	if err != nil {
		return result, err
	}

	if len(result.Failures) != len(p.Copies) {
		return result, errors.New("the node's response does not match the request")
	}
	return result, nil
}

// checkPeers refuses a set of seals that would lock a member out. It returns warnings about members that lack only some seals.
func checkPeers(ctx context.Context, m *member.Member, p sealProbe, plan sealPlan) (warnings []string, err error) {
	peers := m.OtherMembers()
	var refusals []string
	for _, r := range askPeers(ctx, m, peers, p, probeTimeout) {
		peerWarnings, refusal := r.checkCanUnseal(p, plan)
		warnings = append(warnings, peerWarnings...)
		if refusal != "" {
			refusals = append(refusals, refusal)
		}
	}

	for _, current := range m.OtherMembers() {
		if !slices.ContainsFunc(peers, func(asked raftstore.Server) bool { return asked.ID == current.ID }) {
			refusals = append(refusals, fmt.Sprintf("Node %q has just joined and was not checked: try again.", current.ID))
		}
	}

	if len(refusals) > 0 {
		return nil, engine.Invalidf("nothing was changed, because the change could leave a node unable to unseal. %s",
			strings.Join(refusals, " "))
	}
	return warnings, nil
}

// checkCanUnseal decides whether the member could unseal after a power cut right after the commit.
func (r peerResponse) checkCanUnseal(p sealProbe, plan sealPlan) (warnings []string, refusal string) {
	if r.err != nil {
		return nil, fmt.Sprintf("Node %[1]q cannot be checked (%[2]v): "+
			"start it, or remove it with \"vault operator raft remove-peer %[1]s\". "+
			"The node only has to be running: it can stay sealed.", r.NodeID, r.err)
	}

	canUnseal := false
	var failures []string
	for i, c := range p.Copies {
		if r.Failures[i] != "" {
			failures = append(failures, fmt.Sprintf("seal %q: %s", c.Name, r.Failures[i]))
			warnings = append(warnings, fmt.Sprintf("Node %q cannot use seal %q: %s.", r.NodeID, c.Name, r.Failures[i]))
			continue
		}

		// A new per-node seal does not count: the member writes its copy only after the commit.
		keepsOwnCopy := plan.keepsSeal(c.Name) && hasCopy(r.NodeSeals, c.Name)
		if !c.PerNode || keepsOwnCopy {
			canUnseal = true
		}
	}

	if !canUnseal {
		return nil, fmt.Sprintf("Node %q would be unable to unseal after the change (%s): "+
			"give that node the same seal stanzas and keys as the active node. "+
			"Then reload that node's configuration.", r.NodeID, strings.Join(failures, "; "))
	}
	return warnings, ""
}

// hasCopy reports whether the node has unwrapped its copy of the named seal.
func hasCopy(n sys.NodeSeals, name string) bool {
	return slices.ContainsFunc(n.Seals, func(s sys.NodeSeal) bool { return s.Name == name && s.Enrolled && s.Healthy && !s.KeyChanged })
}

// Report lists the seals of every member.
func (s *SealChange) Report(ctx context.Context) (sys.ClusterSeals, error) {
	m, err := s.leadership.active()
	if err != nil {
		return sys.ClusterSeals{}, err
	}

	out := sys.ClusterSeals{Nodes: []sys.NodeSeals{s.node.SealReport()}}
	for _, r := range askPeers(ctx, m, m.OtherMembers(), sealProbe{}, reportTimeout) {
		if r.err != nil {
			r.Error = r.err.Error()
		}
		out.Nodes = append(out.Nodes, r.NodeSeals)
	}
	slices.SortFunc(out.Nodes, func(a, b sys.NodeSeals) int { return strings.Compare(a.NodeID, b.NodeID) })

	for _, n := range out.Nodes {
		if slices.ContainsFunc(n.Seals, differsFromEnrollment) {
			out.Pending = true
		}
	}
	return out, nil
}

// differsFromEnrollment reports whether a node's configuration of the seal needs a seal change to take effect.
func differsFromEnrollment(s sys.NodeSeal) bool {
	enabled := s.Configured && !s.Disabled
	return s.KeyChanged || s.Enrolled != enabled
}
