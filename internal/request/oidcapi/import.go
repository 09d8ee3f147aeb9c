package oidcapi

import (
	"context"
	"crypto/rand"

	"github.com/strongroom/strongroom/internal/core/oidc"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// ImportedRecord combines the fields of all record types from another server. JSON keys are API parameter names; durations are seconds.
type ImportedRecord struct {
	Issuer string `json:"issuer"` // for identity/oidc/config and for providers

	Key            string   `json:"key"` // for roles and clients
	Template       string   `json:"template"`
	Description    string   `json:"description"`
	TTL            int64    `json:"ttl"`
	ClientID       string   `json:"client_id"`
	ClientSecret   string   `json:"client_secret"`
	Redirects      []string `json:"redirect_uris"`
	Assignments    []string `json:"assignments"`
	Public         bool     `json:"public"`
	IDTokenTTL     int64    `json:"id_token_ttl"`
	AccessTokenTTL int64    `json:"access_token_ttl"`
	AllowedClients []string `json:"allowed_client_ids"`
	Scopes         []string `json:"scopes_supported"`
	Entities       []string `json:"entity_ids"`
	Groups         []string `json:"group_ids"`
}

// Import stores an imported record under the given name. kind is "role", "client", "assignment", "scope", "provider" or "config".
// References to other records are not checked, because those records are imported too.
func Import(v storage.View, kind, name string, rec ImportedRecord) error {
	if kind != "config" {
		if err := checkName(kind, name); err != nil {
			return err
		}
	}

	switch kind {
	case "config":
		return storage.PutJSON(v, configKey, config{rec.Issuer})
	case "role":
		return roles.put(v, name, &role{Key: rec.Key, Template: rec.Template, ClientID: rec.ClientID, TTL: rec.TTL})
	case "assignment":
		return assignments.put(v, name, &assignment{Entities: rec.Entities, Groups: rec.Groups})
	case "scope":
		return scopes.put(v, name, &scope{Template: rec.Template, Description: rec.Description})
	case "provider":
		return providers.put(v, name, &provider{
			Issuer:         rec.Issuer,
			AllowedClients: rec.AllowedClients,
			Scopes:         rec.Scopes,
			ID:             rand.Text(),
		})
	case "client":
		c := &client{
			Key:            rec.Key,
			Redirects:      rec.Redirects,
			Assignments:    rec.Assignments,
			Type:           confidential,
			IDTokenTTL:     rec.IDTokenTTL,
			AccessTokenTTL: rec.AccessTokenTTL,
			ID:             rec.ClientID,
			Secret:         rec.ClientSecret,
		}
		if rec.Public {
			c.Type = public
			c.Secret = ""
		}
		v.Put(clientIDPrefix+c.ID, []byte(name))
		return clients.put(v, name, c)
	}
	return engine.Invalidf("unknown record type %q", kind)
}

// ImportKey stores k under the given name and schedules its rotation. k must already contain its key pairs.
func ImportKey(_ context.Context, req *engine.Request, name string, k *oidc.Key) error {
	if err := checkName("key", name); err != nil {
		return err
	}
	if err := k.Validate(); err != nil {
		return err
	}

	req.Work.Add(k.NextRotation, rotationPrefix+name)
	return k.Put(req.Storage, name)
}
