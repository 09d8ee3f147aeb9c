package github

import (
	"context"
	"strings"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
)

// Import implements mountimport.Importer. It never calls GitHub.
func (m *Method) Import(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	complete := true
	for _, s := range []mappings{m.teams, m.users} {
		err := mountimport.EachRecord(ctx, from, "struct/"+s.path()+"/", func(name string, r mountimport.Record) error {
			if key := r.Text("key"); strings.EqualFold(key, name) {
				name = key
			}

			// Vault stores the whole request that wrote the mapping. It uses only the "value" field, and ignores a non-string value.
			stored, err := into.TryWrite(ctx, s.path()+"/"+name, mountimport.Record{}.Set("value", r.Text("value")))
			complete = complete && stored
			return err
		})
		if err != nil {
			return err
		}
	}

	value, err := from.Get(configKey)
	if err != nil {
		return err
	}
	if value == nil {
		return nil
	}
	r, err := mountimport.Parse(configKey, value)
	if err != nil {
		return err
	}

	switch {
	case !complete: // the missing policies might contain deny rules
		into.Alert("config", "not imported, so nobody can log in. "+
			"A team's or user's policy mapping failed to import, so tokens would be issued without the mapped policies. "+
			"Write the mapping first, then write the configuration")
	case r.IsBlank("organization_id"):
		into.Alert("config", "not imported, so nobody can log in: "+
			"the configuration has no organization_id, so it identifies the organization only by name. "+
			"Someone else may have since registered that name on GitHub. "+
			"Check that the name is still yours, then write the configuration")
	default:
		return into.Write(ctx, "config", auth.ImportToken(r, "ttl", "ttl", "max_ttl", "max_ttl"))
	}
	return nil
}

// ImportProof implements mountimport.ProofImporter. Vault stores the GitHub token in the Vault token's lease.
func (m *Method) ImportProof(ctx context.Context, req *engine.Request, internal mountimport.Record) (string, error) {
	c, err := m.loadConfig(ctx, req)
	if err != nil {
		return "", err
	}
	if c == nil {
		return "", nil
	}

	token, err := parseToken(internal.Text("token"))
	if err != nil {
		return "", nil // without a proof, the imported token cannot be renewed
	}
	return encryptProof(ctx, req, c, token)
}
