package azurekeyvault

import (
	"bytes"
	"encoding/base64"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/seal/restkms"
	"github.com/strongroom/strongroom/internal/storage/seal/sealtest"
	"github.com/strongroom/strongroom/internal/storage/secret"
	"github.com/strongroom/strongroom/test/helpers/cloudtest"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

func start(t *testing.T) (*cloudtest.Cloud, Config) {
	cloud := cloudtest.New(t)
	cloud.Setenv()
	return cloud, Config{VaultName: "my-vault", Key: "unseal", Endpoint: cloud.URL, Transport: cloud.Transport,
		Credentials: Credentials{TenantID: cloudtest.Tenant, ClientID: cloudtest.ClientID, ClientSecret: secret.Bytes(cloudtest.ClientSecret), AuthorityHost: cloud.URL}}
}

func open(t *testing.T, c Config) *Seal {
	t.Helper()
	s, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestConformance(t *testing.T) {
	_, c := start(t)
	for _, c.Signed = range []bool{false, true} {
		other := c
		other.Key = "other"
		sealtest.Test(t, open(t, c), open(t, other))
	}
}

func TestFaults(t *testing.T) {
	cloud, c := start(t)
	cloudtest.TestFaults(t, cloud, open(t, c))
}

func TestRotation(t *testing.T) {
	cloud, c := start(t)
	cloudtest.TestRotation(t, cloud, open(t, c))
}

func TestWrapNeedsPermissionToUnwrap(t *testing.T) {
	cloud, c := start(t)
	cloud.Deny("unwrapkey")
	_, err := open(t, c).Wrap(t.Context(), secret.NewKey())
	cloudtest.Expect(t, "wrap", err, seal.ErrRefused, "has permission for unwrapkey")
}

func TestSignedRefusesWhatOthersWrapped(t *testing.T) {
	_, c := start(t)
	plain := open(t, c)
	c.Signed = true
	signed := open(t, c)
	unsignedCopy, signedCopy := cloudtest.Wrap(t, plain), cloudtest.Wrap(t, signed)
	_, err := signed.Unwrap(t.Context(), unsignedCopy)
	cloudtest.Expect(t, "no signature", err, secret.ErrOpen, "has no signature")
	_, err = plain.Unwrap(t.Context(), signedCopy)
	cloudtest.Expect(t, "setting removed", err, secret.ErrOpen, "Set signed = true")

	e, _ := restkms.ParseEnvelope(Type, unsignedCopy)
	genuine, _ := restkms.ParseEnvelope(Type, signedCopy)
	e.Signature = genuine.Signature
	mixed, _ := e.Marshal(Type)
	_, err = signed.Unwrap(t.Context(), mixed)
	cloudtest.Expect(t, "another copy's signature", err, secret.ErrOpen, "invalid signature")
}

func TestIdentities(t *testing.T) {
	cloud, c := start(t)
	const tenant, id, password, token = "AZURE_TENANT_ID", "AZURE_CLIENT_ID", "AZURE_CLIENT_SECRET", "AZURE_FEDERATED_TOKEN_FILE"
	const app = tenant + "=" + cloudtest.Tenant + " " + id + "=" + cloudtest.ClientID + " "
	for _, test := range []struct{ env, login, failure string }{
		{env: app + token + "=" + cloud.TokenFile, login: "workload identity"},
		{env: app + token + "=" + cloud.TokenFile + " " + password + "=" + cloudtest.ClientSecret, login: "secret"},
		{env: app + "AZURE_CLIENT_CERTIFICATE_PATH=" + cloud.File(cloud.Certificate()), login: "certificate"},
		{env: "", login: "managed identity"},
		{env: app, login: "managed identity " + cloudtest.ClientID},
		// None of these falls back to the machine's identity.
		{env: app + token + "=" + cloud.File("expired"), failure: "federated credential"},
		{env: app + token + "=" + cloud.TokenFile + "-missing", failure: "no such file"},
		{env: app + password + "=wrong", failure: "has not expired"},
		{env: app + "AZURE_CLIENT_CERTIFICATE_PATH=" + cloud.TokenFile, failure: "must contain a certificate"},
		{env: password + "=" + cloudtest.ClientSecret, failure: "needs tenant_id and client_id"},
		{env: app + "AZURE_TOKEN_CREDENTIALS=WorkloadIdentityCredential", failure: "needs " + token},
		{env: app + "AZURE_TOKEN_CREDENTIALS=AzureCLICredential", failure: "does not run commands"},
	} {
		env := map[string]string{"AZURE_AUTHORITY_HOST": cloud.URL}
		for variable := range strings.FieldsSeq(test.env) {
			name, value, _ := strings.Cut(variable, "=")
			env[name] = value
		}
		before := cloud.Logins()
		var s *Seal
		var err error
		if c.Credentials, err = (Credentials{}).WithEnvironment(func(name string) string { return env[name] }); err == nil {
			s, err = New(c)
		}
		if err == nil {
			_, err = s.Wrap(t.Context(), secret.NewKey())
		}
		login, _, _ := strings.Cut(strings.TrimLeft(strings.TrimPrefix(cloud.Logins(), before), ", "), ",")
		if login != test.login || (err == nil) != (test.failure == "") || err != nil && !strings.Contains(err.Error(), test.failure) {
			t.Errorf("%+v: logged in with %q: %v", test, login, err)
		}
	}
}

func TestErrorsSayWhenTheManagedIdentityIsOnlyTheDefault(t *testing.T) {
	for method, want := range map[string]string{
		"":              "a managed identity, because no other credentials are set",
		managedIdentity: "a managed identity",
	} {
		if id, err := (Credentials{Method: method}).identity("", ""); err != nil || id.Name != want {
			t.Errorf("auth_method %q: %q, %v; want %q", method, id.Name, err, want)
		}
	}
}

func TestUnwrapForeignTakesBytesAndBase64(t *testing.T) {
	_, c := start(t)
	s, dataKey := open(t, c), secret.NewKey()
	ciphertext, version, err := s.wrapKey(t.Context(), dataKey)
	if err != nil {
		t.Fatal(err)
	}
	for _, wrapped := range [][]byte{ciphertext, base64.RawURLEncoding.AppendEncode(nil, ciphertext)} {
		if got, err := s.UnwrapForeign(t.Context(), seal.Blob{KeyID: version, WrappedKey: wrapped}); err != nil || !bytes.Equal(got, dataKey) {
			t.Errorf("%d bytes: %v", len(wrapped), err)
		}
	}
	_, err = s.UnwrapForeign(t.Context(), seal.Blob{KeyID: "../other", WrappedKey: ciphertext})
	cloudtest.Expect(t, "a path as the version", err, secret.ErrOpen, "no valid key version")
}

func TestAddresses(t *testing.T) {
	for _, test := range []struct{ environment, resource, vault, authority string }{
		{"", "", "vault.azure.net", "login.microsoftonline.com"},
		{"AZUREPUBLICCLOUD", "managedhsm.azure.net", "managedhsm.azure.net", "login.microsoftonline.com"},
		{"AzureUSGovernmentCloud", "", "vault.usgovcloudapi.net", "login.microsoftonline.us"},
		{"AzureChinaCloud", "", "vault.azure.cn", "login.chinacloudapi.cn"},
	} {
		c := Config{VaultName: "V", Key: "K", Environment: test.environment, Resource: test.resource}
		if _, authority, err := c.cloud(); err != nil || authority != "https://"+test.authority || c.KeyName() != "https://v."+test.vault+"/keys/k" {
			t.Errorf("%+v: %s, %s, %v", test, c.KeyName(), authority, err)
		}
	}
}
