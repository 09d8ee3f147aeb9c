package unseal

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cluster/active"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/storage/barrier"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// Pauses between the checks of one seal. After a failure the pause doubles, from the first to the longest.
const (
	healthyPause   = 10 * time.Minute
	firstRecheck   = time.Second
	longestRecheck = 30 * time.Second
)

// storeKeysTimeout is how long a device can delay the response to the last key share.
const storeKeysTimeout = 10 * time.Second

// checkInput is what a check or an attempt to unseal depends on.
type checkInput struct {
	seals   *Seals
	stored  seal.Config // zero if the node knows no cluster
	member  *member.Member
	session *active.Session
	sealed  bool

	approved bool // key holders have just unsealed this node, which approves its PCR values
}

func (a *checkInput) equal(b *checkInput) bool {
	return b != nil &&
		a.seals == b.seals &&
		a.member == b.member &&
		a.session == b.session &&
		a.sealed == b.sealed &&
		reflect.DeepEqual(a.stored, b.stored)
}

// requiresRecheck reports whether the change from before to a requires a new check of n. Sealing the node does not.
func (a *checkInput) requiresRecheck(before *checkInput, n seal.Named) bool {
	if before == nil || !reflect.DeepEqual(a.stored.AllCopies(), before.stored.AllCopies()) {
		return true
	}

	becameActive := a.session != nil && a.session != before.session // it may have to rewrap
	mayNeedNodeKey := n.PerNode && !a.sealed && before.sealed
	return becameActive || mayNeedNodeKey
}

// storedSeal returns the cluster's seal as this node knows it, from its own data or from an invitation.
func (s *sealManager) storedSeal() (seal.Config, *member.Member) {
	m := s.node.Member()
	if m == nil {
		c, _ := s.joiner.Invitation()
		return c, nil
	}

	c, _, _ := m.Seal() // zero until it has arrived; a failed storage stops the node
	return c, m
}

func (s *sealManager) currentInput() *checkInput {
	in := &checkInput{seals: s.Seals(), session: s.node.Session()}
	in.stored, in.member = s.storedSeal()
	in.sealed = in.member == nil || in.member.Barrier.Sealed()
	return in
}

// keyCheck returns a local test for the unseal key. m is nil on a node that is only invited.
func (s *sealManager) keyCheck(ctx context.Context, m *member.Member, c seal.Config) keyCheck {
	if m == nil {
		return s.joiner.IsUnsealKey
	}
	return opensRootKey(ctx, c)
}

// checkSchedule says when a seal is checked next. While running is set, the check owns the other fields.
type checkSchedule struct {
	running atomic.Bool
	input   *checkInput
	next    time.Time
	pause   time.Duration
}

// monitor checks each seal when it is due, until ctx is canceled. A slow seal delays no other.
func (s *sealManager) monitor(ctx context.Context) {
	var checks sync.WaitGroup
	defer checks.Wait()

	var seals *Seals
	var schedules []checkSchedule
	var prunedInput *checkInput
	var staleBefore time.Time // see Recheck
	for {
		in := s.currentInput()
		if in.seals != seals {
			seals = in.seals
			schedules = make([]checkSchedule, len(in.seals.Configured))
		}

		awaitsStoredSeal := in.member != nil && in.stored.Type == ""
		for i, n := range seals.Configured {
			schedule := &schedules[i]
			if n.Auto == nil || schedule.running.Load() || awaitsStoredSeal {
				continue
			}

			outdated := in.requiresRecheck(schedule.input, n)
			schedule.input = in
			if outdated {
				schedule.pause = 0
			} else if time.Now().Before(schedule.next) && !s.needsFreshCheck(n, staleBefore) {
				continue
			}

			schedule.running.Store(true)
			checks.Go(func() {
				defer schedule.running.Store(false)
				schedule.pause = timing.NextBackoff(schedule.pause, firstRecheck, longestRecheck)
				schedule.next = time.Now().Add(schedule.pause)
				if healthy := s.repairAndCheck(ctx, n, in); healthy {
					schedule.next = time.Now().Add(healthyPause)
					schedule.pause = 0
				}
			})
		}

		removed := s.removed()
		changedSincePrune := !in.sealed && !in.equal(prunedInput)
		if removed || changedSincePrune {
			if done := s.nodeKeys.prune(ctx, in.member, removed); done {
				prunedInput = in
			}
		}

		select {
		case <-ctx.Done():
			return
		case staleBefore = <-s.recheck:
		case <-timing.NextTick(pollInterval(in.member)):
		}
	}
}

