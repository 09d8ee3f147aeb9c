// Package mount owns the mount table of a namespace: what is mounted where, the
// engines that serve it, and the way from a request's path to an engine's
// route. It never authorizes and never runs a handler.
package mount

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
	"uuid"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// Table is the stored mount table of one namespace.
type Table struct {
	Entries []Entry `json:"entries"`
}

// Entry is one mount as stored.
type Entry struct {
	Path        string            `json:"path"` // with a trailing slash; auth methods begin with "auth/"
	Type        string            `json:"type"`
	Description string            `json:"description,omitempty"`
	Accessor    string            `json:"accessor"`
	UUID        string            `json:"uuid"`
	Options     map[string]string `json:"options,omitempty"`
	Local       bool              `json:"local,omitempty"`
	SealWrap    bool              `json:"seal_wrap,omitempty"`
	Entropy     bool              `json:"external_entropy_access,omitempty"`
	Config      Config            `json:"config"`
	Upgraded    int64             `json:"upgraded,omitempty"` // see engine.Mount
	// Generic marks a KV mount that was enabled by the old type name "generic". sys/mounts reports that name, or Terraform would replace the mount.
	Generic bool    `json:"generic,omitempty"`
	Plugin  *Plugin `json:"plugin,omitempty"` // nil: the type is built in
}

// Config is what tuning changes. Durations are in seconds; 0 means the
// server's own.
type Config struct {
	DefaultLeaseTTL           int64    `json:"default_lease_ttl" param:",seconds" zero:"system" help:"Default lifetime of leases and tokens. 0 uses the server's setting."`
	MaxLeaseTTL               int64    `json:"max_lease_ttl" param:",seconds" zero:"system" help:"Maximum lifetime of leases and tokens. 0 uses the server's setting."`
	ForceNoCache              bool     `json:"force_no_cache" help:"Kept for compatibility."`
	ListingVisibility         string   `json:"listing_visibility,omitempty" enum:"unauth,hidden" help:"Whether the sign-in page shows the mount: unauth shows it, and hidden does not."` // or ""
	TokenType                 string   `json:"token_type,omitempty" help:"Type of the tokens an auth method issues."`
	AuditNonHMACRequestKeys   []string `json:"audit_non_hmac_request_keys,omitempty" help:"Names of the request fields whose values the audit log does not hash."`
	AuditNonHMACResponseKeys  []string `json:"audit_non_hmac_response_keys,omitempty" help:"Names of the response fields whose values the audit log does not hash."`
	PassthroughRequestHeaders []string `json:"passthrough_request_headers,omitempty" help:"Request headers that are passed to the engine."`
	AllowedResponseHeaders    []string `json:"allowed_response_headers,omitempty" help:"Response headers the engine may set."`
	TrimTrailingSlashes       bool     `json:"trim_request_trailing_slashes,omitempty" help:"Ignore a trailing slash in write requests."`

	UserLockout *UserLockout `json:"user_lockout,omitempty" param:"-"` // of an auth method
}

// Auth says whether the entry is an auth method.
func (e Entry) Auth() bool { return strings.HasPrefix(e.Path, "auth/") }

// Fixed says whether the entry belongs to the server itself and stays.
func (e Entry) Fixed() bool {
	return slices.Contains([]string{"auth/token/", "cubbyhole/", "identity/", "sys/"}, e.Path)
}

// NewEntry makes an entry with an accessor and UUID of its own.
func NewEntry(path, kind, description string, options map[string]string) Entry {
	var b [4]byte
	rand.Read(b[:])
	e := Entry{Path: path, Type: kind, Description: description, Options: options, Accessor: kind + "_" + hex.EncodeToString(b[:]), UUID: uuid.NewV4().String()}
	if e.Auth() {
		e.Accessor = "auth_" + e.Accessor
	}
	return e
}

// System is the table that a new namespace starts with.
func System() Table {
	return Table{Entries: []Entry{
		NewEntry("auth/token/", "token", "token based credentials", nil),
		NewEntry("cubbyhole/", "cubbyhole", "per-token private secret storage", nil),
		NewEntry("identity/", "identity", "identity store", nil),
		NewEntry("sys/", "system", "system endpoints used for control, policy and debugging", nil),
	}}
}

