package oidcapi

import (
	"testing"

	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

// TestStored checks the stored formats against docs/format/vectors/core.txt.
func TestStored(t *testing.T) {
	const entity = "8d6a45e5-572f-8f13-d226-cd0d1ec57297"
	granted := grant{Provider: "staff", ProviderID: "PROVIDER", ClientID: "CLIENT", Entity: entity, Scopes: []string{"profile"}}
	storagetest.Vectors(t, "../../../docs/format/vectors/core.txt", &role{Key: "default", ClientID: "app", TTL: 3600}, &config{Issuer: "https://vault.example.com:8200"},
		&client{Key: "default", Redirects: []string{"https://app.example.com/callback"}, Assignments: []string{allowAll}, Type: confidential, IDTokenTTL: 3600, AccessTokenTTL: 3600,
			ID: "CLIENT", Secret: "hvo_secret_SECRET"},
		&authCode{grant: granted, Redirect: "https://app.example.com/callback", Nonce: "n",
			Challenge: hashSecret("dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"), AuthTime: 1750000000, Expires: 1750000060, AccessTokenHash: "HASH", Used: true},
		&accessToken{grant: granted, Expires: 1750003600},
		&provider{Issuer: "https://vault.example.com:8200", AllowedClients: []string{"*"}, Scopes: []string{"profile"}, ID: "PROVIDER"},
		&scope{Template: `{"name":{{identity.entity.name}}}`, Description: "Names."}, &assignment{Entities: []string{entity}, Groups: []string{}})
}
