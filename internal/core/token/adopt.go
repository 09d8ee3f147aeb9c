package token

import (
	"strings"

	"github.com/strongroom/strongroom/internal/storage"
)

// IDOf returns the keyed hash of the token raw, which is its ID unless the token is custom.
func (s *Store) IDOf(raw string) string { return s.hash(raw) }

// Adopt stores the imported record t for the token raw. parent is the parent token, or "" for an orphan.
func (s *Store) Adopt(tx *storage.Tx, raw string, t *Token, parent string, parentStore *Store) error {
	t.ID = s.hash(raw)
	if !strings.Contains(raw, ".") { // a custom token: its index entry makes the import fail if this cluster has one with that value
		t.Hash = t.ID
	}
	if parent != "" {
		t.Parent = parentStore.idForNamespace(s.ns, parentStore.hash(parent))
	}
	return s.put(tx, t)
}

// AdoptResponse stores the response that the imported token t wraps; see Wrap.
func (s *Store) AdoptResponse(tx *storage.Tx, t *Token, payload []byte) {
	tx.Put(s.wrapKey(t.ID), payload)
}
