package auth

import (
	"slices"

	"github.com/strongroom/strongroom/internal/engine/mountimport"
)

// ImportToken converts a role's token parameters from Vault's storage format to request parameters.
//
// If a role was written with a parameter's legacy name, Vault stores and returns the value under both the legacy and the current
// name. For each renamed parameter, pass two strings: the legacy name in Vault's storage, then the
// current name without its "token_" prefix. As in Vault, the value under the current name takes precedence if it is set.
func ImportToken(r mountimport.Record, legacy ...string) mountimport.Record {
	for pair := range slices.Chunk(legacy, 2) {
		stored, name := pair[0], pair[1]
		current := "token_" + name
		if r.IsBlank(stored) {
			r.Drop(stored)
			continue
		}

		// The request uses the short name, so that the role returns both names as it did in Vault.
		r.Rename(stored, name)
		if r.IsBlank(current) {
			r.Drop(current)
		} else {
			r.Rename(current, name)
		}
	}
	return r.ConvertTokenFields()
}
