package verify

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
)

// maxListed is how many damaged records a report names.
const maxListed = 20

// Report says what a snapshot contains.
type Report struct {
	Created        time.Time       `json:"created"`
	ClusterID      string          `json:"cluster_id"`
	ClusterName    string          `json:"cluster_name"`
	ServerVersion  string          `json:"server_version"`
	Seal           SealReport      `json:"seal"`
	KeyTerm        uint32          `json:"key_term"`
	Records        int             `json:"records"`
	DamagedRecords int             `json:"damaged_records"`
	Damaged        []DamagedRecord `json:"damaged"` // the first maxListed
	Namespaces     []Namespace     `json:"namespaces"`
}

// SealReport describes the seal. With an auto seal, the numbers are those of the recovery keys.
type SealReport struct {
	Type      string      `json:"type"`
	Shares    int         `json:"shares"`
	Threshold int         `json:"threshold"`
	Seals     []NamedSeal `json:"seals,omitempty"` // with several
}

// NamedSeal is one of several seals.
type NamedSeal struct {
	Name string `json:"name"`
	Type string `json:"type"`
}

// DamagedRecord is a record that does not decrypt.
type DamagedRecord struct {
	Key   string `json:"key"`
	Mount string `json:"mount,omitempty"` // with its namespace; "" if the record belongs to no mount
}

// Namespace is the content of one namespace.
type Namespace struct {
	Path           string  `json:"path"` // "" is the root
	Policies       int     `json:"policies"`
	Entities       int     `json:"entities"`
	Tokens         int     `json:"tokens"`
	Leases         int     `json:"leases"` // of secrets, not of tokens
	SecretsEngines []Mount `json:"secrets_engines"`
	AuthMethods    []Mount `json:"auth_methods"`
}

// Mount is a secrets engine or auth method.
type Mount struct {
	Path     string         `json:"path"`
	Type     string         `json:"type"`
	Contents map[string]int `json:"contents"` // such as "secrets": 12
}

// countedFolders maps a mount's storage prefixes to the labels of their counts. docs/format specifies the prefixes.
func countedFolders(e mount.Entry) map[string]string {
	switch e.Type {
	case "kv":
		return map[string]string{"s": "secrets"}
	case "transit":
		return map[string]string{"k": "keys"}
	case "totp":
		return map[string]string{"key": "keys"}
	case "pki":
		return map[string]string{"issuer": "issuers", "role": "roles", "cert": "certificates"}
	case "database":
		return map[string]string{"config": "connections", "role": "roles", "static": "static_roles"}
	case "ssh", "approle", "kubernetes", "jwt", "oidc":
		return map[string]string{"role": "roles"}
	case "cert":
		return map[string]string{"cert": "roles"}
	case "github":
		return map[string]string{"team": "teams", "user": "users"}
	case "userpass":
		return map[string]string{"user": "users"}
	case "ldap", "openldap":
		if !e.Auth() {
			return map[string]string{"static": "static_roles"}
		}
		return map[string]string{"user": "users", "group": "groups"}
	}
	return nil
}

// inventory counts records. Its size depends on the number of namespaces and mounts, not of records.
type inventory struct {
	records, damagedCount int
	damaged               []string
	tree                  []namespace.Namespace
	treeRecords           namespace.TreeRecords
	counts                map[string]*Namespace    // by namespace ID
	mounts                map[string][]mount.Entry // by namespace ID
	folders               map[mountFolder]int
}

type mountFolder struct{ uuid, name string }

func newInventory() *inventory {
	return &inventory{
		treeRecords: namespace.TreeRecords{},
		counts:      map[string]*Namespace{},
		mounts:      map[string][]mount.Entry{},
		folders:     map[mountFolder]int{},
	}
}

// add counts a decrypted record. It fails if the record is a table that does not parse.
func (v *inventory) add(key string, value []byte) error {
	isTree := v.treeRecords.Add(key, value)
	if key == namespace.Key { // keys are sorted, so its log came first
		var err error
		v.tree, err = v.treeRecords.Namespaces()
		return err
	}
	if isTree {
		return nil
	}

	area, id, rest := splitKey(key)
	if area == "mount" {
		if folder, _, nested := strings.Cut(rest, "/"); nested {
			v.folders[mountFolder{id, folder}]++
		}
	}
	if area != "ns" {
		return nil
	}

	counts := v.namespace(id)
	switch {
	case key == mount.Key(id):
		var table mount.Table
		err := json.Unmarshal(value, &table)
		v.mounts[id] = table.Entries
		return err
	case strings.HasPrefix(rest, "policy/"):
		counts.Policies++
	case strings.HasPrefix(rest, "identity/entity/id/"):
		counts.Entities++
	case strings.HasPrefix(rest, "token/id/"):
		counts.Tokens++
	case strings.HasPrefix(rest, "lease/id/") && len(value) > 0: // a token's entry is empty
		counts.Leases++
	}
	return nil
}

// splitKey splits "mount/<uuid>/rest" and "ns/<id>/rest".
func splitKey(key string) (area, id, rest string) {
	area, rest, _ = strings.Cut(key, "/")
	id, rest, _ = strings.Cut(rest, "/")
	return area, id, rest
}

func (v *inventory) namespace(id string) *Namespace {
	if v.counts[id] == nil {
		v.counts[id] = &Namespace{SecretsEngines: []Mount{}, AuthMethods: []Mount{}}
	}
	return v.counts[id]
}

func (v *inventory) addDamaged(key string) {
	v.damagedCount++
	if len(v.damaged) < maxListed {
		v.damaged = append(v.damaged, key)
	}
}

func (v *inventory) report() *Report {
	r := &Report{Records: v.records, DamagedRecords: v.damagedCount, Damaged: []DamagedRecord{}}

	served := slices.DeleteFunc(slices.Clone(v.tree), func(n namespace.Namespace) bool { return n.Root() || n.Deleting })
	mountPaths := map[string]string{} // by UUID
	for _, n := range slices.Insert(served, 0, namespace.Namespace{ID: namespace.RootID}) {
		counts := *v.namespace(n.ID)
		counts.Path = n.Path

		entries := v.mounts[n.ID]
		slices.SortFunc(entries, func(a, b mount.Entry) int { return cmp.Compare(a.Path, b.Path) })
		for _, e := range entries {
			mountPaths[e.UUID] = n.Path + e.Path
			switch {
			case slices.Contains([]string{"token", "cubbyhole", "identity", "system"}, e.Type): // every namespace has these
			case strings.HasPrefix(e.Path, "auth/"):
				counts.AuthMethods = append(counts.AuthMethods, v.describeMount(e))
			default:
				counts.SecretsEngines = append(counts.SecretsEngines, v.describeMount(e))
			}
		}
		r.Namespaces = append(r.Namespaces, counts)
	}

	for _, key := range v.damaged {
		_, id, _ := splitKey(key)
		r.Damaged = append(r.Damaged, DamagedRecord{Key: key, Mount: mountPaths[id]})
	}
	return r
}

func (v *inventory) describeMount(e mount.Entry) Mount {
	m := Mount{Path: e.Path, Type: e.Type, Contents: map[string]int{}}
	for folder, noun := range countedFolders(e) {
		m.Contents[noun] = v.folders[mountFolder{e.UUID, folder}]
	}
	if e.Type == "kv" {
		m.Type = "kv-v" + cmp.Or(e.Options["version"], "1")
	}
	return m
}
