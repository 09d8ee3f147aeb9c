package sealconfig

import (
	"cmp"
	"fmt"
	"os"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/seal/azurekeyvault"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

var azureKeyVaultSeal = sealKind{
	parameters: []parameter{
		{name: "vault_name", env: "VAULT_AZUREKEYVAULT_VAULT_NAME"},
		{name: "vault_name", env: "AZUREKEYVAULT_WRAPPER_VAULT_NAME"},
		{name: "key_name", env: "VAULT_AZUREKEYVAULT_KEY_NAME"},
		{name: "key_name", env: "AZUREKEYVAULT_WRAPPER_KEY_NAME"},
		{name: "environment", env: "AZURE_ENVIRONMENT"},
		{name: "resource", env: "AZURE_AD_RESOURCE"},
		{name: "tenant_id", env: "AZURE_TENANT_ID"},
		{name: "client_id", env: "AZURE_CLIENT_ID"},
		{name: "client_secret", env: "AZURE_CLIENT_SECRET", raw: true},
		{name: "auth_method"}, {name: "cert_path", raw: true}, {name: "cert_password"}, {name: "resource_id"},
		{name: "endpoint"}, {name: "signed"}, {name: "disallow_env_vars"},
	},
	variables: unlessDisallowed,
	open:      openAzureKeyVault,
	key: func(p map[string]string) string {
		c, _ := azureKey(p)
		return cmp.Or(c.KeyName(), "invalid") // open reports the error, so this is never enrolled
	},
}

// azureKey returns the settings that name the key, without credentials.
func azureKey(p map[string]string) (azurekeyvault.Config, error) {
	signed, err := sealFlag(p, "signed")
	if err != nil {
		return azurekeyvault.Config{}, err
	}

	return azurekeyvault.Config{
		VaultName:   p["vault_name"],
		Key:         p["key_name"],
		Environment: p["environment"],
		Resource:    p["resource"],
		Endpoint:    p["endpoint"],
		Signed:      signed,
	}, nil
}

func azureCredentials(p map[string]string) (c azurekeyvault.Credentials, err error) {
	c = azurekeyvault.Credentials{
		TenantID:            p["tenant_id"],
		ClientID:            p["client_id"],
		ResourceID:          p["resource_id"],
		Method:              p["auth_method"],
		CertificatePassword: secret.Bytes(p["cert_password"]),
	}

	c.CertificatePath, err = pathReference(p["cert_path"])
	if err != nil {
		return c, fmt.Errorf("cert_path: %w", err)
	}

	if reference := p["client_secret"]; reference != "" {
		c.ReloadSecret = func() (secret.Bytes, error) { // client secrets expire, and a mounted Secret changes in place
			value, err := ReadSetting("client_secret", reference)
			return secret.Bytes(value), err
		}
		c.ClientSecret, err = c.ReloadSecret()
		if err != nil {
			return c, err
		}
	}
	return c.WithEnvironment(os.Getenv)
}

func openAzureKeyVault(p map[string]string) (seal.Auto, error) {
	if _, err := sealFlag(p, "disallow_env_vars"); err != nil {
		return nil, err
	}

	c, err := azureKey(p)
	if err != nil {
		return nil, err
	}
	c.Credentials, err = azureCredentials(p)
	if err != nil {
		return nil, err
	}

	auto, err := azurekeyvault.New(c)
	if err != nil {
		return nil, err
	}
	return auto, nil
}
