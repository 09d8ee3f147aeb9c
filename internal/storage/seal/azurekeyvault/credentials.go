package azurekeyvault

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/cloud"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"

	"github.com/strongroom/strongroom/internal/storage/seal/restkms"
	"github.com/strongroom/strongroom/internal/storage/secret"
	"github.com/strongroom/strongroom/internal/usertext"
)

// Credentials select one identity, the first that is configured: client secret, certificate, federated token or managed identity.
type Credentials struct {
	TenantID, ClientID  string
	ClientSecret        secret.Bytes
	ReloadSecret        func() (secret.Bytes, error) // if set, replaces ClientSecret at each login
	CertificatePath     string
	CertificatePassword secret.Bytes
	SendChain           bool
	TokenFile           string // of workload identity
	ResourceID          string // of a user-assigned managed identity
	AuthorityHost       string // "": the environment's
	Method              string // auth_method; "": by the order above
}

// The values of auth_method.
const (
	clientSecret     = "client_secret"
	certificate      = "certificate"
	workloadIdentity = "workload_identity"
	managedIdentity  = "managed_identity"
	environment      = "environment" // a client secret or a certificate
)

// WithEnvironment fills in unset fields from the variables that Azure's libraries read and the workload identity webhook sets.
func (c Credentials) WithEnvironment(getenv func(string) string) (Credentials, error) {
	// The secret in the environment belongs to the client ID in the environment.
	envClientID := getenv("AZURE_CLIENT_ID")
	isSameClient := envClientID == "" || c.ClientID == "" || envClientID == c.ClientID
	if len(c.ClientSecret) == 0 && isSameClient {
		c.ClientSecret = secret.Bytes(getenv("AZURE_CLIENT_SECRET"))
	}
	c.TenantID = cmp.Or(c.TenantID, getenv("AZURE_TENANT_ID"))
	c.ClientID = cmp.Or(c.ClientID, envClientID)

	if c.CertificatePath == "" {
		c.CertificatePath = getenv("AZURE_CLIENT_CERTIFICATE_PATH")
	}
	if len(c.CertificatePassword) == 0 {
		c.CertificatePassword = secret.Bytes(getenv("AZURE_CLIENT_CERTIFICATE_PASSWORD"))
	}
	chain := getenv("AZURE_CLIENT_SEND_CERTIFICATE_CHAIN")
	c.SendChain = chain == "1" || strings.EqualFold(chain, "true")

	c.TokenFile = getenv("AZURE_FEDERATED_TOKEN_FILE")
	c.AuthorityHost = getenv("AZURE_AUTHORITY_HOST")

	hasExplicitMethod := c.Method != "" && c.Method != "default"
	if hasExplicitMethod || len(c.ClientSecret) > 0 {
		return c, nil // as in Vault, the variables below apply only to the default order
	}

	switch strings.ToLower(getenv("AZURE_TOKEN_CREDENTIALS")) {
	case "", "prod":
	case "environmentcredential":
		c.Method = environment
	case "workloadidentitycredential":
		c.Method = workloadIdentity
	case "managedidentitycredential":
		c.Method = managedIdentity
	default:
		return c, errors.New(
			"AZURE_TOKEN_CREDENTIALS must be prod, EnvironmentCredential, WorkloadIdentityCredential or ManagedIdentityCredential; " +
				"the server does not run commands, such as the Azure CLI, to get credentials")
	}

	fallsBackToManaged := c.Method == "" && c.method() == managedIdentity
	if getenv("AZURE_USERNAME") != "" && fallsBackToManaged {
		return c, errors.New("AZURE_USERNAME is not supported: use a client secret, a certificate, workload identity or a managed identity")
	}
	return c, nil
}

// method returns the configured auth_method, or else the first one that has credentials.
func (c Credentials) method() string {
	switch {
	case c.Method != "" && c.Method != "default" && c.Method != environment:
		return c.Method
	case len(c.ClientSecret) > 0:
		return clientSecret
	case c.CertificatePath != "":
		return certificate
	case c.Method == environment:
		return clientSecret // identity then reports that the secret is missing
	case c.TokenFile != "":
		return workloadIdentity
	}
	return managedIdentity
}

