package kubernetes

import (
	"testing"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

// TestStored holds the stored forms to docs/format/kubernetes.md.
func TestStored(t *testing.T) {
	storagetest.Vectors(t, "../../../docs/format/kubernetes.md",
		&config{Host: "https://10.43.0.1:443", CACert: "PEM", ReviewerJWT: "a.b.c", PEMKeys: []string{}, Issuer: "https://kubernetes.default.svc", DisableIssuer: true, Local: true},
		&role{
			Names: []string{"app"}, Namespaces: []string{"shop-*"}, Audience: "vault", AliasSource: "serviceaccount_uid",
			Token: auth.Token{Policies: []string{"app"}, TTL: 3600, BoundCIDRs: []string{}, Type: "default"},
		})
}
