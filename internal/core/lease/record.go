package lease

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"iter"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// Lease is the stored record of a secret that is lent. Times are Unix seconds,
// durations seconds. The form is specified in docs/format/lease.md.
type Lease struct {
	ID        string `json:"-"`               // the path of the request and a random name: "database/creds/app/…"
	Mount     string `json:"mount"`           // UUID of the mount that lends
	Owner     string `json:"owner,omitempty"` // ID of the token with which it ends; with ".<ns>" behind it where that is of another namespace
	Issued    int64  `json:"issued"`
	Renewed   int64  `json:"renewed,omitempty"`
	Expires   int64  `json:"expires"`
	Due       int64  `json:"due"` // when to end it, or to try that again
	TTL       int64  `json:"ttl"` // at first
	Max       int64  `json:"max"` // Issued+Max bounds renewal
	Renewable bool   `json:"renewable,omitempty"`
	Revoke    []byte `json:"revoke"`          // the engine's
	Tries     int    `json:"tries,omitempty"` // failed attempts to end it
	Retry     int64  `json:"retry,omitempty"` // the previous Due, while Expire has brought the attempt forward
	Error     string `json:"error,omitempty"` // of the last one
	Quota     string `json:"quota,omitempty"` // the mark of what counts it
	// The nanoseconds by which the exact times are before Issued, Renewed and Expires; see engine.RoundUp.
	IssuedEarly  int64 `json:"issued_early,omitempty"`
	RenewedEarly int64 `json:"renewed_early,omitempty"`
	ExpiresEarly int64 `json:"expires_early,omitempty"`
}

// Revocation has the options of a synchronous revocation.
type Revocation struct {
	Force     bool // remove a lease even if its engine fails to revoke it
	Essential bool // see storage.Batch.Essential
}

// IssuedAt is the exact time at which the lease was issued.
func (l *Lease) IssuedAt() time.Time { return time.Unix(l.Issued, -l.IssuedEarly) }

// RenewedAt is the exact time of the last renewal, if Renewed is not 0.
func (l *Lease) RenewedAt() time.Time { return time.Unix(l.Renewed, -l.RenewedEarly) }

// ExpiresAt is the exact time at which the lease expires.
func (l *Lease) ExpiresAt() time.Time { return time.Unix(l.Expires, -l.ExpiresEarly) }

// expire moves the expiry to now, unless it is earlier.
func (l *Lease) expire(now time.Time) {
	if now.Unix() < l.Expires {
		l.Expires, l.ExpiresEarly = now.Unix(), 0
	}
}

// CappedWarning tells a client that a token or a lease got a shorter TTL than it asked for.
func CappedWarning(asked, granted time.Duration) string {
	return fmt.Sprintf("the TTL is capped at %s instead of %s, because of the maximum TTL of the token, role or mount", granted.Truncate(time.Second), asked)
}

// Over reports whether the lease has expired, although its secret may still work.
func (l *Lease) Over(now time.Time) bool { return l.isBeingRevoked() || !now.Before(l.ExpiresAt()) }

// isBeingRevoked needs no clock, so a clock that is set back cannot revive such a lease.
func (l *Lease) isBeingRevoked() bool { return l.Error != "" || l.Retry != 0 }

// Book keeps the leases of one namespace. Nothing of them is held in memory.
type Book struct {
	ns     string
	prefix string // "ns/root/lease/"
	suffix string // of the ids, after the name of each: ".<ns>"; "" in the root
}

// Root is the namespace whose ids carry no suffix.
const Root = "root"

// Open returns the book of namespace ns.
func Open(ns string) *Book { return &Book{ns, "ns/" + ns + "/lease/", Suffix(ns)} }

// Suffix ends the ids, and the accessors and tokens, of namespace ns, so that each
// says where it belongs: ".<ns>", or nothing in the root.
func Suffix(ns string) string {
	if ns == Root {
		return ""
	}
	return "." + ns
}

// Namespace is the namespace in whose book the lease id stands, by its suffix. Names
// of leases hold no '.' themselves.
func Namespace(id string) string { _, ns := Split(id[strings.LastIndexByte(id, '/')+1:]); return ns }

// Split takes the suffix off a name that holds no '.' itself.
func Split(name string) (bare, ns string) {
	if bare, ns, ok := strings.Cut(name, "."); ok {
		return bare, ns
	}
	return name, Root
}

