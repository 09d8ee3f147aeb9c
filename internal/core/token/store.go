package token

import (
	"context"
	"crypto/cipher"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/storage"
)

// Store keeps the tokens of one namespace. It alone knows a token by what its caller
// shows. Safe for concurrent use.
type Store struct {
	*Records
	RoleRecords
	Sweeper
	path   string  // of the namespace; "" is the root
	hasher *hasher // of tokens
	box    cipher.AEAD
}

// How many records are kept decoded: up to twice as many, of about 800 bytes each.
const (
	cachedTokens = 10_000
	cachedRoles  = 1_000
)

// HashKey is where the key of the tokens of namespace ns is stored; see In.
func HashKey(ns string) string { return prefixOf(ns) + "key" }

// Initialize prepares namespace ns for tokens.
func Initialize(tx *storage.Tx, ns string) {
	key := make([]byte, sha256.Size)
	rand.Read(key)
	tx.Put(HashKey(ns), key)
}

// Open returns the token store of namespace ns.
func Open(ctx context.Context, store storage.Store, ns string) (*Store, error) {
	e, err := store.Get(ctx, HashKey(ns))
	if err != nil {
		return nil, fmt.Errorf("token: read the hash key: %w", err)
	}
	records := &Records{cache: storage.NewCache[*Token](cachedTokens)}
	first := &Store{Records: records, RoleRecords: RoleRecords{cache: storage.NewCache[*Role](cachedRoles)}}
	return first.In(ns, "", e.Value)
}

// In returns the store of namespace ns at path, which shares the memory of s; key is
// the value of HashKey.
func (s *Store) In(ns, path string, key []byte) (*Store, error) {
	if len(key) != sha256.Size {
		return nil, fmt.Errorf("token: namespace %s has no hash key", ns)
	}
	box, err := newBatchBox(key)
	if err != nil {
		return nil, err
	}
	records := s.At(ns)
	return &Store{
		Records: records, RoleRecords: RoleRecords{records.prefix + "role/", s.RoleRecords.cache}, Sweeper: Sweeper{records},
		path: path, hasher: newHasher(key), box: box,
	}, nil
}

// Namespace is the id of the namespace that raw says it is of, by its suffix; that
// of the root if it has none.
func Namespace(raw string) string {
	body := canonical(raw)
	for _, prefix := range []string{Prefix, BatchPrefix} {
		body = strings.TrimPrefix(body, prefix)
	}
	if i := strings.LastIndexByte(body, '.'); i >= 0 {
		return body[i+1:]
	}
	return lease.Root
}

// canonical returns the one spelling of a token that is hashed. It has the prefix of Vault 1.10 and later, where older
// versions and OpenBao use "s." and "b.", and it is never Vault's long form.
func canonical(raw string) string {
	if body, ok := strings.CutPrefix(raw, "s."); ok {
		return Prefix + body
	}
	if body, ok := strings.CutPrefix(raw, "b."); ok {
		return BatchPrefix + body
	}
	return shortForm(raw)
}

// hash is what a token is looked up by: HMAC-SHA256, so that not even a guessable token
// of a development server can be found from a disk.
func (s *Store) hash(raw string) string { return s.hasher.of(canonical(raw)) }

// Lookup returns the token that raw is, or ErrInvalid.
func (s *Store) Lookup(ctx context.Context, tx *storage.Tx, raw string, mounts Mounts) (*Token, error) {
	if raw == "" || len(raw) > maxRaw {
		return nil, ErrInvalid
	}
	var t *Token
	var err error
	if body, ok := strings.CutPrefix(canonical(raw), BatchPrefix); !ok {
		t, err = s.byHash(ctx, tx, s.hash(raw))
	} else if t, err = s.openBatch(raw, body); err == ErrInvalid {
		t, err = s.openOld(ctx, tx, raw, body)
	}
	if err != nil {
		return nil, err
	}
	if t == nil || t.over(time.Now()) {
		return nil, ErrInvalid
	}
	return s.whole(ctx, tx, t, mounts)
}

const alphabet = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

// random makes n characters of base 62 (5.95 bits each).
func random(n int) string {
	out := make([]byte, 0, n)
	var buf [64]byte
	for len(out) < n {
		rand.Read(buf[:])
		for _, b := range buf {
			if int(b) < 256/62*62 && len(out) < n { // rejection keeps it uniform
				out = append(out, alphabet[int(b)%62])
			}
		}
	}
	return string(out)
}