// Key is where the table of namespace ns is stored.
func Key(ns string) string { return "ns/" + ns + "/mounts" }

// Save stores t as the table of namespace ns.
func (t Table) Save(tx *storage.Tx, ns string) error { return storage.PutJSON(tx, Key(ns), t) }

// Load reads the table of ns; the caller may change it.
func Load(ctx context.Context, tx *storage.Tx, ns string) (Table, error) {
	var t Table
	_, err := storage.GetJSON(ctx, tx, Key(ns), &t)
	return t, err
}

// Find returns the entry at exactly path.
func (t *Table) Find(path string) (*Entry, bool) {
	i := slices.IndexFunc(t.Entries, func(e Entry) bool { return e.Path == path })
	if i < 0 {
		return nil, false
	}
	return &t.Entries[i], true
}

// CleanPath brings the path of a mount to its stored form, or says why it
// cannot be one.
func CleanPath(path string) (string, error) {
	clean := strings.Trim(path, "/") + "/"
	if clean == "/" {
		return "", engine.Invalidf("the mount path is empty: specify a path such as secret/")
	}
	for seg := range strings.SplitSeq(strings.TrimSuffix(clean, "/"), "/") {
		if seg == "" || seg == "." || seg == ".." || strings.ContainsAny(seg, "*+") || strings.ContainsFunc(seg, unprintable) {
			return "", engine.Invalidf("invalid mount path %q: each segment must be printable text without '*' or '+', and cannot be empty, '.' or '..'", path)
		}
	}
	return clean, nil
}

func unprintable(r rune) bool { return r < ' ' || r == 0x7f || r == '\ufffd' }

// Add puts e into the table, or says which mount is in its way.
func (t *Table) Add(e Entry) error {
	first, _, _ := strings.Cut(e.Path, "/")
	if e.Path == "auth/" || slices.Contains([]string{"sys", "cubbyhole", "identity", "audit"}, first) { // every token's default policy grants cubbyhole/
		return engine.Invalidf("cannot mount at %q: the path is reserved by the server", e.Path)
	}
	for _, other := range t.Entries {
		if strings.HasPrefix(e.Path, other.Path) || strings.HasPrefix(other.Path, e.Path) {
			return engine.Invalidf("path is already in use at %s", strings.TrimPrefix(other.Path, "auth/"))
		}
	}
	t.Entries = append(t.Entries, e)
	return nil
}

// Move gives the entry at one path another.
func (t *Table) Move(from, to string) error {
	e, ok := t.Find(from)
	switch {
	case !ok:
		return engine.Invalidf("no matching mount at %q", from)
	case e.Fixed():
		return engine.Invalidf("cannot remount %q: it is a built-in mount", from)
	case strings.HasPrefix(to, "auth/") != e.Auth():
		return engine.Invalidf("cannot remount %q to %q: auth methods must stay under auth/, and other mounts cannot move there", from, to)
	}
	moved := *e
	moved.Path = to
	rest := Table{Entries: slices.DeleteFunc(slices.Clone(t.Entries), func(x Entry) bool { return x.Path == from })}
	if err := rest.Add(moved); err != nil {
		return err
	}
	t.Entries = rest.Entries
	return nil
}

// Remove takes the entry at path out of the table and notes in tx that its data
// is to be deleted; see Sweep.
func (t *Table) Remove(tx *storage.Tx, ns, path string) error {
	e, ok := t.Find(path)
	if !ok {
		return nil // Vault's disable succeeds on what is not there
	}
	if e.Fixed() {
		return engine.Invalidf("cannot disable %s: it is a built-in mount", strings.TrimPrefix(path, "auth/"))
	}
	if err := storage.PutJSON(tx, doomedPrefix+e.UUID, doomed{ns, *e}); err != nil {
		return err
	}
	t.Entries = slices.DeleteFunc(t.Entries, func(x Entry) bool { return x.Path == path })
	return nil
}

const doomedPrefix = "core/doomed/"

