package auth

import "github.com/strongroom/strongroom/internal/engine"

// Limits on entity, group and alias metadata, as in Vault.
const (
	maxMetadata = 64  // keys
	maxKey      = 128 // bytes
	maxValue    = 512 // bytes
)

// CheckMetadata enforces the limits on entity, group and alias metadata. name is the parameter, for the error message.
func CheckMetadata(name string, m map[string]string) error {
	if len(m) > maxMetadata {
		return engine.Invalidf("%s contains %d keys; at most %d are allowed", name, len(m), maxMetadata)
	}
	for k, v := range m {
		if k == "" || len(k) > maxKey || len(v) > maxValue {
			return engine.Invalidf("%s: keys must be 1 to %d bytes long, and values at most %d bytes", name, maxKey, maxValue)
		}
	}
	return nil
}