// repairAndCheck repairs this node's key for a seal, and then checks the seal. The active node then rewraps a stale
// copy. It reports whether all of that succeeded.
func (s *sealManager) repairAndCheck(ctx context.Context, n seal.Named, in *checkInput) bool {
	r := s.checkSeal(ctx, n, in)
	if ctx.Err() != nil || s.Seals() != in.seals { // the seal may have been closed during the check
		return false
	}

	s.mu.Lock()
	r.at = time.Now()
	if r.copyErr != nil || r.probeErr != nil {
		r.failingSince = s.results[idOf(n)].failingSince
		if r.failingSince.IsZero() {
			r.failingSince = r.at
		}
	}
	s.results[idOf(n)] = r
	s.mu.Unlock()

	all := s.healthOf(in.seals.Configured, in.stored)
	i := slices.IndexFunc(all, func(h SealHealth) bool { return h.Configured && h.Name == n.Name && h.Disabled == n.Disabled })
	if i < 0 { // a disabled seal without a copy
		return true
	}
	s.logProblem(n, all[i].Err)

	// A changed token or TLS file must not stop the rewrap, or retiring the old key version would lock the cluster.
	worksNow := all[i].Healthy || errors.Is(all[i].Err, errFileChanged)
	if !worksNow || r.opened == nil || in.session == nil {
		return all[i].Healthy
	}

	err := s.rewrap(ctx, in, n, r.opened)
	if err != nil && ctx.Err() == nil {
		s.logger.Warn("cannot rewrap the unseal key with the seal's newest key; trying again", "seal", n.Name, "error", err)
	}
	return err == nil && all[i].Healthy
}

// checkSeal opens the seal's copy. If no copy has its name, it tries the unclaimed copies of its type, and then a test key.
func (s *sealManager) checkSeal(ctx context.Context, n seal.Named, in *checkInput) (r checkResult) {
	copies := copiesFor(n, in.stored.AllCopies())
	hasNamedCopy := len(copies) > 0 && copies[0].Name == n.Name
	if hasNamedCopy {
		copies = copies[:1]
	} else {
		copies = slices.DeleteFunc(copies, in.seals.hasStanzaFor)
	}

	var repairErr error
	if n.PerNode && !in.sealed {
		repairErr = s.nodeKeys.ensureKey(ctx, in.member, n, in.approved)
	}

	if len(copies) > 0 {
		isKey := s.keyCheck(ctx, in.member, in.stored)
		key, opened, err := s.unwrapAny(ctx, n, copies, isKey)
		clear(key)
		if repairErr != nil && !errors.Is(repairErr, barrier.ErrSealed) { // even if the old entry opens: it may lack PCRs that now apply
			err = repairErr
		}

		if err == nil {
			err = s.checkNextStart(ctx, n, opened, isKey)
		} else if !in.sealed {
			err = s.explainCorrected(ctx, n, copies[0], isKey, err)
		}
		r.opened = opened.Sealed
		r.copyErr = explainUnreachable(ctx, n, err)
	}

	skipsTestKey := hasNamedCopy || r.opened != nil || n.Disabled
	switch {
	case skipsTestKey:
	case errors.Is(r.copyErr, seal.ErrNoKey): // the test key would make a transit engine create a new key under the deleted one's name
		r.probeErr = r.copyErr
	default:
		r.probeErr = probeSeal(ctx, n.Auto)
	}
	return r
}

// approveNodeKeys writes this node's key for each enrolled per-node seal now, so that the node survives a power cut.
// Key holders must just have unsealed the node. If a device fails or hangs, the health check tries again, but accepts no new PCR values.
func (s *sealManager) approveNodeKeys(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), storeKeysTimeout)
	defer cancel()

	in := s.currentInput()
	in.approved = true
	for _, n := range in.seals.Configured {
		if n.PerNode && !in.sealed {
			s.repairAndCheck(ctx, n, in)
		}
	}
}
