package sealconfig

import (
	"os"
	"testing"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/seal/azurekeyvault"
	"github.com/strongroom/strongroom/test/helpers/cloudtest"
)

func TestClientSecretIsReadAtEachLogin(t *testing.T) {
	cloud := cloudtest.New(t)
	cloud.Setenv()
	path := cloud.File("expired\n")
	credentials, err := azureCredentials(map[string]string{"tenant_id": cloudtest.Tenant, "client_id": cloudtest.ClientID, "client_secret": "file://" + path})
	if err != nil {
		t.Fatal(err)
	}
	s, err := azurekeyvault.New(azurekeyvault.Config{VaultName: "my-vault", Key: "unseal", Endpoint: cloud.URL, Transport: cloud.Transport, Credentials: credentials})
	if err != nil {
		t.Fatal(err)
	}
	_, err = s.Wrap(t.Context(), make([]byte, 32))
	cloudtest.Expect(t, "expired", err, seal.ErrRefused, "invalid_client")
	if err := os.WriteFile(path, []byte(cloudtest.ClientSecret+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	cloudtest.Wrap(t, s)
}