// identity rejects an incomplete configuration. DefaultAzureCredential would fall back to the node's identity, and then run az.
func (c Credentials) identity(resource, authority string) (restkms.Identity, error) {
	var id restkms.Identity
	var missing string
	method := c.method()
	switch method {
	case clientSecret:
		id = restkms.Identity{
			Name:   "the client secret",
			Remedy: "Check tenant_id, client_id and client_secret. Also check that the client secret has not expired",
		}
		if len(c.ClientSecret) == 0 {
			missing = "client_secret or AZURE_CLIENT_SECRET"
		}
	case certificate:
		id = restkms.Identity{
			Name:   "the client certificate",
			Remedy: "Check the certificate file. The certificate must be registered for client_id and must not have expired",
		}
		if c.CertificatePath == "" {
			missing = "cert_path or AZURE_CLIENT_CERTIFICATE_PATH"
		}
	case workloadIdentity:
		id = restkms.Identity{
			Name:   "workload identity",
			Remedy: "Check AZURE_FEDERATED_TOKEN_FILE. Also check the federated credential's issuer, subject and audience",
		}
		if c.TokenFile == "" {
			missing = "AZURE_FEDERATED_TOKEN_FILE, which is set in pods that have the label azure.workload.identity/use"
		}
	case managedIdentity:
		id = restkms.Identity{
			Name:   "a managed identity",
			Remedy: "Assign the managed identity to this machine. If the identity is user-assigned, set client_id",
		}
		if c.Method != managedIdentity {
			id.Name += ", because no other credentials are set"
		}
	default:
		return id, errors.New("auth_method must be client_secret, certificate, workload_identity, managed_identity, environment or default")
	}

	hasIDs := c.TenantID != "" && c.ClientID != ""
	if missing == "" && method != managedIdentity && !hasIDs {
		missing = "tenant_id and client_id, or AZURE_TENANT_ID and AZURE_CLIENT_ID"
	}
	if missing != "" {
		return id, fmt.Errorf("logging in with %s needs %s", id.Name, missing)
	}

	id.Fetch = func(ctx context.Context, client *http.Client) (restkms.Token, error) {
		credential, err := c.newCredential(azcore.ClientOptions{
			Cloud:     cloud.Configuration{ActiveDirectoryAuthorityHost: authority},
			Transport: client,
			Retry:     policy.RetryOptions{MaxRetries: -1}, // the node retries, and tries its other seals first
		})
		if err != nil {
			return restkms.Token{}, err
		}

		token, err := credential.GetToken(ctx, policy.TokenRequestOptions{Scopes: []string{"https://" + resource + "/.default"}})
		return restkms.Token{Value: token.Token, Expiry: token.ExpiresOn}, err
	}
	return id, nil
}

// newCredential reads the files each time, so that replaced files need no restart.
// Instance discovery is off, because it would contact the public cloud about any other authority.
func (c Credentials) newCredential(options azcore.ClientOptions) (azcore.TokenCredential, error) {
	switch c.method() {
	case clientSecret:
		if c.ReloadSecret != nil {
			var err error
			c.ClientSecret, err = c.ReloadSecret()
			if err != nil {
				return nil, err
			}
		}
		return azidentity.NewClientSecretCredential(c.TenantID, c.ClientID, string(c.ClientSecret),
			&azidentity.ClientSecretCredentialOptions{ClientOptions: options, DisableInstanceDiscovery: true})
	case certificate:
		return c.certificateCredential(options)
	case workloadIdentity:
		token, err := restkms.ReadFile(c.TokenFile)
		if err != nil {
			return nil, err
		}
		assertion := func(context.Context) (string, error) { return strings.TrimSpace(string(token)), nil }
		return azidentity.NewClientAssertionCredential(c.TenantID, c.ClientID, assertion,
			&azidentity.ClientAssertionCredentialOptions{ClientOptions: options, DisableInstanceDiscovery: true})
	}

	managed := &azidentity.ManagedIdentityCredentialOptions{ClientOptions: options}
	if c.ResourceID != "" {
		managed.ID = azidentity.ResourceID(c.ResourceID)
	} else if c.ClientID != "" {
		managed.ID = azidentity.ClientID(c.ClientID)
	}
	return azidentity.NewManagedIdentityCredential(managed)
}

func (c Credentials) certificateCredential(options azcore.ClientOptions) (azcore.TokenCredential, error) {
	content, err := restkms.ReadFile(c.CertificatePath)
	if err != nil {
		return nil, err
	}
	defer clear(content)

	password := c.CertificatePassword
	if text, err := usertext.Decode(content); err == nil && strings.Contains(text, "-----BEGIN") {
		content = usertext.PEM(text)
		password = nil
	}

	chain, key, err := azidentity.ParseCertificates(content, password)
	if err != nil {
		return nil, fmt.Errorf("%s must contain a certificate and its RSA key, in unencrypted PEM or in PKCS #12: %w",
			c.CertificatePath, err)
	}
	return azidentity.NewClientCertificateCredential(c.TenantID, c.ClientID, chain, key,
		&azidentity.ClientCertificateCredentialOptions{
			ClientOptions:            options,
			DisableInstanceDiscovery: true,
			SendCertificateChain:     c.SendChain,
		})
}
