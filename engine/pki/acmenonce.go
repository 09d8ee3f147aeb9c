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
	nonceMACSize  = 16      // bytes of the MAC in a nonce
	maxUsedNonces = 1 << 16 // used nonces that are remembered one by one
	nonceSize     = 8 + nonceMACSize
)

// nonceSource makes sure that no signed request counts twice (RFC 8555, 6.5). A nonce is a number with a MAC, so that
// handing one out costs no memory. The active node makes and takes them all; a new one refuses those of the last,
// and clients try again with what the refusal brings. Safe for concurrent use.
type nonceSource struct {
	key []byte

	mu     sync.Mutex
	last   uint64
	oldest uint64 // numbers below it are refused
	used   map[uint64]struct{}
}

func newNonceSource() *nonceSource {
	key := make([]byte, 32)
	rand.Read(key) // never fails: crypto/rand
	return &nonceSource{key: key, used: map[uint64]struct{}{}}
}

func (n *nonceSource) sign(number []byte) []byte {
	mac := hmac.New(sha256.New, n.key)
	mac.Write(number)
	return mac.Sum(nil)[:nonceMACSize]
}

// next is a new nonce.
func (n *nonceSource) next() string {
	n.mu.Lock()
	n.last++
	number := binary.BigEndian.AppendUint64(make([]byte, 0, nonceSize), n.last)
	n.mu.Unlock()
	return base64.RawURLEncoding.EncodeToString(append(number, n.sign(number)...))
}

// redeem says whether a nonce is one of ours that nobody has used, and uses it.
func (n *nonceSource) redeem(nonce string) bool {
	raw, err := base64.RawURLEncoding.DecodeString(nonce)
	if err != nil || len(raw) != nonceSize || !hmac.Equal(raw[8:], n.sign(raw[:8])) {
		return false
	}
	number := binary.BigEndian.Uint64(raw)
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

// evictOlderHalf drops the older half of the numbers, and refuses all up to there from now on.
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