// doomed is a disabled mount whose data is still to be deleted.
type doomed struct {
	Namespace string `json:"namespace"`
	Entry     Entry  `json:"entry"`
}

// Disabled reports whether the mount with this UUID was disabled, and its data is still to be deleted.
func Disabled(ctx context.Context, store storage.Store, uuid string) (bool, error) {
	version, err := store.Version(ctx, doomedPrefix+uuid)
	return version != 0, err
}

// Settle ends what a disabled mount has lent, as far as it can, and says whether
// nothing is left: until then its data is kept, which ending may need.
type Settle func(ctx context.Context, ns string, e Entry) (bool, error)

// DataPrefix is where the mount with this UUID keeps its data.
func DataPrefix(uuid string) string { return "mount/" + uuid + "/" }

// Sweep deletes the data of disabled mounts that are settled (nil: all are), in
// bounded batches, and says how many keys it deleted. The mounts themselves are
// gone since their disabling.
func Sweep(ctx context.Context, store storage.Store, settle Settle) (int, error) {
	deleted := 0
	for key, err := range store.Keys(ctx, doomedPrefix, "") {
		if err != nil {
			return deleted, err
		}
		if settle != nil {
			var d doomed
			if found, err := storage.GetJSON(ctx, store, key, &d); err != nil || !found {
				return deleted, err
			}
			if done, err := settle(ctx, d.Namespace, d.Entry); err != nil {
				return deleted, fmt.Errorf("mount: revoke the leases of a disabled mount: %w", err)
			} else if !done {
				continue
			}
		}
		n, err := deleteAll(ctx, store, key)
		if deleted += n; err != nil {
			return deleted, fmt.Errorf("mount: delete a disabled mount's data: %w", err)
		}
	}
	return deleted, nil
}

// RemoveAll takes all entries, the server's own too, out of the table of namespace
// ns, which is being deleted, and notes that their data is to be deleted.
func RemoveAll(ctx context.Context, store storage.Store, ns string) error {
	tx := storage.Begin(store)
	t, err := Load(ctx, tx, ns)
	if err != nil || len(t.Entries) == 0 {
		return err
	}
	for _, e := range t.Entries {
		if err := storage.PutJSON(tx, doomedPrefix+e.UUID, doomed{ns, e}); err != nil {
			return err
		}
	}
	if err := (Table{Entries: []Entry{}}).Save(tx, ns); err != nil {
		return err
	}
	return tx.Commit(ctx)
}

// Doomed reports whether disabled mounts of namespace ns still have data.
func Doomed(ctx context.Context, store storage.Store, ns string) (bool, error) {
	e, err := FindDisabled(ctx, store, func(in string, _ Entry) bool { return in == ns })
	return e != nil, err
}

// FindDisabled returns a matching mount that is disabled and still has its data, or nil.
func FindDisabled(ctx context.Context, store storage.Store, matches func(ns string, e Entry) bool) (*Entry, error) {
	for key, err := range store.Keys(ctx, doomedPrefix, "") {
		if err != nil {
			return nil, err
		}
		var d doomed
		if found, err := storage.GetJSON(ctx, store, key, &d); err != nil || found && matches(d.Namespace, d.Entry) {
			return &d.Entry, err
		}
	}
	return nil, nil
}

// Erase deletes the data of a mount that is in no table.
func Erase(ctx context.Context, store storage.Store, uuid string) error {
	_, err := deleteAll(ctx, store, doomedPrefix+uuid)
	return err
}

func deleteAll(ctx context.Context, store storage.Store, doomed string) (deleted int, err error) {
	prefix := DataPrefix(strings.TrimPrefix(doomed, doomedPrefix))
	return storage.DeletePrefix(ctx, store, prefix, func(tx *storage.Tx) { tx.Delete(doomed) })
}

func decodeTable(b []byte) (Table, error) {
	var t Table
	if err := json.Unmarshal(b, &t); err != nil {
		return t, fmt.Errorf("mount: decode the mount table: %w", err)
	}
	return t, nil
}

func seconds(n int64) time.Duration { return time.Duration(n) * time.Second }