func (b *Book) idKey(id string) string { return b.prefix + "id/" + id }

// ownerKey stands in the book of the owner's namespace, which may be one above.
func (b *Book) ownerKey(owner, id string) string {
	if bare, ns, ok := strings.Cut(owner, "."); ok {
		return Open(ns).ownerKey(bare, id)
	}
	return b.prefix + "owner/" + owner + "/" + id
}
func (b *Book) stuckKey(id string) string { return b.prefix + "irrevocable/" + id }

// TokenKey is where a token made at path is found by that path. Its value is
// empty, which tells it from a lease. The token package writes it.
func (b *Book) TokenKey(path, token string) string { return b.idKey(path + "/h" + token + b.suffix) }

// Prefix is where the ids of all leases and tokens begin.
func (b *Book) Prefix() string { return b.idKey("") }

// queue is the kind, in the due index, of the leases of a mount; all of them stand
// there, whatever their time.
func (b *Book) queue(mount string) string { return queueKind + mount + ":" + b.ns }

const queueKind = "secret:"

// MountQueue identifies one mount's queue in the due index.
type MountQueue struct {
	Kind      string
	Mount     string // UUID
	Namespace string
}

// Queues lists the queues of the mounts that have leases. Its cost grows only with the number of mounts.
func Queues(ctx context.Context, store storage.Store) ([]MountQueue, error) {
	return queues(ctx, store, queueKind)
}

const workKind = "work:"

// WorkKind is the kind, in the due index, of what the engine of a mount is to do elsewhere.
func WorkKind(mount, ns string) string { return workKind + mount + ":" + ns }

// WorkQueues is Queues for the mounts whose engines have work to do.
func WorkQueues(ctx context.Context, store storage.Store) ([]MountQueue, error) {
	return queues(ctx, store, workKind)
}

func queues(ctx context.Context, store storage.Store, kind string) ([]MountQueue, error) {
	var out []MountQueue
	names, err := storage.Begin(store).View(duePrefix).List(ctx, "", kind, 0)
	for _, name := range names {
		if q, ok := parseQueue(strings.TrimSuffix(name, "/"), kind); ok {
			out = append(out, q)
		}
	}
	return out, err
}

// parseQueue reports whether name is that of a mount's queue of this kind.
func parseQueue(name, kind string) (MountQueue, bool) {
	rest, isOfKind := strings.CutPrefix(name, kind)
	mount, ns, isOfMount := strings.Cut(rest, ":")
	return MountQueue{name, mount, ns}, isOfKind && isOfMount
}

// Queue yields the items of all leases of a mount, the first that ends before the others.
func (b *Book) Queue(ctx context.Context, store storage.Store, mount string) iter.Seq2[Item, error] {
	return Queue(ctx, store, b.queue(mount))
}

// Add stores l, a new lease of a request to path whose times are set, and gives it its id.
func (b *Book) Add(tx *storage.Tx, path string, l *Lease) error {
	l.ID = path + "/" + rand.Text() + b.suffix
	if l.Owner != "" {
		tx.Put(b.ownerKey(l.Owner, l.ID), nil)
	}
	return b.put(tx, l, l.Expires)
}

// Adopt stores l, which another server has made and which has its id, times and owner.
func (b *Book) Adopt(tx *storage.Tx, l *Lease) error {
	if l.Owner != "" {
		tx.Put(b.ownerKey(l.Owner, l.ID), nil)
	}
	return b.put(tx, l, l.Expires)
}

// put stores l, to be ended at due.
func (b *Book) put(tx *storage.Tx, l *Lease, due int64) error {
	if l.Due != 0 {
		tx.Delete(DueKey(l.Due, b.queue(l.Mount), l.ID))
	}
	l.Due = due
	tx.Put(DueKey(l.Due, b.queue(l.Mount), l.ID), nil)
	return storage.PutJSON(tx, b.idKey(l.ID), l)
}

// Get returns the lease of that id, or nil; for the id of a token, also the
// token's ID.
func (b *Book) Get(ctx context.Context, r storage.Reader, id string) (l *Lease, token string, err error) {
	e, err := r.Get(ctx, b.idKey(id))
	if err != nil || !e.Exists() {
		return nil, "", err
	}
	if len(e.Value) == 0 {
		return nil, strings.TrimSuffix(id[strings.LastIndexByte(id, '/')+2:], b.suffix), nil
	}
	l = &Lease{ID: id}
	if err := json.Unmarshal(e.Value, l); err != nil {
		return nil, "", fmt.Errorf("lease: decode a record: %w", err)
	}
	return l, "", nil
}

