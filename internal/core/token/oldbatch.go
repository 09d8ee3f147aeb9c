package token

import (
	"context"
	"crypto/hmac"
	"encoding/base64"
	"encoding/binary"
	"maps"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// Vault and OpenBao encrypt batch tokens with their barrier keys. An import keeps those keys only to decrypt such tokens, until the
// tokens are no longer in use. Deleting the keys invalidates the tokens. See docs/format/vault-storage.md for the formats.

// OldKeys decrypt the batch tokens of the server that a namespace was imported from.
type OldKeys struct {
	Keys    map[uint32][]byte `json:"keys"`    // by key term
	Issuers map[string]string `json:"issuers"` // auth mount UUIDs, by their paths on that server
}

func (k keys) oldKeysKey() string { return k.prefix + "old-keys" }

func (s *Store) AdoptKeys(tx *storage.Tx, k OldKeys) error {
	return storage.PutJSON(tx, s.oldKeysKey(), k)
}

// Issuer returns the UUID of the auth mount in issuers with the longest prefix of path. It falls back to auth/token/.
func Issuer(issuers map[string]string, path string) string {
	if !strings.HasPrefix(path, "auth/") {
		return issuers["auth/token/"]
	}

	for end := len(path); end > 0; end = strings.LastIndexByte(path[:end], '/') {
		if uuid, ok := issuers[path[:end]+"/"]; ok {
			return uuid
		}
	}
	return issuers["auth/token/"]
}

// openOld decrypts a batch token from another server, or returns ErrInvalid.
func (s *Store) openOld(ctx context.Context, tx *storage.Tx, raw, body string) (*Token, error) {
	var k OldKeys
	found, err := storage.GetJSON(ctx, tx, s.oldKeysKey(), &k)
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, ErrInvalid
	}

	t, ns, err := k.open(strings.TrimSuffix(body, s.suffix))
	if err != nil {
		return nil, err
	}
	if ns != s.ns { // the namespaces of an import share their keys, and the suffix is not authenticated
		return nil, ErrInvalid
	}

	t.ID = s.hash(raw)
	if t.Parent != "" {
		t.Parent, err = s.oldParentID(ctx, tx, t.Parent, k)
		if err != nil {
			return nil, err
		}
	}
	return t, nil
}

// oldParentID returns the ID of an old batch token's parent raw, in the form that s stores. A tenant who supplied k can forge such
// tokens, so the parent's namespace must have been imported with the same keys.
func (s *Store) oldParentID(ctx context.Context, tx *storage.Tx, raw string, k OldKeys) (string, error) {
	ns := Namespace(raw)
	if ns == s.ns {
		return s.hash(raw), nil
	}
	if strings.Contains(ns, "/") { // ns becomes part of storage keys
		return "", ErrInvalid
	}

	var parentKeys OldKeys
	found, err := storage.GetJSON(ctx, tx, keysOf(ns).oldKeysKey(), &parentKeys)
	if err != nil {
		return "", err
	}
	if !found || !maps.EqualFunc(k.Keys, parentKeys.Keys, hmac.Equal) {
		return "", ErrInvalid
	}

	hashKey, err := tx.Get(ctx, HashKey(ns))
	if err != nil {
		return "", err
	}
	if !hashKey.Exists() {
		return "", ErrInvalid
	}
	return keysOf(ns).idForNamespace(s.ns, newHasher(hashKey.Value).of(canonical(raw))), nil
}

// BatchParent returns the parent ("" for an orphan) and the expiry of an old batch token. ok is false if raw is not one.
func (k OldKeys) BatchParent(raw string) (parent string, expires int64, ok bool) {
	body, ok := strings.CutPrefix(canonical(raw), BatchPrefix)
	if !ok {
		return "", 0, false
	}

	body, _, _ = strings.Cut(body, ".") // its namespace
	t, _, err := k.open(body)
	if err != nil {
		return "", 0, false
	}
	return t.Parent, t.Expires, true
}

// open decrypts the body of an old batch token, or returns ErrInvalid. The record has no ID, and Parent is the raw parent token.
func (k OldKeys) open(body string) (t *Token, ns string, err error) {
	box, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(body, "="))
	const head = 5 // key term and format version
	if err != nil || len(box) < head {
		return nil, "", ErrInvalid
	}

	plain, err := secret.Open(k.Keys[binary.BigEndian.Uint32(box)], box[head:], nil)
	if err != nil {
		return nil, "", ErrInvalid
	}

	t = &Token{Type: Batch, Meta: map[string]string{}}
	var ttl time.Duration
	err = mountimport.EachField(plain, func(f mountimport.Field) (err error) {
		text := string(f.Bytes)
		switch f.ID {
		case 3:
			t.Parent = text
		case 4:
			t.Policies = append(t.Policies, text)
		case 5:
			t.Path = text
			t.Mount = Issuer(k.Issuers, text)
		case 6:
			var name, value string
			name, value, err = f.MapEntry()
			t.Meta[name] = value
		case 7:
			t.DisplayName = text
		case 9:
			t.Created = int64(f.Number)
		case 10:
			ttl = time.Duration(f.Number)
		case 12:
			t.Role = text
		case 14:
			t.EntityID = text
		case 15:
			t.BoundCIDRs = append(t.BoundCIDRs, text)
		case 16:
			ns = text
		case 20, 21: // an inline policy, or no identity policies: this server cannot enforce either
			err = ErrInvalid
		}
		return err
	})
	if err != nil {
		return nil, "", ErrInvalid
	}

	t.TTL = roundUpToSeconds(ttl)
	if t.TTL == 0 {
		return nil, "", ErrInvalid
	}
	t.Max = t.TTL
	t.Expires = t.Created + t.TTL
	return t, ns, nil
}
