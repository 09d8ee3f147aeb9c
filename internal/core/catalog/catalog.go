// Package catalog stores the registered plugins (docs/format/plugins.md). It maps a name and version to a binary and its checksum. Plugin
// blocks in the node's configuration override stored registrations. It starts no processes.
package catalog

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/pluginhost"
	"github.com/strongroom/strongroom/internal/storage"
)

const Prefix = "core/plugins/"

const (
	Auth     = "auth"
	Database = "database"
	Secret   = "secret"
)

// Types returns the types of plugins, sorted.
func Types() []string { return []string{Auth, Database, Secret} }

// MountType returns the type of the plugin of an auth method or secrets engine.
func MountType(auth bool) string {
	if auth {
		return Auth
	}
	return Secret
}

// ID names a plugin in all its versions.
type ID struct{ Type, Name string }

func (id ID) String() string { return id.Type + " plugin " + id.Name }

func (id ID) key() string { return Prefix + id.Type + "/" + id.Name }

// Plugin is one version of a plugin.
type Plugin struct {
	Version string   `json:"version,omitempty"` // as ParseVersion returns it
	Command string   `json:"command"`           // relative to the plugin directory
	SHA256  []byte   `json:"sha256"`
	Args    []string `json:"args,omitempty"`
	Env     []string `json:"env,omitempty"`

	Declared bool `json:"-"` // by a plugin block of this node's configuration
}

// Entry holds all registered versions of a plugin.
type Entry struct {
	Versions []Plugin `json:"versions"` // oldest first
	Pinned   string   `json:"pinned,omitempty"`
}

// Find returns the plugin with exactly that version.
func (e Entry) Find(version string) (Plugin, bool) {
	i := slices.IndexFunc(e.Versions, func(p Plugin) bool { return p.Version == version })
	if i < 0 {
		return Plugin{}, false
	}
	return e.Versions[i], true
}

func (e *Entry) remove(version string) {
	e.Versions = slices.DeleteFunc(e.Versions, func(p Plugin) bool { return p.Version == version })
}

func (e *Entry) add(p Plugin) {
	e.remove(p.Version)
	e.Versions = append(e.Versions, p)
	slices.SortFunc(e.Versions, func(a, b Plugin) int { return compareVersions(a.Version, b.Version) })
}

// Catalog is the stored catalog together with this node's settings. The zero Catalog can run no plugin.
type Catalog struct {
	Directory string // plugin_directory
	TempDir   string // plugin_tmpdir
	File      pluginhost.FileRule
	Declared  map[ID][]Plugin // they take precedence over stored ones of the same version
}

func loadEntry(ctx context.Context, r storage.Reader, id ID) (e Entry, err error) {
	_, err = storage.GetJSON(ctx, r, id.key(), &e)
	return e, err
}

func save(tx *storage.Tx, id ID, e Entry) error {
	if len(e.Versions) == 0 && e.Pinned == "" {
		tx.Delete(id.key())
		return nil
	}
	return storage.PutJSON(tx, id.key(), e)
}

// Get returns the stored and the declared versions of a plugin.
func (c *Catalog) Get(ctx context.Context, r storage.Reader, id ID) (Entry, error) {
	e, err := loadEntry(ctx, r, id)
	for _, p := range c.Declared[id] {
		p.Declared = true
		e.add(p)
	}
	return e, err
}

// List returns all IDs, sorted.
func (c *Catalog) List(ctx context.Context, store storage.Store) ([]ID, error) {
	var ids []ID
	for id := range c.Declared {
		ids = append(ids, id)
	}

	for key, err := range store.Keys(ctx, Prefix, "") {
		if err != nil {
			return nil, err
		}
		kind, name, _ := strings.Cut(strings.TrimPrefix(key, Prefix), "/")
		ids = append(ids, ID{kind, name})
	}

	slices.SortFunc(ids, func(a, b ID) int { return cmp.Or(cmp.Compare(a.Type, b.Type), cmp.Compare(a.Name, b.Name)) })
	return slices.Compact(ids), nil
}

