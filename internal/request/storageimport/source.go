package storageimport

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/core/mfa"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
)

type source struct {
	snapshot   *vaultstorage.Snapshot
	dest       *destination
	report     *mountimport.Report
	namespaces []*oldNamespace
	tokenTree  tokenTree
	byID       map[string]*oldNamespace // keyed by the namespace's ID on the old server

	mfaMethods map[string]mfa.Method // the imported MFA methods, by ID
}

type oldNamespace struct {
	id, path    string             // "root" and "", or "a1b2C3" and "team/"
	prefix      string             // storage prefix: "", or "namespaces/<uuid>/"
	adopted     *namespace.Adopted // nil for the old root namespace
	isMovedRoot bool               // true if this is the old root namespace and the destination is not the root namespace
	mounts      []*oldMount
	table       mount.Table // the mount table after the import

	policies   policyUse
	tokens     *token.Store
	identities *identity.Store
	issuers    map[string]string // maps each auth method's path to its mount UUID on this server
}

// oldMount is an entry of the old server's mount tables.
type oldMount struct {
	Table       string            `json:"table"` // "auth" or "mounts"
	Path        string            `json:"path"`
	Type        string            `json:"type"`
	Description string            `json:"description"`
	UUID        string            `json:"uuid"`
	Backend     string            `json:"backend_aware_uuid"`
	Accessor    string            `json:"accessor"`
	Config      oldConfig         `json:"config"`
	Options     map[string]string `json:"options"`
	Local       bool              `json:"local"`
	SealWrap    bool              `json:"seal_wrap"`
	Entropy     bool              `json:"external_entropy_access"`
	Tainted     bool              `json:"tainted"`
	NamespaceID string            `json:"namespace_id"`
	Version     string            `json:"plugin_version"`

	lossReason string // why the mount is not imported; "" if it is imported
}

// oldConfig holds a mount's tunable settings. Durations are nanoseconds.
type oldConfig struct {
	DefaultLeaseTTL           time.Duration `json:"default_lease_ttl"`
	MaxLeaseTTL               time.Duration `json:"max_lease_ttl"`
	ForceNoCache              bool          `json:"force_no_cache"`
	AuditNonHMACRequestKeys   []string      `json:"audit_non_hmac_request_keys"`
	AuditNonHMACResponseKeys  []string      `json:"audit_non_hmac_response_keys"`
	ListingVisibility         string        `json:"listing_visibility"`
	PassthroughRequestHeaders []string      `json:"passthrough_request_headers"`
	AllowedResponseHeaders    []string      `json:"allowed_response_headers"`
	TrimTrailingSlashes       bool          `json:"trim_request_trailing_slashes"`
	TokenType                 int           `json:"token_type"`
	Lockout                   *struct {
		Threshold int64         `json:"lockout_threshold"`
		Duration  time.Duration `json:"lockout_duration"`
		Reset     time.Duration `json:"lockout_counter_reset"`
		Disable   bool          `json:"disable_lockout"`
	} `json:"user_lockout_config"`
	PluginName string `json:"plugin_name"` // the real type of a mount whose type is "plugin"

	unknown []string // unsupported settings, any of which might restrict access
}

// UnmarshalJSON also fills c.unknown.
func (c *oldConfig) UnmarshalJSON(b []byte) error {
	type plain oldConfig
	var all mountimport.Record
	if err := errors.Join(json.Unmarshal(b, (*plain)(c)), json.Unmarshal(b, &all)); err != nil {
		return err
	}

	// The following settings can be ignored, because they only enable features that this server does not have.
	all.Drop("allowed_managed_keys", "delegated_auth_accessors", "identity_token_key", "override_pinned_version")
	c.unknown = unknownFields[oldConfig](all)
	if c.TokenType < 0 || c.TokenType >= len(tunableTokenTypes) {
		c.unknown = append(c.unknown, "token_type")
	}
	return nil
}

