package storageimport

import (
	"cmp"
	"encoding/json"
	"path"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
)

// oldToken mirrors the document in which the old server stores a token. Durations are nanoseconds.
type oldToken struct {
	ID             string            `json:"id"` // the token itself
	Accessor       string            `json:"accessor"`
	Parent         string            `json:"parent"`
	Policies       []string          `json:"policies"`
	Path           string            `json:"path"`
	Meta           map[string]string `json:"meta"`
	DisplayName    string            `json:"display_name"`
	NumUses        int               `json:"num_uses"`      // negative while the token is being revoked
	Created        int64             `json:"creation_time"` // Unix seconds
	TTL            time.Duration     `json:"ttl"`
	ExplicitMaxTTL time.Duration     `json:"explicit_max_ttl"`
	Role           string            `json:"role"` // the token role, if any; an auth method's role is in Meta instead
	Period         time.Duration     `json:"period"`
	EntityID       string            `json:"entity_id"`
	BoundCIDRs     []string          `json:"bound_cidrs"`
	CubbyholeID    string            `json:"cubbyhole_id"`

	// Vault 0.6 used these field names.
	LegacyDisplayName    string        `json:"DisplayName"`
	LegacyNumUses        int           `json:"NumUses"`
	LegacyCreated        int64         `json:"CreationTime"`
	LegacyExplicitMaxTTL time.Duration `json:"ExplicitMaxTTL"`
}

// oldLease is the lease of a token or a secret, as the old server stores it.
type oldLease struct {
	ID     string          `json:"lease_id"`
	Token  string          `json:"client_token"`
	Path   string          `json:"path"`
	Data   json.RawMessage `json:"data"`
	Secret *struct {
		TTL       time.Duration      `json:"lease"`
		MaxTTL    time.Duration      `json:"max_ttl"`
		Renewable bool               `json:"renewable"`
		Internal  mountimport.Record `json:"internal_data"`
	} `json:"secret"`
	Auth struct {
		MaxTTL         time.Duration           `json:"max_ttl"`
		ExplicitMaxTTL time.Duration           `json:"explicit_max_ttl"`
		Renewable      bool                    `json:"renewable"`
		Internal       mountimport.Record      `json:"internal_data"`
		TTL            time.Duration           `json:"lease"`
		Period         time.Duration           `json:"period"`
		DisplayName    string                  `json:"display_name"`
		Alias          struct{ Name string }   `json:"alias"`
		Groups         []struct{ Name string } `json:"group_aliases"`
	} `json:"auth"`
	Issued  time.Time `json:"issue_time"`
	Expires time.Time `json:"expire_time"`
	Renewed time.Time `json:"last_renewal_time"`
}

type storedToken struct {
	oldToken
	name    string   // the last segment of the token's storage key; it is a salted hash of the token
	unknown []string // unsupported fields that are set, such as inline_policy
	lease   oldLease
	leased  bool
}

func (r *source) eachToken(ns *oldNamespace, visit func(*storedToken) error) error {
	for key, err := range r.snapshot.ListKeys(ns.prefix + "sys/token/id/") {
		if err != nil {
			return err
		}
		t, err := r.readToken(ns, key)
		if err != nil {
			return err
		}
		if err := visit(t); err != nil {
			return err
		}
	}
	return nil
}

func (r *source) readToken(ns *oldNamespace, key string) (*storedToken, error) {
	value, err := r.snapshot.Get(key)
	if err != nil {
		return nil, err
	}

	t := &storedToken{name: path.Base(key)}
	// Four fields are safe to ignore: type (only service tokens are stored), namespace_id (the storage key
	// identifies the namespace), external_id (the same token in a longer format) and internal_meta (informational).
	t.unknown, err = mountimport.Decode(value, &t.oldToken, "type", "namespace_id", "external_id", "internal_meta")
	if err != nil || t.ID == "" {
		return nil, mountimport.Malformed("the record at %s", key)
	}

	t.DisplayName = cmp.Or(t.DisplayName, t.LegacyDisplayName)
	t.Created = cmp.Or(t.Created, t.LegacyCreated)
	t.NumUses = stricterLimit(t.NumUses, t.LegacyNumUses)
	t.ExplicitMaxTTL = stricterLimit(t.ExplicitMaxTTL, t.LegacyExplicitMaxTTL)

	leaseID := path.Join(t.Path, t.name)
	if ns.adopted != nil { // outside the old root namespace, a lease ID ends with its namespace
		leaseID += "." + ns.id
	}
	t.leased, err = r.readJSON(ns.prefix+"sys/expire/id/"+leaseID, &t.lease)
	return t, err
}

// stricterLimit returns the lower of two limits, where 0 means no limit.
func stricterLimit[T ~int | ~int64](a, b T) T {
	if a == 0 || b == 0 {
		return cmp.Or(a, b)
	}
	return min(a, b)
}

// revoked reports whether the old server would reject the token at the given time. If so, the old server would also
// revoke the token, its children and its leases.
func (t *storedToken) revoked(now time.Time) bool {
	switch {
	case t.NumUses < 0:
		return true
	case !t.leased:
		needsNoLease := t.TTL == 0 && slices.Equal(t.Policies, []string{"root"})
		return !needsNoLease
	}
	return !t.lease.Expires.IsZero() && !now.Before(t.lease.Expires)
}

func (t *storedToken) isWrappingToken() bool {
	return slices.Equal(t.Policies, []string{token.WrappingPolicy})
}

func unixOrZero(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.Unix()
}
