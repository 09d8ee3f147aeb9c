// Package join owns how this node comes into a cluster: it looks for one that invites
// it, and joins that with the key that opens its seal. Who is let in, the active node
// decides; see package membership.
package join

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/inplace"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/membership"
	"github.com/strongroom/strongroom/internal/cluster/wait"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// How a node comes into a cluster: it asks the API of a node named in retry_join for a
// challenge. It opens that with the key that the unseal shares combine to, which proves
// that it holds what unseals the cluster. It gets a certificate for the cluster port and
// becomes a non-voter.
//
// When it has caught up and is unsealed, it asks to be a voter. So a node that dies
// while it joins never costs the cluster its quorum.

// Target is a node that may know the cluster to join.
type Target struct {
	LeaderAPIAddr string
	TLS           *tls.Config // nil: the system's roots
	// Resolve, if set, finds the targets that this one stands for; see Discover.
	Resolve func(ctx context.Context) ([]Target, error)
	// Err is set by Resolve for a node that cannot be asked, such as a pod that is not running. Such a node may have data.
	Err error
}

// Options say which cluster a new node joins, and as what.
type Options struct {
	Targets  []Target // retry_join
	NonVoter bool     // join without a vote, for good
}

// Config is what a Joiner works with.
type Config struct {
	Options
	Files       member.Files
	Volume      *inplace.Volume // nil in memory, and for a member with its data in the storage directory itself
	ClusterAddr string          // where other nodes reach this one; "" for a node that stays alone
	APIAddr     string          // where clients do
	Logger      hclog.Logger
}

// Node is what a Joiner needs of the node.
type Node interface {
	// Member is its part in the cluster; nil as long as it belongs to none.
	Member() *member.Member
	// Enter makes it a running member.
	Enter(*cluster.Identity) (*member.Member, error)
	// Go runs a task that ends with the node.
	Go(task func(context.Context))
}

// Joiner looks for the cluster that a new node is to join. Safe for concurrent use.
type Joiner struct {
	node   Node
	lock   member.Lock
	config Config

	emptyID   string // see EmptyHeader
	surveying sync.Mutex
	surveyed  atomic.Pointer[Survey]

	pending atomic.Pointer[invitation]
	order   atomic.Pointer[Order]  // what sys/storage/raft/join has asked for
	looked  atomic.Int64           // when no target invited this node, Unix nanoseconds
	failed  atomic.Pointer[string] // the last failure to resolve a target that was logged
	refused atomic.Pointer[string] // the last reason to refuse an invitation that was logged
	waiting atomic.Pointer[string] // a target that had Vault's data at the last Look
}

// New makes the Joiner of node.
func New(node Node, lock member.Lock, c Config) *Joiner {
	return &Joiner{node: node, lock: lock, config: c, emptyID: rand.Text()}
}

// Invitation is the seal of the cluster that has invited this node; false if none has.
func (j *Joiner) Invitation() (seal.Config, bool) {
	if inv := j.pending.Load(); inv != nil {
		return inv.Seal, true
	}
	return seal.Config{}, false
}

// Opens says whether key is the unseal key of the cluster that has invited this node.
func (j *Joiner) Opens(key seal.Key) bool {
	inv := j.pending.Load()
	if inv == nil {
		return false
	}
	joinKey := key.JoinKey()
	defer joinKey.Zero()
	return inv.Challenge.Challenge.OpensWith(joinKey)
}

// invitation is a challenge and where it came from.
type invitation struct {
	membership.Challenge
	target Target
}

// Order is what sys/storage/raft/join asks for.
type Order struct {
	Target   Target
	NonVoter bool
	Retry    bool // go on looking for the cluster if it does not answer
}

// Join makes this node look for the cluster of order's target, besides those of
// retry_join, and says whether it was found. The cluster is joined when its seal
// is opened at this node: by enough shares, or by itself.
func (j *Joiner) Join(ctx context.Context, order Order) (found bool, err error) {
	end, err := j.lock.Acquire(ctx)
	if err != nil {
		return false, err
	}
	defer end()
	if j.node.Member() != nil {
		return false, engine.Invalidf("this node already belongs to a cluster: to join another, %s", member.RejoinSteps)
	}
	if j.config.ClusterAddr == "" {
		return false, membership.ErrAlone
	}
	inv, err := j.askAny(ctx, order.Target)
	if err != nil && !order.Retry {
		return false, engine.Errorf(engine.Invalid, "failed to join raft cluster: no node accepted the join request: %v", err)
	}
	again := j.order.Swap(&order) != nil || len(j.config.Targets) > 0
	switch {
	case err == nil:
		j.pending.Store(inv)
		return true, nil
	case !again: // nobody looks yet
		j.node.Go(j.Seek)
	}
	j.config.Logger.Warn("the cluster to join is not responding yet; retrying in the background", "error", err)
	return false, nil
}

