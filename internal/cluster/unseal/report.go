package unseal

import (
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/storage/seal"
)

// Values of SealState.Pending.
const (
	PendingAdd       = "add"
	PendingRemove    = "remove"
	PendingChangeKey = "change-key"
)

// SealState is a seal's health, and its effect on this node.
type SealState struct {
	SealHealth
	Pending string // the change that waits for consent, or ""
	Needed  bool   // the node depends on it, so its failure makes the Report unhealthy
}

// Failed reports whether a needed seal has been checked, and does not work.
func (s SealState) Failed() bool { return s.Needed && !s.Healthy && s.Problem != ProblemUnchecked }

// Report summarizes the seals of one node.
type Report struct {
	Seals          []SealState
	Multi          bool // changing seals needs the consent of key holders
	Healthy        bool
	UnhealthySince time.Time // the earliest of the needed seals; zero if unknown
	SharesUnseal   bool      // without any other seal; before initialization, whether they will
	Pending        int
}

// Report returns the state of the configured and the stored seals. It calls no seal.
func (u *Unsealer) Report() Report {
	c, m := u.storedSeal()
	seals := u.Seals()
	all := u.healthOf(seals.Configured, c)
	hasCluster := c.Type != ""
	noSealOpens := !slices.ContainsFunc(all, func(h SealHealth) bool { return h.Enrolled && h.Healthy })

	r := Report{Multi: seals.changesByConsent(c), Healthy: true, SharesUnseal: c.SharesUnseal()}
	for _, h := range all {
		enabled := h.Configured && !h.Disabled
		isLastResort := h.Enrolled && noSealOpens
		state := SealState{SealHealth: h, Needed: enabled || isLastResort}
		if hasCluster && r.Multi && m != nil { // an invitation leaves out the per-node seals
			state.Pending = pendingChange(h)
		}

		if state.Pending != "" {
			r.Pending++
		}
		if !hasCluster && enabled && h.Type == seal.Shamir {
			r.SharesUnseal = true
		}
		if state.Needed && !h.Healthy {
			r.Healthy = false
			isEarliest := r.UnhealthySince.IsZero() || h.UnhealthySince.Before(r.UnhealthySince)
			if !h.UnhealthySince.IsZero() && isEarliest {
				r.UnhealthySince = h.UnhealthySince
			}
		}

		r.Seals = append(r.Seals, state)
	}
	return r
}

func pendingChange(h SealHealth) string {
	switch enabled := h.Configured && !h.Disabled; {
	case enabled && !h.Enrolled:
		return PendingAdd
	case !enabled && h.Enrolled:
		return PendingRemove
	case h.KeyChanged:
		return PendingChangeKey
	}
	return ""
}
