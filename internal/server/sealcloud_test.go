package server

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/server/sealconfig"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// openCloudSeal constructs the only seal of a configuration, which dials nothing. It sets the variables in env, which spaces separate.
func openCloudSeal(t *testing.T, kind, body, env string) (seal.Named, error) {
	t.Helper()
	quiet(t)
	for variable := range strings.FieldsSeq(env) {
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
	}
	write(t, map[string]string{"v.hcl": fmt.Sprintf("%sseal %q {\n%s\n}\n", sealBase, kind, body)})
	c, _, err := LoadConfig("v.hcl")
	if err != nil {
		return seal.Named{}, err
	}
	var o unseal.Options
	if err := sealconfig.Open(&o, c.Seals); err != nil {
		return seal.Named{}, err
	}
	return o.Configured[0], nil
}

func TestCloudStanzas(t *testing.T) {
	const (
		gcp, gcpBody     = "gcpckms", "project = \"p\"\nregion = \"l\"\nkey_ring = \"r\"\ncrypto_key = \"k\"\n"
		azure, azureBody = "azurekeyvault", "vault_name = \"v\"\nkey_name = \"k\"\n"
		gcpEnv           = "GOOGLE_PROJECT=P GOOGLE_REGION=L VAULT_GCPCKMS_SEAL_KEY_RING=R VAULT_GCPCKMS_SEAL_CRYPTO_KEY=K"
		azureEnv         = "VAULT_AZUREKEYVAULT_VAULT_NAME=w VAULT_AZUREKEYVAULT_KEY_NAME=l AZURE_ENVIRONMENT=AzureChinaCloud"
	)
	for _, test := range []struct{ kind, body, env, key, failure string }{
		{kind: gcp, body: gcpBody, key: "projects/p/locations/l/keyRings/r/cryptoKeys/k"},
		{kind: gcp, body: gcpBody, env: gcpEnv, key: "projects/P/locations/L/keyRings/R/cryptoKeys/K"},
		{kind: gcp, body: gcpBody + "disallow_env_vars = true", env: gcpEnv, key: "projects/p/locations/l/keyRings/r/cryptoKeys/k"},
		{kind: gcp, body: gcpBody + `disallow_env_vars = "yes"`, failure: "true or false"},
		{kind: gcp, body: gcpBody + `credentials = "file://"`, failure: "needs a path"},
		{kind: gcp, body: gcpBody + `credentials = "env://NOT_SET"`, failure: "NOT_SET is not set"},
		{kind: gcp, body: gcpBody, env: "GOOGLE_PROJECT=projects/p", failure: "project must be the short name"},
		{kind: gcp, failure: "project is missing"},
		{kind: azure, body: azureBody, key: "https://v.vault.azure.net/keys/k"},
		{kind: azure, body: azureBody, env: azureEnv, key: "https://w.vault.azure.cn/keys/l"},
		{kind: azure, body: azureBody + "signed = true", env: "AZURE_AD_RESOURCE=managedhsm.azure.net", key: "https://v.managedhsm.azure.net/keys/k (signed)"},
		{kind: azure, body: azureBody + `client_secret = "file:///missing"`, failure: "client_secret: open /missing"},
		{kind: azure, body: azureBody + `auth_method = "cli"`, failure: "auth_method must be"},
		{kind: azure, failure: "vault_name is missing"},
	} {
		got, err := openCloudSeal(t, test.kind, test.body, test.env)
		if got.Key != test.key || err != nil && (test.failure == "" || !strings.Contains(err.Error(), test.failure)) {
			t.Errorf("%+v: %q, %v", test, got.Key, err)
		}
	}
}
