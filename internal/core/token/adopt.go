package token

import (
	"strings"

	"github.com/strongroom/strongroom/internal/storage"
)

// IDOf is the ID under which the token raw stands.
func (s *Store) IDOf(raw string) string { return s.hash(raw) }

// Adopt stores t, which another server made, as the record of the token raw. parent
// is the token that made it, and "" for an orphan; over is the store of that.
func (s *Store) Adopt(tx *storage.Tx, raw string, t *Token, parent string, over *Store) error {
	t.ID = s.hash(raw)
	if !strings.Contains(raw, ".") { // a custom token: its index entry makes the import fail if this cluster has one with that value
		t.Hash = t.ID
	}
	if parent != "" {
		t.Parent = over.from(s.ns, over.hash(parent))
	}
	return s.put(tx, t)
}

// AdoptAnswer stores what the adopted wrapping token t stands for; see Wrap.
func (s *Store) AdoptAnswer(tx *storage.Tx, t *Token, payload []byte) {
	tx.Put(s.wrapKey(t.ID), payload)
}
