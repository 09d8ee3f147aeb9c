package seal

import (
	"crypto/subtle"
	"slices"
	"sync"

	"github.com/strongroom/strongroom/internal/storage/secret"
)

// maxPool bounds the shares in a Pool. maxWork bounds the multiplications for one new share, to about 15 ms.
const (
	maxPool = 64
	maxWork = 1 << 20
)

// Pool keeps recently submitted shares and searches for a valid combination, so that wrong shares cannot block an unseal.
// Submitting a share needs no token, so eviction starts with the source that has the most.
// Safe for concurrent use. The zero Pool is empty.
type Pool struct {
	mu     sync.Mutex
	shares []submission // oldest first
}

type submission struct {
	share  []byte
	source string
}

// Find adds a copy of share from source, and returns a key that isValid accepts and share helps to form, or nil.
// It leaves that key's shares in the pool, for Reset to drop.
func (p *Pool) Find(share []byte, source string, threshold int, isValid func(Key) bool) Key {
	if threshold < 2 || len(share) != secret.KeySize+1 { // a share ends with its x-coordinate
		return nil
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	// A share that is submitted again becomes the newest.
	isDuplicate := func(s submission) bool { return subtle.ConstantTimeCompare(s.share, share) == 1 }
	if i := slices.IndexFunc(p.shares, isDuplicate); i >= 0 {
		clear(p.shares[i].share)
		p.shares = slices.Delete(p.shares, i, i+1)
	}
	p.shares = append(p.shares, submission{slices.Clone(share), source})
	for len(p.shares) > poolSize(threshold) {
		p.evictOldest()
	}

	newest := len(p.shares) - 1
	set := make([][]byte, 1, threshold)
	set[0] = p.shares[newest].share
	return p.complete(set, newest-1, threshold, isValid)
}

// complete extends set with shares from p.shares[:last+1], newest first, until threshold of them form a key that isValid accepts.
func (p *Pool) complete(set [][]byte, last, threshold int, isValid func(Key) bool) Key {
	if len(set) == threshold {
		key, err := Combine(set)
		if err == nil && isValid(Key(key)) {
			return Key(key)
		}
		clear(key)
		return nil
	}

	needed := threshold - len(set)
	for i := last; i >= needed-1; i-- { // below that, too few shares remain
		next := p.shares[i].share
		if slices.ContainsFunc(set, func(s []byte) bool { return s[secret.KeySize] == next[secret.KeySize] }) {
			continue // same x-coordinate, so one of them is wrong
		}
		if key := p.complete(append(set, next), i-1, threshold, isValid); key != nil {
			return key
		}
	}
	return nil
}

// evictOldest evicts the oldest share of the source that has the most. It never evicts the newest share, whose source is spared in a tie.
func (p *Pool) evictOldest() {
	// Each share counts twice, so that subtracting one only breaks a tie.
	newest := p.shares[len(p.shares)-1].source
	count := map[string]int{}
	for _, s := range p.shares {
		count[s.source] += 2
	}
	count[newest]--

	largest := newest
	for _, s := range p.shares {
		if count[s.source] > count[largest] {
			largest = s.source
		}
	}

	i := slices.IndexFunc(p.shares, func(s submission) bool { return s.source == largest })
	clear(p.shares[i].share)
	p.shares = slices.Delete(p.shares, i, i+1)
}

// Forget drops the shares of source.
func (p *Pool) Forget(source string) {
	p.discardShares(func(s submission) bool { return s.source == source })
}

// Reset drops all shares.
func (p *Pool) Reset() { p.discardShares(func(submission) bool { return true }) }

func (p *Pool) discardShares(matches func(submission) bool) {
	p.mu.Lock()
	defer p.mu.Unlock()

	for _, s := range p.shares {
		if matches(s) {
			clear(s.share)
		}
	}
	p.shares = slices.DeleteFunc(p.shares, matches)
}

// poolSize returns the most shares for which trying every set with the newest one costs at most maxWork.
// That is 64 for a threshold of 3, and 17 for a threshold of 5.
func poolSize(threshold int) int {
	workPerSet := threshold * (15*threshold + secret.KeySize) // estimates the multiplications of one Combine
	maxSets := maxWork / workPerSet

	size := threshold
	sets := 1 // size-1 choose threshold-1
	for size < maxPool {
		sets = sets * size / (size - threshold + 1)
		if sets > maxSets {
			break
		}
		size++
	}
	return size
}
