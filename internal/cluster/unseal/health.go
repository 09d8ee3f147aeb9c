package unseal

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/storage/seal"
)

// Values of SealHealth.Problem, in addition to those of seal.Problem.
const (
	ProblemUnchecked     = "not checked yet"
	ProblemNotConfigured = "not configured"
	ProblemNoNodeKey     = "no key on this node"
)

// SealHealth is the state of one seal on this node.
type SealHealth struct {
	Name, Type string
	Priority   int // 0 unless Configured

	Configured bool // this node has a stanza for it
	Enrolled   bool // the stored configuration has a copy for it
	Disabled   bool
	KeyChanged bool // the stanza and the copy name different keys

	// Healthy means that the seal opened its copy, or, if it has none, that it unwrapped a test key.
	Healthy        bool
	UnhealthySince time.Time // zero if Healthy, not configured or not checked yet
	LastCheck      time.Time // zero before the first check, and for shamir
	Problem        string    // public; "" if Healthy
	Err            error     // may name the seal's server and key; nil if Healthy or not checked yet
}

// checkResult is the last check of one seal. Which error applies depends on whether the seal turns out to own a copy.
type checkResult struct {
	opened       []byte // the copy that it opened
	copyErr      error  // from opening a copy
	probeErr     error  // from wrapping a test key
	at           time.Time
	failingSince time.Time
}

// Health returns the configured seals in order of priority, and then those that are only stored. It calls no seal.
// A disabled seal without a copy is left out: nothing uses it.
func (u *Unsealer) Health() []SealHealth {
	c, _ := u.storedSeal()
	return u.healthOf(u.Seals().Configured, c)
}

func (s *sealManager) healthOf(configured []seal.Named, c seal.Config) []SealHealth {
	s.mu.Lock()
	results := maps.Clone(s.results)
	s.mu.Unlock()

	owned, unowned := assignCopies(configured, c.AllCopies(), results)
	var all []SealHealth
	for _, n := range configured {
		stored, enrolled := owned[idOf(n)]
		if n.Disabled && !enrolled {
			continue
		}

		h := SealHealth{
			Name:       n.Name,
			Type:       n.Type,
			Priority:   n.Priority,
			Configured: true,
			Enrolled:   enrolled,
			Disabled:   n.Disabled,
			KeyChanged: stored.Key != "" && stored.Key != n.Key,
		}

		r, checked := results[idOf(n)]
		openedOtherCopy := enrolled && r.copyErr == nil && !bytes.Equal(r.opened, stored.Sealed)
		if n.PerNode && openedOtherCopy {
			r, checked = checkResult{}, false // the check is older than this copy, whose node key may not be stored yet
		}
		h.LastCheck = r.at
		h.Err = r.probeErr
		if enrolled {
			h.Err = cmp.Or(r.copyErr, r.probeErr)
		}

		switch {
		case n.Type != seal.Shamir && !checked:
			h.Problem = ProblemUnchecked
		case h.Err != nil:
			h.Problem = problemOf(h.Err)
			h.UnhealthySince = r.failingSince
		default:
			h.Healthy = true
		}
		all = append(all, h)
	}

	for _, stored := range unowned {
		h := SealHealth{Name: cmp.Or(stored.Name, stored.Type), Type: stored.Type, Enrolled: true, Healthy: stored.Type == seal.Shamir}
		if !h.Healthy {
			h.Problem = ProblemNotConfigured
			h.Err = fmt.Errorf("this node has no stanza for the %s seal %q: "+
				"add the stanza, or remove the seal from the cluster with \"vault operator seals apply\"", h.Type, h.Name)
		}
		all = append(all, h)
	}
	return all
}

func problemOf(err error) string {
	if errors.Is(err, errNoNodeKey) {
		return ProblemNoNodeKey
	}
	return seal.Problem(err)
}

// assignCopies gives each configured seal at most one copy of its type.
// A copy with an unknown name, or with none, goes to the seal that most likely made it.
func assignCopies(
	configured []seal.Named, copies []seal.Copy, results map[sealID]checkResult,
) (owned map[sealID]seal.Copy, unowned []seal.Copy) {
	// The strongest evidence comes first.
	rules := []func(seal.Named, seal.Copy) bool{
		func(n seal.Named, c seal.Copy) bool { return c.Name == n.Name },
		func(n seal.Named, c seal.Copy) bool { return bytes.Equal(c.Sealed, results[idOf(n)].opened) },
		func(n seal.Named, c seal.Copy) bool { return c.Key != "" && c.Key == n.Key },
		func(n seal.Named, _ seal.Copy) bool { return results[idOf(n)].copyErr == nil },
		func(seal.Named, seal.Copy) bool { return true },
	}

	owned = map[sealID]seal.Copy{}
	unowned = slices.Clone(copies)
	for _, matches := range rules {
		for _, n := range configured {
			i := slices.IndexFunc(unowned, func(c seal.Copy) bool { return c.Type == n.Type && matches(n, c) })
			if _, has := owned[idOf(n)]; !has && i >= 0 {
				owned[idOf(n)] = unowned[i]
				unowned = slices.Delete(unowned, i, i+1)
			}
		}
	}
	return owned, unowned
}
