package membership

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// Challenge is the response to a node that wants to join.
type Challenge struct {
	Challenge cluster.Challenge `json:"challenge"`
	Seal      seal.Config       `json:"seal_config"`      // see Config.ForInvitation
	Origin    *member.Origin    `json:"origin,omitempty"` // nil unless the cluster was imported in place
	Trial     bool              `json:"trial,omitempty"`
}

// ErrAlone means that the node has no cluster port.
var ErrAlone = engine.Errorf(engine.Invalid, "this server cannot have peers, because it has no cluster port: "+
	"configure storage \"raft\" and cluster_addr")

// ErrTrialMismatch means that only one of a cluster and a joining node is in trial mode.
var ErrTrialMismatch = engine.Invalidf("nodes in trial mode form a cluster only with each other: " +
	"check the trial setting, and the addresses in retry_join")

// Admission admits new nodes while this node is active.
type Admission struct {
	roster  *Roster
	current atomic.Pointer[challenger]
}

// challenger is a Challenger and the version of its join key.
type challenger struct {
	*cluster.Challenger
	version uint64
}

// challenger returns the Challenger for the current join key. A rekey, migration or restore replaces that key,
// which invalidates all open challenges.
func (a *Admission) challenger(ctx context.Context) (*cluster.Challenger, *member.Member, error) {
	m, err := a.roster.node.Active()
	if err != nil {
		return nil, nil, err
	}

	version, err := m.Barrier.Version(ctx, member.JoinKeyPath)
	if err != nil {
		return nil, nil, err
	}
	cached := a.current.Load()
	if cached != nil && cached.version == version {
		return cached.Challenger, m, nil
	}

	e, err := m.Barrier.Get(ctx, member.JoinKeyPath)
	if err != nil {
		return nil, nil, err
	}
	defer clear(e.Value)

	next := &challenger{cluster.NewChallenger(secret.Bytes(e.Value)), e.Version}
	if swapped := a.current.CompareAndSwap(cached, next); !swapped {
		next.Close()
		winner := a.current.Load() // good enough, because every call rechecks the version
		if winner == nil {
			return nil, nil, storage.ErrNotLeader
		}
		return winner.Challenger, m, nil
	}

	if cached != nil {
		cached.Close()
	}
	return next.Challenger, m, nil
}

// InvalidateChallenges invalidates all challenges when this node stops being active.
func (a *Admission) InvalidateChallenges() {
	if c := a.current.Swap(nil); c != nil {
		c.Close()
	}
}

// Challenge creates a challenge for a node that wants to join.
func (a *Admission) Challenge(ctx context.Context) (*Challenge, error) {
	c, m, err := a.challenger(ctx)
	if err != nil {
		return nil, err
	}
	if m.Port == nil {
		return nil, ErrAlone
	}

	cfg, _, err := m.Seal()
	if err != nil {
		return nil, err
	}

	ch, err := c.Issue()
	if err != nil {
		return nil, engine.Errorf(engine.Unavailable, "%v", err)
	}

	out := &Challenge{Challenge: *ch, Seal: cfg.ForInvitation(), Trial: m.Port.Trial()}
	if _, err := storage.GetJSON(ctx, m.Barrier, member.OriginPath, &out.Origin); err != nil {
		return nil, err
	}
	return out, nil
}

// Admit verifies a node's answer to its challenge, adds the node as a non-voter, and returns its certificate.
func (a *Admission) Admit(ctx context.Context, answer cluster.Answer) (*cluster.Welcome, error) {
	c, m, err := a.challenger(ctx)
	if err != nil {
		return nil, err
	}
	if m.Port == nil {
		return nil, ErrAlone
	}

	// Anyone can send an answer, so check it before locking or revealing anything.
	if err := c.Check(answer); err != nil {
		return nil, a.refuseAnswer(err)
	}
	if answer.Trial != m.Port.Trial() {
		return nil, ErrTrialMismatch
	}

	a.roster.mu.Lock()
	defer a.roster.mu.Unlock()

	wasVoter, err := a.checkIDAndAddress(m, answer)
	if err != nil {
		return nil, err
	}

	// The node repeats its answer after this refusal, so Verify must not have used up the challenge.
	if err := checkAdmission(ctx, m, answer.NodeID); err != nil {
		return nil, err
	}

	ca, trust, err := loadIssuingCA(ctx, m)
	if err != nil {
		return nil, err
	}
	welcome, err := c.Verify(answer, ca, trust)
	if err != nil {
		return nil, a.refuseAnswer(err)
	}

	// A voter that rejoins has lost its disk, and the writes that it acknowledged. Its old vote could elect a node
	// that lacks them.
	if wasVoter {
		if err := m.Store.RemoveServer(ctx, answer.NodeID); err != nil {
			return nil, err
		}
	}

	if err := a.recordMember(ctx, m, answer, welcome.Cert, ca); err != nil {
		return nil, err
	}
	if err := m.Store.AddNonvoter(ctx, answer.NodeID, answer.ClusterAddr); err != nil {
		return nil, err
	}

	m.Port.Recheck() // disconnect its revoked certificates
	a.roster.logger.Info("a node is joining", "node_id", answer.NodeID, "cluster_addr", answer.ClusterAddr, "non_voter", answer.NonVoter)
	return welcome, nil
}

func (a *Admission) refuseAnswer(err error) error {
	a.roster.logger.Warn("a joining node failed the join challenge", "error", err)
	return engine.Errorf(engine.Denied, "the join challenge was not answered correctly")
}

// checkIDAndAddress refuses a joining node that has another member's ID or address. It reports whether the node is already a voter.
func (a *Admission) checkIDAndAddress(m *member.Member, answer cluster.Answer) (isVoter bool, err error) {
	for _, s := range m.Store.Servers() {
		sameID := s.ID == answer.NodeID
		sameAddress := s.Address == answer.ClusterAddr
		if !sameID && !sameAddress {
			continue
		}

		rejoins := sameID && sameAddress && s.ID != a.roster.id
		if !rejoins {
			return false, engine.Invalidf("node ID %q or cluster address %s belongs to another member of the cluster: "+
				"give the joining node a unique ID and address, "+
				"or remove the old member first (operator raft remove-peer)", answer.NodeID, answer.ClusterAddr)
		}
		if s.Voter {
			isVoter = true
		}
	}
	return isVoter, nil
}

// recordMember stores the joining node's certificate, and revokes those it had before it lost its disk.
func (a *Admission) recordMember(ctx context.Context, m *member.Member, answer cluster.Answer, cert []byte, ca *cluster.CA) error {
	serial, err := cluster.Serial(cert)
	if err != nil {
		return err
	}

	tx := storage.Begin(m.Store)
	oldRecord, _, err := member.ReadRecord(ctx, tx, answer.NodeID)
	if err != nil {
		return err
	}

	newRecord := member.Record{
		Certs:    []member.Certificate{{Serial: serial, Issuer: ca.ID()}},
		NonVoter: answer.NonVoter,
		Joined:   time.Now().UTC(),
	}
	revokeErr := oldRecord.Revoke(tx, answer.NodeID)
	putErr := storage.PutJSON(tx, member.RecordPrefix+answer.NodeID, newRecord)
	if err := errors.Join(revokeErr, putErr); err != nil {
		return err
	}

	if err := tx.Commit(ctx); err != nil {
		return fmt.Errorf("node: record the new member: %w", err)
	}
	return nil
}
