package schedule

import (
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/storage/bucket"
)

// peerMaxAge spans two rehearsals, so that a name with several addresses does not alternate between them.
const peerMaxAge = 2 * rehearseEvery

// peerSet has the IP addresses at which a plan's bucket has responded. Safe for concurrent use.
type peerSet struct {
	mu       sync.Mutex
	lastSeen map[netip.Addr]time.Time
}

// add also expires old addresses. Nothing else does, so an outage does not change the set.
func (s *peerSet) add(peer netip.Addr) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.lastSeen == nil {
		s.lastSeen = map[netip.Addr]time.Time{}
	}
	maps.DeleteFunc(s.lastSeen, func(_ netip.Addr, seen time.Time) bool { return time.Since(seen) > peerMaxAge })
	s.lastSeen[peer] = time.Now()
}

// Peers returns the IP addresses at which a plan's bucket has recently responded. The zero Addr means a proxy. It sends no request.
func (s *Scheduler) Peers(name string) []netip.Addr {
	w := s.worker(name)
	if w == nil {
		return nil
	}

	w.peers.mu.Lock()
	defer w.peers.mu.Unlock()
	return slices.SortedFunc(maps.Keys(w.peers.lastSeen), netip.Addr.Compare)
}

// Address returns the [bucket.Config.Address] of the plan's endpoint, which may come from the environment. It is "" for a directory.
func (p Plan) Address() string {
	if p.S3 == nil {
		return ""
	}

	c, _ := p.bucketConfig() // the error is about the CA file
	return c.Address()
}

// ConfirmedOffsite reports whether OffsiteEndpoint names the endpoint that the plan uses now.
func (p Plan) ConfirmedOffsite() bool {
	if p.OffsiteEndpoint == "" || p.Address() == "" {
		return false
	}

	confirmed := bucket.Config{Endpoint: p.OffsiteEndpoint, Bucket: p.S3.Bucket, DisableTLS: p.S3.DisableTLS}
	return p.OffsiteEndpoint == p.Address() || confirmed.Address() == p.Address()
}
