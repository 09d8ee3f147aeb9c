package ldap

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/go-ldap/ldap/v3"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// Only one static role may manage an entry, because two would invalidate each other's password.
// A role claims its dn or username, and the DN that the directory returned for it.

type claim struct {
	Role string `json:"role"`
}

func dnClaim(dn string) string {
	return fmt.Sprintf("claim/dn/%x", sha256.Sum256([]byte(normalizeDN(dn))))
}

func usernameClaim(name string) string {
	return fmt.Sprintf("claim/username/%x", sha256.Sum256([]byte(normalizeName(name))))
}

// claimOwner returns the name of the role that holds a claim, or "".
func claimOwner(ctx context.Context, req *engine.Request, key string) (string, error) {
	var c claim
	_, err := storage.GetJSON(ctx, req.Storage, key, &c)
	return c.Role, err
}

func (r *role) claims() []string {
	keys := []string{usernameClaim(r.Username)}
	if r.DN != "" {
		keys[0] = dnClaim(r.DN)
	}
	if r.Entry != "" {
		keys = append(keys, dnClaim(r.Entry))
	}
	return keys
}

// storeClaims stores the role's claims. It fails if another role holds any of them, or any of the aliases.
func (r *role) storeClaims(ctx context.Context, req *engine.Request, aliases ...string) error {
	for _, key := range slices.Concat(r.claims(), aliases) {
		owner, err := claimOwner(ctx, req, key)
		if err != nil {
			return err
		}
		if owner != "" && owner != r.name {
			return engine.Invalidf("the LDAP entry of the user %q is already managed by the static role %q: "+
				"use that role, or delete that role first", r.Username, owner)
		}
	}

	for _, key := range r.claims() {
		if err := storage.PutJSON(req.Storage, key, claim{r.name}); err != nil {
			return err
		}
	}
	return nil
}

// claimEntry moves the role's claims to the entry that the directory returned for it.
func (r *role) claimEntry(ctx context.Context, req *engine.Request, c *config, entry *ldap.Entry) error {
	if r.Entry == entry.DN {
		return nil
	}

	if r.Entry != "" {
		req.Storage.Delete(dnClaim(r.Entry))
	}
	r.Entry = entry.DN

	// Only a new role checks the aliases. Two stored roles would block each other, and the entry would never be rotated.
	if r.isStored() {
		return r.storeClaims(ctx, req)
	}

	var aliases []string
	for _, name := range c.usernames(entry) {
		aliases = append(aliases, usernameClaim(name))
	}
	return r.storeClaims(ctx, req, aliases...)
}