// askAny asks the nodes that t stands for, one after the other.
func (j *Joiner) askAny(ctx context.Context, t Target) (*invitation, error) {
	targets := []Target{t}
	if t.Resolve != nil {
		var err error
		if targets, err = t.Resolve(ctx); err != nil {
			return nil, err
		}
	}
	err := errors.New("no nodes were found")
	for _, t := range targets {
		inv, failed := j.ask(ctx, t)
		if failed == nil {
			return inv, nil
		}
		err = fmt.Errorf("%s: %w", t.LeaderAPIAddr, failed)
	}
	return nil, err
}

// targets are the nodes that may know the cluster to join.
func (j *Joiner) targets() []Target {
	if o := j.order.Load(); o != nil {
		return append([]Target{o.Target}, j.config.Targets...)
	}
	return j.config.Targets
}

// resolve replaces each auto_join in named by the nodes that its provider finds.
func (j *Joiner) resolve(ctx context.Context, named []Target) []Target {
	var targets []Target
	for _, t := range named {
		if t.Resolve == nil {
			targets = append(targets, t)
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, autoJoinLimit)
		found, err := t.Resolve(ctx)
		cancel()
		if err == nil {
			targets = append(targets, found...)
			continue
		}
		targets = append(targets, Target{LeaderAPIAddr: "auto_join", Err: err})
		text := err.Error()
		if last := j.failed.Swap(&text); ctx.Err() == nil && (last == nil || *last != text) { // once, not every time
			j.config.Logger.Warn("cannot find nodes to join; trying again", "error", err)
		}
	}
	return targets
}

// wantsNoVote says whether this node joins as a non-voter.
func (j *Joiner) wantsNoVote() bool {
	o := j.order.Load()
	return j.config.NonVoter || o != nil && o.NonVoter
}

// Seek looks for the cluster to join until it is found or made.
func (j *Joiner) Seek(ctx context.Context) {
	tick := time.NewTicker(2 * time.Second)
	defer tick.Stop()
	for j.node.Member() == nil && !j.Look(ctx) {
		j.Survey(ctx) // for NextStep
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
	if inv := j.pending.Load(); inv != nil && j.node.Member() == nil {
		j.config.Logger.Info("found the cluster to join: unseal this node so that it can join", "leader_api_addr", inv.target.LeaderAPIAddr)
	}
}

// Invited says whether a cluster has invited this node; it asks for an
// invitation four times a second at the most, whoever asks.
func (j *Joiner) Invited(ctx context.Context) bool {
	if j.pending.Load() != nil {
		return true
	}
	select {
	case <-time.After(time.Until(time.Unix(0, j.looked.Load()).Add(250 * time.Millisecond))):
		return j.Look(ctx)
	case <-ctx.Done():
		return false
	}
}

// Look asks every node of retry_join once, all together, and says
// whether one invited this node.
func (j *Joiner) Look(ctx context.Context) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	targets := j.resolve(ctx, j.targets())
	answers := make(chan *invitation, len(targets))
	asked := 0
	var waiting atomic.Pointer[string]
	for _, t := range targets {
		if j.isSelf(t) {
			continue
		}
		asked++
		go func() { // ends with the call, at most 5 s
			inv, err := j.ask(ctx, t)
			if err != nil {
				j.config.Logger.Debug("cannot get a join challenge from the cluster", "leader_api_addr", t.LeaderAPIAddr, "error", err)
			}
			if refusal, ok := errors.AsType[*apiError](err); ok && refusal.status == http.StatusConflict {
				waiting.Store(&t.LeaderAPIAddr)
			}
			answers <- inv
		}()
	}
	for range asked {
		if inv := <-answers; inv != nil {
			j.pending.Store(inv)
			return true
		}
	}
	j.waiting.Store(waiting.Load())
	j.looked.Store(time.Now().UnixNano())
	return false
}

func (j *Joiner) isSelf(t Target) bool {
	return strings.TrimSuffix(t.LeaderAPIAddr, "/") == strings.TrimSuffix(j.config.APIAddr, "/")
}

