package pki

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"slices"
	"sync"
)

const (
	nonceMACSize  = 16      // size of a nonce's MAC in bytes
	maxUsedNonces = 1 << 16 // maximum size of the set of used nonces
	nonceSize     = 8 + nonceMACSize
)

// nonceSource prevents replays (RFC 8555, 6.5). A nonce is a counter with a MAC, so issuing one costs no memory.
// Only the active node issues and redeems nonces. After a failover it rejects older ones, and clients retry with
// the nonce from the error response. Safe for concurrent use.
type nonceSource struct {
	key []byte

	mu     sync.Mutex
	last   uint64
	oldest uint64 // nonces with a lower number are rejected
	used   map[uint64]struct{}
}

func newNonceSource() *nonceSource {
	key := make([]byte, 32)
	rand.Read(key) // crypto/rand never fails
	return &nonceSource{key: key, used: map[uint64]struct{}{}}
}

func (n *nonceSource) sign(number []byte) []byte {
	mac := hmac.New(sha256.New, n.key)
	mac.Write(number)
	return mac.Sum(nil)[:nonceMACSize]
}

func (n *nonceSource) next() string {
	n.mu.Lock()
	n.last++
	number := binary.BigEndian.AppendUint64(make([]byte, 0, nonceSize), n.last)
	n.mu.Unlock()

	return base64.RawURLEncoding.EncodeToString(append(number, n.sign(number)...))
}

// redeem marks a nonce as used. It returns false if n did not issue the nonce, or if the nonce can no longer be used.
func (n *nonceSource) redeem(nonce string) bool {
	raw, err := base64.RawURLEncoding.DecodeString(nonce)
	if err != nil || len(raw) != nonceSize {
		return false
	}
	counter, mac := raw[:8], raw[8:]
	if !hmac.Equal(mac, n.sign(counter)) {
		return false
	}
	number := binary.BigEndian.Uint64(counter)

	n.mu.Lock()
	defer n.mu.Unlock()
	if _, used := n.used[number]; used || number < n.oldest {
		return false
	}

	n.used[number] = struct{}{}
	if len(n.used) > maxUsedNonces {
		n.evictOlderHalf()
	}
	return true
}

// evictOlderHalf forgets the older half of the used nonces. redeem then rejects all nonces that old, even unused ones.
func (n *nonceSource) evictOlderHalf() {
	all := make([]uint64, 0, len(n.used))
	for number := range n.used {
		all = append(all, number)
	}
	slices.Sort(all)

	n.oldest = all[len(all)/2]
	for _, number := range all[:len(all)/2] {
		delete(n.used, number)
	}
}
