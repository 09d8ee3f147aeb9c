package azurekeyvault

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"

	"github.com/strongroom/strongroom/internal/storage/seal/restkms"
)

// Config names the key and the credentials.
type Config struct {
	VaultName, Key string
	Environment    string // "": the public cloud
	Resource       string // DNS suffix of the vault, and audience of its tokens; "": the environment's Key Vault
	Endpoint       string // "": https://VAULT_NAME.RESOURCE
	Signed         bool   // sign wrapped keys, and reject unsigned ones

	Credentials Credentials

	Transport http.RoundTripper // nil, except in tests
}

// cloud returns the DNS suffix of the vault, and the address of Microsoft Entra ID.
func (c Config) cloud() (resource, authority string, err error) {
	switch strings.ToUpper(c.Environment) {
	case "", "AZUREPUBLICCLOUD", "AZURECLOUD":
		resource, authority = "vault.azure.net", "https://login.microsoftonline.com"
	case "AZUREUSGOVERNMENTCLOUD", "AZUREUSGOVERNMENT":
		resource, authority = "vault.usgovcloudapi.net", "https://login.microsoftonline.us"
	case "AZURECHINACLOUD":
		resource, authority = "vault.azure.cn", "https://login.chinacloudapi.cn"
	default:
		return "", "", errors.New("environment must be AzurePublicCloud, AzureUSGovernmentCloud or AzureChinaCloud. " +
			"For any other cloud, set resource and AZURE_AUTHORITY_HOST instead")
	}

	resource = strings.ToLower(cmp.Or(c.Resource, resource))
	if !regexp.MustCompile(`^[0-9a-z-]+(\.[0-9a-z-]+)+$`).MatchString(resource) {
		return "", "", errors.New("resource must be a DNS suffix without https://, such as managedhsm.azure.net")
	}

	authority, err = restkms.ParseEndpoint(cmp.Or(c.Credentials.AuthorityHost, authority))
	if err != nil {
		return "", "", fmt.Errorf("AZURE_AUTHORITY_HOST: %w", err)
	}
	return resource, authority, nil
}

// vaultURL is the only address that receives access tokens.
func (c Config) vaultURL(resource string) (string, error) {
	for _, p := range []struct{ name, value, env string }{
		{"vault_name", c.VaultName, "VAULT_AZUREKEYVAULT_VAULT_NAME"},
		{"key_name", c.Key, "VAULT_AZUREKEYVAULT_KEY_NAME"},
	} {
		if p.value == "" {
			return "", fmt.Errorf("%s is missing: set it in the seal stanza, or set %s", p.name, p.env)
		}
		if !regexp.MustCompile(`^[0-9A-Za-z_-]{1,127}$`).MatchString(p.value) {
			return "", fmt.Errorf("%s must be the short name, not a URL", p.name)
		}
	}

	address, err := restkms.ParseEndpoint(cmp.Or(c.Endpoint, "https://"+c.VaultName+"."+resource))
	if err != nil {
		return "", fmt.Errorf("endpoint: %w", err)
	}
	return address, nil
}

// KeyName returns the key's URL in lower case, because Azure ignores case. It is "" if the configuration is invalid.
func (c Config) KeyName() string {
	resource, _, err := c.cloud()
	if err != nil {
		return ""
	}
	vault, err := c.vaultURL(resource)
	if err != nil {
		return ""
	}

	name := vault + "/keys/" + strings.ToLower(c.Key)
	if c.Signed {
		name += " (signed)"
	}
	return name
}