// Extend renews l at now, for ttl.
func (b *Book) Extend(tx *storage.Tx, l *Lease, now time.Time, ttl time.Duration) error {
	l.Renewed, l.RenewedEarly = engine.RoundUp(now)
	l.Expires, l.ExpiresEarly = engine.RoundUp(now.Add(ttl))
	return b.put(tx, l, l.Expires)
}

// Complete stores l with revoke, and lowers its lifetime, counted from its issue, to ttl seconds. It never extends l, which may have been revoked.
func (b *Book) Complete(tx *storage.Tx, l *Lease, ttl int64, revoke []byte) error {
	if l.Revoke = revoke; l.Issued+ttl >= l.Expires {
		return storage.PutJSON(tx, b.idKey(l.ID), l)
	}
	l.TTL, l.Expires, l.ExpiresEarly = ttl, l.Issued+ttl, l.IssuedEarly
	return b.put(tx, l, l.Expires)
}

// Mark has l counted by mark.
func (b *Book) Mark(tx *storage.Tx, l *Lease, mark string) error {
	l.Quota = mark
	return storage.PutJSON(tx, b.idKey(l.ID), l)
}

// Remove forgets l: it is ended.
func (b *Book) Remove(tx *storage.Tx, l *Lease) {
	tx.Delete(b.idKey(l.ID))
	tx.Delete(DueKey(l.Due, b.queue(l.Mount), l.ID))
	tx.Delete(b.stuckKey(l.ID))
	if l.Owner != "" {
		tx.Delete(b.ownerKey(l.Owner, l.ID))
	}
}

// List returns the ids directly below the folder prefix, and sub-folders, as LIST does.
func (b *Book) List(ctx context.Context, tx *storage.Tx, prefix, after string, limit int) ([]string, error) {
	return tx.View(b.prefix+"id/").List(ctx, prefix, after, limit)
}

// Under yields the ids of all leases and tokens that begin with prefix and are
// greater than after ("": all).
func (b *Book) Under(ctx context.Context, store storage.Store, prefix, after string) iter.Seq2[string, error] {
	if after != "" {
		after = b.idKey(after)
	}
	return trimmed(store.Keys(ctx, b.idKey(prefix), after), b.idKey(""))
}

// Owned yields the ids of the leases that end with a token.
func (b *Book) Owned(ctx context.Context, store storage.Store, owner string) iter.Seq2[string, error] {
	return trimmed(store.Keys(ctx, b.ownerKey(owner, ""), ""), b.ownerKey(owner, ""))
}

// Disown takes the lease id from its owner, which has ended.
func (b *Book) Disown(tx *storage.Tx, owner, id string) { tx.Delete(b.ownerKey(owner, id)) }

func trimmed(keys iter.Seq2[string, error], prefix string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		for k, err := range keys {
			if !yield(strings.TrimPrefix(k, prefix), err) {
				return
			}
		}
	}
}

// EndedAll takes back QueueRevocation.
func (b *Book) EndedAll(tx *storage.Tx, prefix string) {
	tx.Delete(laterPrefix + b.ns + "/" + prefix)
	if b.ns == Root {
		tx.Delete(olderPrefix + prefix)
	}
}

// One queue for all namespaces, so that those at rest cost nothing; before there
// were any, the root had its own.
const (
	laterPrefix = "lease/later/"
	olderPrefix = "ns/root/lease/later/"
)

// Later yields what QueueRevocation was told, with the namespace.
func Later(ctx context.Context, store storage.Store) iter.Seq2[[2]string, error] {
	return func(yield func([2]string, error) bool) {
		for k, err := range store.Keys(ctx, laterPrefix, "") {
			ns, prefix, _ := strings.Cut(strings.TrimPrefix(k, laterPrefix), "/")
			if !yield([2]string{ns, prefix}, err) {
				return
			}
		}
		for k, err := range store.Keys(ctx, olderPrefix, "") {
			if !yield([2]string{Root, strings.TrimPrefix(k, olderPrefix)}, err) {
				return
			}
		}
	}
}
