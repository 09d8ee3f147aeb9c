package cert

import (
	"testing"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

// TestStored holds the stored forms to docs/format/vectors/auth-methods.txt.
func TestStored(t *testing.T) {
	storagetest.Vectors(t, "../../../docs/format/vectors/auth-methods.txt",
		&config{DisableBinding: true},
		&role{
			Certificate: "PEM", DisplayName: "web", Names: []string{"*.example.com"}, CommonNames: []string{}, DNSNames: []string{"web.example.com"}, Emails: []string{},
			URIs: []string{"spiffe://example.com/*"}, Units: []string{"shop"}, RequiredExtensions: []string{"1.2.3.4:web*"}, MetadataExtensions: []string{"1.2.3.5"},
			Token: auth.Token{Policies: []string{"app"}, BoundCIDRs: []string{}, Type: "default"},
		},
		&role{Certificate: "PEM", ocspConfig: ocspConfig{Enabled: true, CAs: "PEM", Servers: []string{"http://ocsp.example.com"}, FailOpen: true, QueryAll: true, MaxAge: 60, Retries: 4}},
		&crl{Serials: []string{"1", "10", "2"}})
}
