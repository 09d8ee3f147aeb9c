package jwt

import (
	"testing"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

// TestStored holds the stored forms to docs/format/vectors/auth-methods.txt.
func TestStored(t *testing.T) {
	storagetest.Vectors(t, "../../../docs/format/vectors/auth-methods.txt",
		&config{DiscoveryURL: "https://id.example.com", ClientID: "strongroom", ClientSecret: "s3cret", Issuer: "https://id.example.com", Algorithms: []string{"ES256"}, DefaultRole: "dev"},
		&config{JWKS: []jwks{{URL: "https://a.example.com/keys"}, {URL: "https://b.example.com/keys", CA: "PEM"}}, Pairs: true},
		&role{
			Type: "oidc", Audiences: []string{"strongroom"}, Subject: "s", Claims: map[string][]string{"/team/name": {"shop", "till*"}}, ClaimsGlob: true,
			UserClaim: "sub", GroupsClaim: "groups", Mappings: map[string]string{"email": "mail"}, Leeway: -1, ExpiryLeeway: 30, NotBefore: 30,
			Scopes: []string{"profile"}, RedirectURIs: []string{"https://vault.example.com/v1/auth/oidc/oidc/callback"}, Direct: true, PollInterval: 5, MaxAge: 600,
			Token: auth.Token{Policies: []string{"app"}, BoundCIDRs: []string{}, Type: "default"},
		})
}
