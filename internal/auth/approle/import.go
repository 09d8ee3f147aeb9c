package approle

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/storage"
)

// Vault and OpenBao store only HMAC-SHA256(role's key, secret ID), not the secret ID itself. The import hashes that HMAC
// again, but not in the same way as an ordinary secret ID (see importedHash). If an attacker submits the HMAC as a secret ID,
// the hashes do not match and the login fails.

// vaultHash returns the HMAC under which Vault stores a secret ID or a role name.
func vaultHash(key, value string) string {
	h := hmac.New(sha256.New, []byte(key))
	h.Write([]byte(value))
	return hex.EncodeToString(h.Sum(nil))
}

// importedHash returns the storage hash of an imported secret ID, for which only Vault's HMAC is known.
func importedHash(key []byte, uid, vaultHMAC string) string {
	return hash(key, uid+"/imported", vaultHMAC)
}

// vaultSecretID is a secret ID in Vault's storage format.
type vaultSecretID struct {
	Accessor   string            `json:"secret_id_accessor"`
	Uses       int64             `json:"secret_id_num_uses"`
	LegacyUses int64             `json:"SecretIDNumUses"`
	TTL        time.Duration     `json:"secret_id_ttl"`
	Created    time.Time         `json:"creation_time"`
	Updated    time.Time         `json:"last_updated_time"`
	Expires    time.Time         `json:"expiration_time"`
	Metadata   map[string]string `json:"metadata"`
	CIDRs      []string          `json:"cidr_list"`
	TokenCIDRs []string          `json:"token_cidr_list"`
}

// Import implements mountimport.Importer.
func (m *Method) Import(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	spellings, err := mixedCaseNames(ctx, from)
	if err != nil {
		return err
	}

	err = mountimport.EachRecord(ctx, from, "role/", func(name string, r mountimport.Record) error {
		hmacKey := r.Text("hmac_key")
		idPrefix := cmp.Or(r.Text("secret_id_prefix"), "secret_id/")
		nameToHash := name
		if r.IsBlank("lower_case_role_name") {
			nameToHash = cmp.Or(spellings[name], name)
		}

		r.Set("local_secret_ids", idPrefix == "secret_id_local/").Drop("hmac_key", "secret_id_prefix", "lower_case_role_name", "name")
		// secret_id_bound_cidrs has two legacy forms: a list, and an even older comma-separated string.
		r.ConvertTokenFields("bound_cidr_list_list", "secret_id_bound_cidrs", "bound_cidr_list", "secret_id_bound_cidrs")

		stored, err := into.TryWrite(ctx, "role/"+name, auth.ImportToken(r, "policies", "policies", "period", "period"))
		if err != nil {
			return err
		}
		if !stored {
			return nil
		}
		return m.importSecretIDs(ctx, from, into, name, hmacKey, idPrefix+vaultHash(hmacKey, nameToHash)+"/")
	})
	if err != nil {
		return err
	}

	// Skip the indexes, which are rebuilt. Also skip any secret IDs that the loop above did not import. Their roles were either
	// deleted or already reported as not imported.
	for _, prefix := range []string{"accessor/", "accessor_local/", "role_id/", "salt", "secret_id/", "secret_id_local/"} {
		if err := from.Skip(prefix); err != nil {
			return err
		}
	}
	return nil
}

// mixedCaseNames returns the role names that contain uppercase letters, keyed by their lowercase form.
// If a role was created before Vault 0.9.1, Vault hashes the role's name without converting it to lowercase.
func mixedCaseNames(ctx context.Context, from mountimport.Source) (map[string]string, error) {
	names := map[string]string{}
	err := mountimport.EachRecord(ctx, from, "role_id/", func(_ string, r mountimport.Record) error {
		if name := r.Text("name"); name != strings.ToLower(name) {
			names[strings.ToLower(name)] = name
		}
		return nil
	})
	return names, err
}

func (m *Method) importSecretIDs(ctx context.Context, from mountimport.Source, into mountimport.Target, name, hmacKey, prefix string) error {
	err := into.Do(ctx, func(ctx context.Context, req *engine.Request) error {
		r, err := m.roles.Load(ctx, req, name)
		if err != nil {
			return err
		}

		next := *r
		next.OldKey = engine.Secret(hmacKey)
		return m.roles.Put(req, name, &next)
	})
	if err != nil {
		return err
	}

	for storageKey, err := range from.Keys(prefix) {
		if err != nil {
			return err
		}
		value, err := from.Get(storageKey)
		if err != nil {
			return err
		}

		var old vaultSecretID
		unknown, err := mountimport.Decode(value, &old)
		if err != nil {
			return mountimport.Malformed("a secret ID of the role %q", name)
		}
		if len(unknown) > 0 {
			into.Alert("role/"+name+"/secret-id-accessor/"+old.Accessor, mountimport.UnknownParameters(unknown))
			continue
		}

		if err := into.Do(ctx, func(ctx context.Context, req *engine.Request) error {
			return m.importSecretID(ctx, req, name, strings.TrimPrefix(storageKey, prefix), &old)
		}); err != nil {
			return err
		}
	}
	return nil
}

func (m *Method) importSecretID(ctx context.Context, req *engine.Request, name, vaultHMAC string, old *vaultSecretID) error {
	r, err := m.roles.Load(ctx, req, name)
	if err != nil {
		return err
	}

	// If both fields set a limit, the lower one applies.
	uses := old.Uses
	isUnlimited := uses == 0
	if old.LegacyUses > 0 && (isUnlimited || old.LegacyUses < uses) {
		uses = old.LegacyUses
	}

	s := &secretID{
		Accessor:   old.Accessor,
		Created:    old.Created.UnixNano(),
		Updated:    old.Updated.UnixNano(),
		TTL:        int64(old.TTL / time.Second),
		Uses:       uses,
		CIDRs:      old.CIDRs,
		TokenCIDRs: old.TokenCIDRs,
		Metadata:   old.Metadata,
	}
	if !old.Expires.IsZero() {
		s.Expires, s.ExpiresEarly = engine.RoundUp(old.Expires)
	}
	if s.Uses < 0 || s.over(time.Now()) {
		return nil
	}

	key, err := m.key.make(ctx, req)
	if err != nil {
		return err
	}

	storedHash := importedHash(key, r.UID, vaultHMAC)
	req.Storage.Put(accessorKey(r.UID, s.Accessor), []byte(storedHash))
	if s.Expires != 0 {
		req.Due.Add(s.Expires, dueSecretID(r.UID, storedHash))
	}
	return storage.PutJSON(req.Storage, secretKey(r.UID, storedHash), s)
}
