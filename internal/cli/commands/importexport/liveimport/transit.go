package liveimport

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"math/big"
	"path"
	"strconv"
)

// copyTransitKey copies a key with all its versions and settings. The old server's key must allow backups. An existing key on the
// new server is replaced only if it is an earlier copy of the same key.
func (m *mount) copyTransitKey(ctx context.Context, apiPath string, data map[string]any) (bool, error) {
	delete(data, "backup_info") // ignore this field in comparisons, because every backup changes it

	dstData, dstErr := read(ctx, m.to, apiPath)
	bothUnchanged := dstErr == nil && m.lastState(apiPath) == stateOf([]any{data, dstData})
	if bothUnchanged {
		return true, nil
	}
	m.clearState(apiPath)

	if !asBool(data["exportable"]) || !asBool(data["allow_plaintext_backup"]) {
		m.reportLoss(apiPath, "the key does not allow backups; "+
			"set exportable=true allow_plaintext_backup=true in the key's config on the old server, or import a snapshot")
		return false, nil
	}
	if dstErr != nil {
		m.reportLoss(apiPath, "the key is not copied: "+summarizeError(dstErr))
		return false, fatalOnly(dstErr)
	}

	copied, err := m.restoreTransitKey(ctx, apiPath, data, dstData)
	if err != nil {
		m.reportLoss(apiPath, "the key is not copied: "+summarizeError(err))
		return false, fatalOnly(err)
	}
	if !copied {
		return false, nil
	}

	dstData, err = read(ctx, m.to, apiPath)
	m.saveState(apiPath, stateOf([]any{data, dstData}))
	return true, fatalOnly(err)
}

// restoreTransitKey restores the old server's backup of a key, unless that would destroy key material. data describes the old server's
// key, and dstData describes the new server's key.
func (m *mount) restoreTransitKey(ctx context.Context, apiPath string, data, dstData map[string]any) (bool, error) {
	name := path.Base(apiPath)
	backup, err := read(ctx, m.from, m.path+"backup/"+name)
	if err != nil {
		return false, err
	}

	if dstData != nil {
		var dstBackup map[string]any
		if asBool(dstData["exportable"]) && asBool(dstData["allow_plaintext_backup"]) {
			dstBackup, err = read(ctx, m.to, m.path+"backup/"+name)
			if isFatal(err) {
				return false, err
			}
		}
		if !extendsBackup(asString(backup["backup"]), asString(dstBackup["backup"])) {
			m.alert(apiPath, "not copied: the new server has a key with this name. "+
				"Either the two keys differ, or the new server's key could not be backed up for comparison. "+
				"The new server's key is kept, and might not decrypt the old server's data. "+
				"Back up the old server's key, and restore it on the new server under another name")
			return false, nil
		}

		compared := map[string]any{}
		for _, name := range []string{
			"latest_version",
			"min_available_version",
			"min_decryption_version",
			"min_encryption_version",
			"deletion_allowed",
			"auto_rotate_period",
		} {
			compared[name] = data[name]
		}
		if containsFields(dstData, withoutNils(compared)) {
			return true, nil
		}
	}

	body := map[string]any{"backup": backup["backup"], "force": dstData != nil}
	if err := m.write(ctx, m.path+"restore/"+name, body); err != nil {
		return false, err
	}
	return true, nil
}

// extendsBackup reports whether backup contains all key versions of the earlier backup, except old versions that were trimmed.
func extendsBackup(backup, earlier string) bool {
	versions, _, err := keyFingerprints(backup)
	if err != nil {
		return false
	}
	earlierVersions, latest, err := keyFingerprints(earlier)
	if err != nil {
		return false
	}
	if _, shared := versions[latest]; !shared {
		return false
	}

	for n, sum := range earlierVersions {
		if other, ok := versions[n]; ok && other != sum {
			return false
		}
	}
	return true
}

// keyVersion is the key material of one version in a backup.
type keyVersion struct {
	Key       []byte                `json:"key"`
	X         *big.Int              `json:"ec_x"`
	RSA       *struct{ N *big.Int } `json:"rsa_key"`
	RSAPublic *struct{ N *big.Int } `json:"rsa_public_key"`
	PublicKey string                `json:"public_key"`
}

// fingerprint returns a hash that identifies the key version. It hashes only one field, because several fields can describe
// the same key. Which of those fields are set depends on the server.
func (v keyVersion) fingerprint() [sha256.Size]byte {
	switch {
	case v.RSA != nil:
		return stateOf(v.RSA).sum
	case v.RSAPublic != nil:
		return stateOf(v.RSAPublic).sum
	case v.X != nil:
		return stateOf(v.X).sum
	case len(v.Key) > 0:
		return sha256.Sum256(v.Key)
	}
	return stateOf(v.PublicKey).sum
}

// keyFingerprints returns the fingerprint of each key version in a backup, indexed by version number.
func keyFingerprints(backup string) (versions map[int][sha256.Size]byte, latest int, err error) {
	var in struct {
		Policy struct {
			Keys   map[string]keyVersion `json:"keys"`
			Oldest int                   `json:"min_available_version"`
			Latest int                   `json:"latest_version"`
		} `json:"policy"`
		Archive struct {
			Keys []keyVersion `json:"keys"` // element i holds version Policy.Oldest+i; version 0 is an empty placeholder
		} `json:"archived_keys"`
	}

	raw, err := base64.StdEncoding.DecodeString(backup)
	defer clear(raw)
	if err != nil {
		return nil, 0, err
	}
	if err := json.Unmarshal(raw, &in); err != nil {
		return nil, 0, err
	}

	versions = map[int][sha256.Size]byte{}
	for i, v := range in.Archive.Keys {
		versions[in.Policy.Oldest+i] = v.fingerprint()
	}
	for name, v := range in.Policy.Keys {
		n, err := strconv.Atoi(name)
		if err != nil {
			return nil, 0, err
		}
		versions[n] = v.fingerprint()
	}
	delete(versions, 0)
	return versions, in.Policy.Latest, nil
}
