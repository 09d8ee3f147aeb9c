package sealconfig

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/storage/seal"
)

// maxSeals bounds the size of core/seal, and the time that a node needs to try every seal.
const maxSeals = 8

// Check rejects stanzas that are ambiguous or would lock the operator out.
func (seals Stanzas) Check() error {
	taken := map[string]Stanza{}
	for _, s := range seals {
		if s.Disabled && s.Type == seal.Shamir && !s.Multi {
			return fmt.Errorf("%s: seal \"shamir\" cannot be disabled: "+
				"remove the block; a migration from shamir needs only the new seal's block", s.at)
		}

		slot, problem := s.uniqueKey()
		if first, ok := taken[slot]; ok {
			return fmt.Errorf("%s: %s conflicts with the seal at %s: %s", s.at, s, first.at, problem)
		}

		taken[slot] = s
		if len(taken) > maxSeals {
			return fmt.Errorf("%s: more than %d seals are configured: remove some", s.at, maxSeals)
		}
	}
	return errors.Join(checkSingleShamir(seals), checkPerNode(seals))
}

// uniqueKey returns a key that must be unique among the stanzas, and the advice for a conflict.
func (s Stanza) uniqueKey() (slot, problem string) {
	switch {
	case s.Type == Peer:
		return "peer:", "keep one" // no seal's name has a colon
	case s.Multi:
		name := strings.ToLower(strings.ReplaceAll(s.Name, "-", "_"))
		return name, fmt.Sprintf("two seals are named %q; give each a unique name", s.Name)
	}

	// Without enable_multiseal, there is one slot for an enabled seal, and one for a disabled seal.
	return fmt.Sprint(s.Disabled),
		"a second seal needs enable_multiseal = true. For a migration, set disabled = \"true\" in the old seal's block"
}

// checkSingleShamir refuses a second Shamir seal: a cluster has one set of key shares.
func checkSingleShamir(seals Stanzas) error {
	isShamir := func(s Stanza) bool { return s.Type == seal.Shamir }
	if i := slices.IndexFunc(seals, isShamir); i >= 0 && slices.ContainsFunc(seals[i+1:], isShamir) {
		return fmt.Errorf("%s: seal \"shamir\" appears twice, but a cluster has one set of key shares: remove one of the two stanzas",
			seals[i].at)
	}
	return nil
}

// checkPerNode requires, with a per-node seal, another seal that can unseal the data on a different machine.
func checkPerNode(seals Stanzas) error {
	i := slices.IndexFunc(seals, func(s Stanza) bool {
		isBeingRemoved := s.Disabled && s.Multi
		return sealKinds[s.Type].perNode && !isBeingRemoved
	})
	if i < 0 {
		return nil
	}

	hasPortableSeal := slices.ContainsFunc(seals, func(s Stanza) bool {
		return !s.Disabled && s.Type != Peer && !sealKinds[s.Type].perNode
	})
	if !seals[i].Multi || !hasPortableSeal {
		return fmt.Errorf("%s: %s needs a second seal, in case the data volume moves to another machine or the hardware fails: "+
			"set enable_multiseal = true, and add seal \"shamir\" {} or another seal", seals[i].at, seals[i])
	}
	return nil
}

// CheckSelfInitialization rejects Shamir as one of several seals in a self-initializing cluster: nobody would receive the key shares.
func (seals Stanzas) CheckSelfInitialization() error {
	enabled := slices.DeleteFunc(slices.Clone(seals), func(s Stanza) bool { return s.Disabled || s.Type == Peer })
	i := slices.IndexFunc(enabled, func(s Stanza) bool { return s.Type == seal.Shamir })
	if i < 0 || len(enabled) < 2 {
		return nil
	}
	return fmt.Errorf("%s: seal \"shamir\" cannot be combined with other seals when there are initialize stanzas. "+
		"A cluster that initializes itself returns no key shares. "+
		"Replace seal \"shamir\" with another seal, or remove the initialize stanzas", enabled[i].at)
}
