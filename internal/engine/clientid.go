package engine

import (
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"strings"
)

// ClientID identifies the caller as Vault does: by its entity, or else by a hash of its token's policies and the namespace's ID.
func (c Caller) ClientID(namespace string) string {
	if c.EntityID != "" {
		return c.EntityID
	}

	policies := c.Policies
	if !slices.IsSorted(policies) {
		policies = slices.Sorted(slices.Values(policies))
	}
	sum := sha256.Sum256([]byte(strings.Join(policies, "\x7f") + "\x00" + namespace))
	return base64.StdEncoding.EncodeToString(sum[:])
}
