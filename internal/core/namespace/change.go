package namespace

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"fmt"
	"iter"
	"path"
	"strings"
	"unicode"
	"uuid"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

func printable(r rune) bool { return unicode.IsPrint(r) && !unicode.IsSpace(r) }

// Record is what a namespace has besides its place in the tree.
type Record struct {
	UUID           string            `json:"uuid"`
	CustomMetadata map[string]string `json:"custom_metadata,omitempty"`
	UnlockKey      []byte            `json:"unlock_key,omitempty"` // its SHA-256, while the API is locked
}

// Bounds of custom metadata, as of entities.
const (
	maxMetadata = 64
	maxKey      = 128
	maxValue    = 512
)

const (
	recordPrefix = "core/namespace/record/"
	doomedPrefix = "core/namespace/doomed/"
)

// Read is the record of the namespace with that id.
func Read(ctx context.Context, r storage.Reader, id string) (Record, error) {
	var rec Record
	_, err := storage.GetJSON(ctx, r, recordPrefix+id, &rec)
	return rec, err
}

func checkMetadata(m map[string]string) error {
	if len(m) > maxMetadata {
		return engine.Invalidf("custom_metadata contains %d keys; at most %d are allowed", len(m), maxMetadata)
	}
	for k, v := range m {
		if k == "" || len(k) > maxKey || len(v) > maxValue {
			return engine.Invalidf("custom_metadata: keys must be 1 to %d bytes long, and values at most %d bytes", maxKey, maxValue)
		}
	}
	return nil
}

// Create adds a namespace called name below parent, or, if there is one, gives it
// that metadata; fresh tells which. The tree was loaded in tx.
func (t *Tree) Create(ctx context.Context, tx *storage.Tx, parent *Namespace, name string, metadata map[string]string) (n *Namespace, fresh bool, err error) {
	if err := CheckName(name); err != nil {
		return nil, false, err
	}
	if err := checkMetadata(metadata); err != nil {
		return nil, false, err
	}
	if n := t.Child(parent, name); n != nil {
		if n.Deleting {
			return nil, false, engine.Invalidf("the namespace %q is being deleted: wait until its leases are revoked. %s", n.Path, n.ForceAdvice())
		}
		return n, false, t.SetMetadata(ctx, tx, n, metadata)
	}
	switch {
	case t.byPath.count >= MaxNumber:
		return nil, false, engine.Invalidf("the limit of %d namespaces has been reached: delete some first", MaxNumber)
	case strings.Count(parent.Path, "/") >= MaxDepth:
		return nil, false, engine.Invalidf("namespaces can be nested at most %d levels deep", MaxDepth)
	}
	n = &Namespace{ID: newID(), Path: parent.Path + name + "/"}
	for t.ByID(n.ID) != nil {
		n.ID = newID()
	}
	if err := t.put(ctx, tx, *n); err != nil {
		return nil, false, err
	}
	return n, true, storage.PutJSON(tx, recordPrefix+n.ID, Record{UUID: uuid.NewV4().String(), CustomMetadata: metadata})
}

// SetMetadata gives n that metadata in the place of what it has.
func (t *Tree) SetMetadata(ctx context.Context, tx *storage.Tx, n *Namespace, metadata map[string]string) error {
	if err := checkMetadata(metadata); err != nil {
		return err
	}
	rec, err := Read(ctx, tx, n.ID)
	if err != nil {
		return err
	}
	rec.CustomMetadata = metadata
	return storage.PutJSON(tx, recordPrefix+n.ID, rec)
}

// put stores n, replacing any namespace with its ID.
func (t *Tree) put(ctx context.Context, tx *storage.Tx, n Namespace) error {
	return t.save(ctx, tx, entry{Namespaces: []Namespace{n}})
}

// Doom has n deleted with all that it holds: from the commit of tx on nothing is
// served in it. It refuses the root and a namespace with others below it.
func (t *Tree) Doom(ctx context.Context, tx *storage.Tx, n *Namespace) error {
	switch {
	case n.Root():
		return engine.Invalidf("the root namespace cannot be deleted")
	case n.Deleting:
		return nil
	}
	if children := t.Below(n, true); len(children) > 0 {
		if child := children[0]; child.Deleting { // lists omit it
			return engine.Invalidf("cannot delete namespace %q: it contains child namespaces, and the deletion of %q waits until its leases are revoked. %s", n.Path, child.Path, child.ForceAdvice())
		}
		return engine.Invalidf("cannot delete namespace %q: it contains child namespaces; delete them first", n.Path)
	}
	next := *n
	next.Deleting = true
	tx.Put(doomedPrefix+n.ID, nil)
	return t.put(ctx, tx, next)
}

// ForceAdvice says how to finish deleting n if its leases cannot be revoked.
func (n *Namespace) ForceAdvice() string {
	return fmt.Sprintf(`To abandon the leases, run "vault delete %ssys/namespaces/%s force=true" in the root namespace`, n.parent(), path.Base(n.Path))
}

// Doomed yields the ids of the namespaces that are being deleted.
func Doomed(ctx context.Context, store storage.Store) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		for k, err := range store.Keys(ctx, doomedPrefix, "") {
			if !yield(strings.TrimPrefix(k, doomedPrefix), err) {
				return
			}
		}
	}
}

// Forget removes a namespace from the tree. Its data must have been deleted.
func (f *Forest) Forget(ctx context.Context, tx *storage.Tx, id string) error {
	t, err := f.Load(ctx, tx)
	if err != nil {
		return err
	}
	tx.Delete(recordPrefix + id)
	tx.Delete(doomedPrefix + id)
	return t.save(ctx, tx, entry{Removed: id})
}

// Lock locks the API of n and all below it, and returns the key that unlocks it.
func (t *Tree) Lock(ctx context.Context, tx *storage.Tx, n *Namespace) (key string, err error) {
	for _, a := range t.Line(n) {
		if a.Locked {
			return "", engine.Invalidf("cannot lock namespace %q: namespace %q is already locked", n.Path, a.Path)
		}
	}
	rec, err := Read(ctx, tx, n.ID)
	if err != nil {
		return "", err
	}
	raw := make([]byte, 18)
	rand.Read(raw)
	key = base64.RawURLEncoding.EncodeToString(raw)
	sum := sha256.Sum256([]byte(key))
	rec.UnlockKey = sum[:]
	next := *n
	next.Locked = true
	if err := t.put(ctx, tx, next); err != nil {
		return "", err
	}
	return key, storage.PutJSON(tx, recordPrefix+n.ID, rec)
}

// Unlock takes the lock of n away from who has its key; force needs none.
func (t *Tree) Unlock(ctx context.Context, tx *storage.Tx, n *Namespace, key string, force bool) error {
	for _, a := range t.Line(n) {
		if a != n && a.Locked {
			return engine.Invalidf("cannot unlock namespace %q: its ancestor %q is locked; unlock that namespace first", n.Path, a.Path)
		}
	}
	if !n.Locked {
		return engine.Invalidf("namespace %q is not locked", n.Path)
	}
	rec, err := Read(ctx, tx, n.ID)
	if err != nil {
		return err
	}
	sum := sha256.Sum256([]byte(key))
	if !force && subtle.ConstantTimeCompare(sum[:], rec.UnlockKey) != 1 {
		return engine.Invalidf("incorrect unlock key")
	}
	rec.UnlockKey = nil
	next := *n
	next.Locked = false
	if err := t.put(ctx, tx, next); err != nil {
		return err
	}
	return storage.PutJSON(tx, recordPrefix+n.ID, rec)
}