// unknownFields returns the names of r's fields that the struct T has no JSON tag for. Fields with zero values are skipped.
func unknownFields[T any](r mountimport.Record) (names []string) {
	fields := reflect.VisibleFields(reflect.TypeFor[T]())
	for name := range r {
		if !r.IsBlank(name) && !slices.ContainsFunc(fields, func(f reflect.StructField) bool { return f.Tag.Get("json") == name }) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func (m *oldMount) apiPath() string {
	if m.Table == "auth" {
		return "auth/" + m.Path
	}
	return m.Path
}

// storagePrefix returns the prefix of the mount's data in the old server's storage.
func (m *oldMount) storagePrefix(ns *oldNamespace) string {
	if m.Table == "auth" {
		return ns.prefix + "auth/" + m.UUID + "/"
	}
	return ns.prefix + "logical/" + m.UUID + "/"
}

// mountType returns this server's name for the mount's type.
func (m *oldMount) mountType() string {
	kind, _ := m.resolve()
	return kind
}

// resolve returns the mount's type and options on this server. The stored type may be an alias, such as kv-v2.
func (m *oldMount) resolve() (kind string, options map[string]string) {
	kind = strings.TrimPrefix(m.Type, "ns_")
	if kind == "plugin" && m.Config.PluginName != "" {
		kind = m.Config.PluginName
	}

	switch kind {
	case "generic":
		return "kv", m.Options
	case "kv-v1", "kv-v2":
		options = map[string]string{"version": strings.TrimPrefix(kind, "kv-v")}
		maps.Copy(options, m.Options)
		return "kv", options
	}
	return kind, m.Options
}

// tunableTokenTypes is indexed by the number that the old server stores for a mount's token type.
var tunableTokenTypes = []string{"", "service", "batch", "default-service", "default-batch"}

func (m *oldMount) entry() mount.Entry {
	c := m.Config
	kind, options := m.resolve()
	e := mount.Entry{
		Path:        m.apiPath(),
		Type:        kind,
		Description: m.Description,
		Accessor:    m.Accessor,
		UUID:        m.UUID,
		Options:     options,
		Local:       m.Local,
		SealWrap:    m.SealWrap,
		Entropy:     m.Entropy,
		Config: mount.Config{
			DefaultLeaseTTL:           seconds(c.DefaultLeaseTTL),
			MaxLeaseTTL:               seconds(c.MaxLeaseTTL),
			ForceNoCache:              c.ForceNoCache,
			ListingVisibility:         c.ListingVisibility,
			AuditNonHMACRequestKeys:   c.AuditNonHMACRequestKeys,
			AuditNonHMACResponseKeys:  c.AuditNonHMACResponseKeys,
			PassthroughRequestHeaders: c.PassthroughRequestHeaders,
			AllowedResponseHeaders:    c.AllowedResponseHeaders,
			TrimTrailingSlashes:       c.TrimTrailingSlashes,
		},
		Generic: m.Type == "generic",
	}

	if c.TokenType > 0 && c.TokenType < len(tunableTokenTypes) {
		e.Config.TokenType = tunableTokenTypes[c.TokenType]
	}
	if l := c.Lockout; l != nil {
		e.Config.UserLockout = &mount.UserLockout{
			Disable:   l.Disable,
			Threshold: l.Threshold,
			Duration:  seconds(l.Duration),
			Reset:     seconds(l.Reset),
		}
	}
	return e
}

// seconds converts d to whole seconds. It rounds up, so that no lifetime is shortened.
func seconds(d time.Duration) int64 {
	if d <= 0 {
		return 0
	}
	return int64((d-1)/time.Second) + 1
}

// readJSON decodes the record at key into out, and reports whether the record exists.
func (r *source) readJSON(key string, out any) (bool, error) {
	value, err := r.snapshot.Get(key)
	if err != nil {
		return false, err
	}
	if value == nil {
		return false, nil
	}

	if err := json.Unmarshal(value, out); err != nil {
		return false, mountimport.Malformed("the record at %s", key)
	}
	return true, nil
}

// readNamespaces reads all namespaces, including nested ones, and their mount tables.
func (r *source) readNamespaces() error {
	root := &oldNamespace{id: r.dest.ID, path: r.dest.Path, isMovedRoot: !r.dest.Root()}
	r.mfaMethods = map[string]mfa.Method{}
	r.namespaces = []*oldNamespace{root}
	r.byID = map[string]*oldNamespace{namespace.RootID: root}

	for i := 0; i < len(r.namespaces); i++ { // r.namespaces grows as the loop finds child namespaces
		prefix := r.namespaces[i].prefix + "core/namespaces/"
		for key, err := range r.snapshot.ListKeys(prefix) {
			if err != nil {
				return err
			}
			var n struct {
				ID, UUID, Path string
				Tainted        bool
				CustomMetadata map[string]string `json:"custom_metadata"`
				UnlockKey      string            `json:"unlock_key"`
			}
			if _, err := r.readJSON(key, &n); err != nil {
				return err
			}

			path := r.dest.Path + n.Path
			child := &oldNamespace{id: n.ID, path: path, prefix: "namespaces/" + n.UUID + "/"}
			if n.Tainted {
				r.report.Note(path, "not imported: the old server was deleting this namespace")
				if err := r.snapshot.Skip(child.prefix); err != nil {
					return err
				}
				continue
			}

			child.adopted = &namespace.Adopted{
				ID:             n.ID,
				Path:           path,
				UUID:           n.UUID,
				CustomMetadata: n.CustomMetadata,
			}
			if n.UnlockKey != "" {
				sum := sha256.Sum256([]byte(n.UnlockKey))
				child.adopted.Locked = true
				child.adopted.UnlockKey = sum[:]
				r.report.Note(path, "the namespace was locked on the old server, and stays locked. Its unlock key is unchanged")
			}
			r.namespaces = append(r.namespaces, child)
			r.byID[n.ID] = child
		}
	}

	for _, ns := range r.namespaces {
		for _, table := range []string{"mounts", "local-mounts", "auth", "local-auth"} {
			if err := r.readTable(ns, ns.prefix+"core/"+table); err != nil {
				return err
			}
		}
	}

	if err := r.requireTable("core/mounts", "logical/"); err != nil {
		return err
	}
	return r.requireTable("core/auth", "auth/")
}

// requireTable fails if mount data exists below prefix but the mount table at key is missing. Without this check, that data
// would be mistaken for the remains of disabled mounts.
func (r *source) requireTable(key, prefix string) error {
	for name, err := range r.snapshot.ListKeys(key) {
		if err != nil {
			return err
		}
		if name == key || strings.HasPrefix(name, key+"/") {
			return nil
		}
	}

	for _, err := range r.snapshot.ListKeys(prefix) {
		if err != nil {
			return err
		}
		return vaultstorage.RecordError(fmt.Sprintf("the mount table %s is missing or empty, but %s has records", key, prefix))
	}
	return nil
}

// eachRecord visits every record below prefix. name is the key without the prefix.
func (r *source) eachRecord(prefix string, visit func(name string, value []byte) error) error {
	for key, err := range r.snapshot.ListKeys(prefix) {
		if err != nil {
			return err
		}
		value, err := r.snapshot.Get(key)
		if err != nil {
			return err
		}
		if err := visit(strings.TrimPrefix(key, prefix), value); err != nil {
			return err
		}
	}
	return nil
}

// readTableEntries reads a table of mounts or audit devices. The table is stored either as one record, or as one record per entry.
func readTableEntries[T any](r *source, key string) ([]*T, error) {
	var table struct{ Entries []*T }
	if _, err := r.readJSON(key, &table); err != nil {
		return nil, err
	}

	for entryKey, err := range r.snapshot.ListKeys(key + "/") {
		if err != nil {
			return nil, err
		}
		entry := new(T)
		if _, err := r.readJSON(entryKey, entry); err != nil {
			return nil, err
		}
		table.Entries = append(table.Entries, entry)
	}
	return slices.DeleteFunc(table.Entries, func(e *T) bool { return e == nil }), nil
}

func (r *source) readTable(ns *oldNamespace, key string) error {
	entries, err := readTableEntries[oldMount](r, key)
	if err != nil {
		return err
	}

	for _, m := range entries {
		owner := ns
		if n := r.byID[m.NamespaceID]; n != nil {
			owner = n
		}
		if !strings.HasSuffix(m.Path, "/") {
			m.Path += "/"
		}
		if m.Table == "" {
			tableName := key[strings.LastIndexByte(key, '/')+1:] // such as "auth" or "local-auth"
			m.Table = strings.TrimPrefix(tableName, "local-")
		}
		owner.mounts = append(owner.mounts, m)
	}

	slices.SortFunc(ns.mounts, func(a, b *oldMount) int { return strings.Compare(a.apiPath(), b.apiPath()) })
	return nil
}
