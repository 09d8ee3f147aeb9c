package ceremony

import (
	"crypto/subtle"
	"slices"
)

const (
	attemptBytes      = 1 << 10 // an estimate, without the PGP key
	maxAnonymousBytes = 4 << 20
)

// anonymousAttempts holds the root generations that were started without a token, in bounded memory.
// It evicts instead of refusing, because strangers could otherwise keep it full.
type anonymousAttempts struct {
	attempts   []*rootAttempt // oldest first
	bytes      int
	overflowed bool // an attempt was evicted
}

func (a *rootAttempt) size() int { return attemptBytes + len(a.pgpKey) }

func (s *anonymousAttempts) add(a *rootAttempt) {
	for s.bytes+a.size() > maxAnonymousBytes {
		s.evict()
	}

	s.attempts = append(s.attempts, a)
	s.bytes += a.size()
}

// evict drops the oldest attempt of the source that uses the most memory.
func (s *anonymousAttempts) evict() {
	used := map[string]int{}
	most := 0
	for _, a := range s.attempts {
		used[a.source] += a.size()
		most = max(most, used[a.source])
	}

	i := slices.IndexFunc(s.attempts, func(a *rootAttempt) bool { return used[a.source] == most })
	s.attempts[i].zero()
	s.bytes -= s.attempts[i].size()
	s.attempts = slices.Delete(s.attempts, i, i+1)
	s.overflowed = true
}

// find returns the attempt with this nonce, or nil.
func (s *anonymousAttempts) find(nonce string) *rootAttempt {
	wanted := []byte(nonce)
	for _, a := range s.attempts {
		if subtle.ConstantTimeCompare([]byte(a.nonce), wanted) == 1 {
			return a
		}
	}
	return nil
}

// newest returns the attempt that was started last, or nil.
func (s *anonymousAttempts) newest() *rootAttempt {
	if len(s.attempts) == 0 {
		return nil
	}
	return s.attempts[len(s.attempts)-1]
}

func (s *anonymousAttempts) clear() {
	for _, a := range s.attempts {
		a.zero()
	}
	*s = anonymousAttempts{}
}