// Choose returns the version for a new mount or connection. If none is requested, it prefers the pinned version, then the unversioned
// registration, then the newest version.
func (c *Catalog) Choose(ctx context.Context, r storage.Reader, id ID, requested string) (string, error) {
	version, err := ParseVersion(requested)
	if err != nil {
		return "", err
	}

	e, err := c.Get(ctx, r, id)
	if err != nil {
		return "", err
	}
	if e.Pinned != "" && version != "" && version != e.Pinned {
		return "", engine.Invalidf("the %s is pinned to %s: omit the version, or delete sys/plugins/pins/%s/%s",
			id, e.Pinned, id.Type, id.Name)
	}

	p, err := e.resolve(id, version)
	return p.Version, err
}

func (e Entry) resolve(id ID, version string) (Plugin, error) {
	version = cmp.Or(e.Pinned, version)
	p, ok := e.Find(version)
	switch {
	case ok:
		return p, nil
	case len(e.Versions) == 0:
		return p, engine.Invalidf("plugin not found in the catalog: %s; add it with \"vault plugin register\"", id.Name)
	case version == "":
		return e.Versions[len(e.Versions)-1], nil
	}
	return p, engine.Invalidf("plugin not found in the catalog: %s has no version %s; \"vault plugin list\" shows its versions",
		id.Name, version)
}

// Resolve returns the command that runs for a mount or connection with that version. A pin takes precedence.
func (c *Catalog) Resolve(ctx context.Context, r storage.Reader, id ID, version string) (pluginhost.Command, error) {
	e, err := c.Get(ctx, r, id)
	if err != nil {
		return pluginhost.Command{}, err
	}

	p, err := e.resolve(id, version)
	if err != nil {
		return pluginhost.Command{}, err
	}
	return c.Command(p)
}

// refuseDeclared keeps the API from changing what the configuration would override.
func (c *Catalog) refuseDeclared(id ID, version string) error {
	if _, ok := (Entry{Versions: c.Declared[id]}).Find(version); ok {
		return engine.Invalidf("this version of the %s is registered by a plugin block in the server's configuration: "+
			"edit that block instead", id)
	}
	return nil
}

// Register adds or replaces one version.
func (c *Catalog) Register(ctx context.Context, tx *storage.Tx, id ID, p Plugin) error {
	e, err := loadEntry(ctx, tx, id)
	if err != nil {
		return err
	}

	if err := CheckName(id.Name); err != nil {
		return err
	}
	if err := c.refuseDeclared(id, p.Version); err != nil {
		return err
	}

	e.add(p)
	return save(tx, id, e)
}

// Deregister removes one version, if it exists.
func (c *Catalog) Deregister(ctx context.Context, tx *storage.Tx, id ID, version string) error {
	e, err := loadEntry(ctx, tx, id)
	if err != nil {
		return err
	}

	if err := c.refuseDeclared(id, version); err != nil {
		return err
	}
	if version != "" && version == e.Pinned {
		return engine.Invalidf("the %s is pinned to %s: delete sys/plugins/pins/%s/%s first", id, version, id.Type, id.Name)
	}

	e.remove(version)
	return save(tx, id, e)
}

// Pin makes all mounts of a plugin run one version from their next start. "" removes the pin.
func (c *Catalog) Pin(ctx context.Context, tx *storage.Tx, id ID, version string) error {
	all, err := c.Get(ctx, tx, id)
	if err != nil {
		return err
	}
	if _, ok := all.Find(version); !ok && version != "" {
		return engine.Invalidf("the %s has no version %s: register that version first", id, version)
	}

	e, err := loadEntry(ctx, tx, id)
	if err != nil {
		return err
	}

	e.Pinned = version
	return save(tx, id, e)
}
