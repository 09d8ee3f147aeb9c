//go:build services

package cloudseal_test

import (
	"bytes"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/seal/azurekeyvault"
	"github.com/strongroom/strongroom/internal/storage/seal/gcpckms"
	"github.com/strongroom/strongroom/test/helpers/cloudtest"
)

func TestDocumentedVectors(t *testing.T) {
	cloud := cloudtest.New(t)
	importRecordedKey(t, cloud)
	page, pageErr := os.ReadFile("../../../docs/format/vectors/seals.txt")
	gcp, gcpErr := gcpckms.New(gcpckms.Config{Project: "my-project", Region: "global", KeyRing: "strongroom", CryptoKey: "unseal",
		Credentials: cloud.ServiceAccount(), Endpoint: cloud.URL, Transport: cloud.Transport})
	azure, azureErr := azurekeyvault.New(azurekeyvault.Config{VaultName: "my-vault", Key: "unseal", Signed: true, Endpoint: cloud.URL, Transport: cloud.Transport,
		Credentials: azurekeyvault.Credentials{TenantID: cloudtest.Tenant, ClientID: cloudtest.ClientID, TokenFile: cloud.TokenFile, AuthorityHost: cloud.URL}})
	if err := errors.Join(pageErr, gcpErr, azureErr); err != nil {
		t.Fatal(err)
	}
	for _, s := range []seal.Auto{gcp, azure} {
		_, vector, _ := strings.Cut(string(page), "["+s.Type()+"]\n")
		vector, _, _ = strings.Cut(vector, "\n\n")
		if key, err := s.Unwrap(t.Context(), []byte(vector)); err != nil || !bytes.Equal(key, bytes.Repeat([]byte{1}, 32)) {
			t.Errorf("%s: %x, %v", s.Type(), key, err)
		}
	}
}