// ask asks one node for an invitation.
func (j *Joiner) ask(ctx context.Context, t Target) (*invitation, error) {
	if t.Err != nil {
		return nil, t.Err
	}
	inv := &invitation{target: t}
	if err := callAPI(ctx, t, "sys/storage/raft/bootstrap/challenge", map[string]string{"server_id": j.config.Files.NodeID}, &inv.Challenge); err != nil {
		return nil, err
	}
	if err := j.config.Volume.CheckJoin(inv.Origin); err != nil {
		text := err.Error()
		if last := j.refused.Swap(&text); last == nil || *last != text {
			j.config.Logger.Warn(text, "leader_api_addr", t.LeaderAPIAddr)
		}
		return nil, err
	}
	return inv, nil
}

// VaultDataAt returns the address of a node that waited with Vault's data at the last Look, or "".
func (j *Joiner) VaultDataAt() string {
	if address := j.waiting.Load(); address != nil {
		return *address
	}
	return ""
}

// Enter enters the cluster of the invitation with the unseal key.
func (j *Joiner) Enter(ctx context.Context, key seal.Key) (*member.Member, error) {
	if !j.Look(ctx) { // a fresh challenge: the first has long run out
		return nil, engine.Errorf(engine.Unavailable, "the cluster to join does not respond: check that its active node is unsealed and reachable. The address comes from retry_join or \"operator raft join\". Then unseal this node again")
	}
	inv := j.pending.Load()
	joinKey := key.JoinKey()
	defer joinKey.Zero()
	joiner, answer, err := cluster.AnswerChallenge(joinKey, inv.Challenge.Challenge, j.config.Files.NodeID, j.config.ClusterAddr, j.wantsNoVote())
	if err != nil {
		return nil, engine.Invalidf("unseal failed: at least one of these %d keys is wrong, but the server cannot tell which; enter them again", inv.Seal.Threshold)
	}
	if inv.Origin != nil { // Vault may return to this volume, and then needs raft/ for itself
		j.config.Volume.UseSubdirectory()
	}
	if err := j.config.Volume.Prepare(j.config.Files.NodeID); err != nil {
		return nil, err
	}
	var welcome cluster.Welcome
	if err := sendAnswer(ctx, inv.target, answer, &welcome); err != nil {
		return nil, engine.Errorf(engine.Upstream, "the cluster did not admit this node: %v", err)
	}
	identity, err := joiner.Accept(welcome)
	if err != nil {
		return nil, engine.Errorf(engine.Upstream, "cannot authenticate the cluster's response to the join request: %v", err)
	}
	if err := j.config.Files.SaveIdentity(identity); err != nil {
		return nil, err
	}
	return j.node.Enter(identity)
}

// admitLimit is for how long a node that has proven itself asks to be admitted. The
// cluster may not be able to at the moment: during a failover, or until its CA is
// replaced after a restore. People have typed shares for it.
const admitLimit = 15 * time.Second

func sendAnswer(ctx context.Context, to Target, answer *cluster.Answer, welcome *cluster.Welcome) error {
	for end := time.Now().Add(admitLimit); ; {
		err := callAPI(ctx, to, "sys/storage/raft/bootstrap/answer", answer, welcome)
		refused := new(apiError)
		if !errors.As(err, &refused) || refused.status != http.StatusServiceUnavailable || time.Now().After(end) || !wait.Pause(ctx, 250*time.Millisecond, nil) {
			return err
		}
	}
}

// AskForVote asks the leader to make this node a voter, until it is one. Only the leader knows: while this node catches up, its own configuration
// is one of the past.
func (j *Joiner) AskForVote(ctx context.Context, m *member.Member) {
	err := wait.Until(ctx, 10*time.Minute, func() (bool, error) {
		l, ok := m.Leader()
		if !ok || m.Barrier.Sealed() {
			return false, nil
		}
		if l.Self {
			return true, nil
		}
		if m.NonVoter(ctx, j.config.Files.NodeID) {
			return true, nil
		}
		// With a vote but without its own entry in the configuration, it would keep the others from electing anybody while it is behind.
		if !m.CaughtUp() {
			return false, nil
		}
		return m.Ask(ctx, time.Second, http.MethodPost, l.ClusterAddr, membership.VotePath, nil, nil) == nil, nil
	})
	if err != nil && ctx.Err() == nil {
		j.config.Logger.Error("this node has not been promoted to voter; restart it to try again", "error", err)
	}
}
