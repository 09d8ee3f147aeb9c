package unseal

import (
	"context"
	"crypto/rand"
	"io"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/storage/seal"
)

// sealManager owns the configured seals: it replaces and closes them, renews their tokens and checks their health.
type sealManager struct {
	node     Node
	joiner   Joiner
	removed  func() bool
	instance seal.Instance
	nodeKeys *nodeKeys
	logger   hclog.Logger

	seals        atomic.Pointer[Seals]
	reconfigured chan struct{}  // wakes renewTokens
	recheck      chan time.Time // see Recheck

	mu      sync.Mutex
	closed  bool
	results map[sealID]checkResult
	logged  map[sealID]string // the last problem in the log
}

// sealID identifies a configured seal across reloads.
type sealID struct {
	name, kind, key string
	disabled        bool // during a migration, two seals can have one name
}

func idOf(n seal.Named) sealID { return sealID{n.Name, n.Type, n.Key, n.Disabled} }

func newSealManager(c Config) *sealManager {
	s := &sealManager{
		node:         c.Node,
		joiner:       c.Joiner,
		removed:      c.Removed,
		nodeKeys:     newNodeKeys(c.Files, c.Logger),
		logger:       c.Logger,
		reconfigured: make(chan struct{}, 1),
		recheck:      make(chan time.Time),
		results:      map[sealID]checkResult{},
		logged:       map[sealID]string{},
	}
	s.instance.ID = rand.Text()
	s.seals.Store(s.adoptSeals(c.Options))
	return s
}

func (s *sealManager) Seals() *Seals { return s.seals.Load() }

// Configured returns the configured seals in order of priority, disabled ones included. A shamir seal has no Auto.
func (s *sealManager) Configured() []seal.Named { return slices.Clone(s.Seals().Configured) }

// MultiSeal reports whether enable_multiseal is set.
func (s *sealManager) MultiSeal() bool { return s.Seals().Multi }

// Reconfigure replaces the configured seals, and closes those that o does not have. It changes nothing in storage. o.Peers is ignored.
func (s *sealManager) Reconfigure(o Options) {
	next := s.adoptSeals(o)

	s.mu.Lock()
	closed := s.closed
	previous := s.seals.Swap(next)
	for id := range s.results {
		if !slices.ContainsFunc(next.Configured, func(n seal.Named) bool { return idOf(n) == id }) {
			delete(s.results, id)
		}
	}
	clear(s.logged) // whoever reloads wants to know whether the problem is still there
	s.mu.Unlock()

	select {
	case s.reconfigured <- struct{}{}:
	default:
	}

	if closed { // Close has closed the previous seals, and nothing else would close the new ones
		s.closeSeals(next.Configured, previous.Configured)
	} else {
		s.closeSeals(previous.Configured, next.Configured)
	}
}

// Close closes the seals that have a process or a connection. Call it after Run has returned.
func (s *sealManager) Close() {
	s.mu.Lock()
	closed := s.closed
	seals := s.Seals()
	s.closed = true
	s.mu.Unlock()

	if !closed {
		s.closeSeals(seals.Configured, nil)
	}
}

func (s *sealManager) closeSeals(seals, except []seal.Named) {
	for _, n := range seals {
		closer, ok := n.Auto.(io.Closer)
		if !ok {
			continue
		}

		canCompare := reflect.ValueOf(n.Auto).Comparable() // otherwise == panics
		if canCompare && slices.ContainsFunc(except, func(kept seal.Named) bool { return kept.Auto == n.Auto }) {
			continue
		}

		if err := closer.Close(); err != nil {
			s.logger.Warn("cannot close a seal", "seal", n.Name, "error", err)
		}
	}
}

// renewTokens renews the tokens of whichever seals are configured, until ctx is canceled.
func (s *sealManager) renewTokens(ctx context.Context) {
	for ctx.Err() == nil {
		current, cancel := context.WithCancel(ctx)
		var renewals sync.WaitGroup
		for _, n := range s.Seals().Configured {
			if r, ok := n.Auto.(seal.Renewer); ok {
				renewals.Go(func() {
					r.Renew(current, func(err error) { s.logger.Warn("cannot renew a seal's token", "seal", n.Name, "error", err) })
				})
			}
		}

		select {
		case <-ctx.Done():
		case <-s.reconfigured:
		}
		cancel()
		renewals.Wait()
	}
}

// logProblem logs a seal's failure, unless it repeats the last one. A nil err logs the recovery.
func (s *sealManager) logProblem(n seal.Named, err error) {
	var text string
	if err != nil {
		text = err.Error()
	}

	s.mu.Lock()
	last := s.logged[idOf(n)]
	s.logged[idOf(n)] = text
	s.mu.Unlock()

	switch {
	case text == last:
	case err == nil:
		s.logger.Info("a seal is healthy again", "seal", n.Name, "type", n.Type)
	default:
		s.logger.Error("a seal is unhealthy; trying again", "seal", n.Name, "type", n.Type, "problem", problemOf(err), "error", err)
	}
}
