package userpass

import (
	"context"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
)

// Import implements mountimport.Importer. Both servers store passwords as bcrypt hashes, so the hashes are imported unchanged.
func (m *Method) Import(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	return mountimport.EachRecord(ctx, from, "user/", func(name string, r mountimport.Record) error {
		if hash := r.Bytes("PasswordHash"); len(hash) > 0 {
			r.Set("password_hash", string(hash))
		} else if r.IsBlank("Password") { // early Vault versions stored the password unhashed in this field
			into.ReportLoss("users/"+name, "the user has no password")
			return nil
		}

		r.Rename("Password", "password").Drop("PasswordHash")
		return into.Write(ctx, "users/"+name,
			auth.ImportToken(r, "Policies", "policies", "TTL", "ttl", "MaxTTL", "max_ttl", "BoundCIDRs", "bound_cidrs"))
	})
}
