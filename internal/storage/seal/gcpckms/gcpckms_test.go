package gcpckms

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/seal/sealtest"
	"github.com/strongroom/strongroom/internal/storage/secret"
	"github.com/strongroom/strongroom/test/helpers/cloudtest"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

func start(t *testing.T) *cloudtest.Cloud {
	cloud := cloudtest.New(t)
	cloud.Setenv()
	return cloud
}

func open(t *testing.T, cloud *cloudtest.Cloud, key, credentials string) *Seal {
	t.Helper()
	s, err := New(Config{Project: "my-project", Region: "global", KeyRing: "strongroom", CryptoKey: key, Credentials: credentials, Endpoint: cloud.URL, Transport: cloud.Transport})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestConformance(t *testing.T) {
	cloud := start(t)
	sealtest.Test(t, open(t, cloud, "unseal", ""), open(t, cloud, "other", ""))
}

func TestFaults(t *testing.T) {
	cloud := start(t)
	cloudtest.TestFaults(t, cloud, open(t, cloud, "unseal", cloud.Federation(true)))
}

func TestRotation(t *testing.T) {
	cloud := start(t)
	cloudtest.TestRotation(t, cloud, open(t, cloud, "unseal", ""))
}

func TestWrapNeedsPermissionToDecrypt(t *testing.T) {
	cloud := start(t)
	cloud.Deny("decrypt")
	_, err := open(t, cloud, "unseal", "").Wrap(t.Context(), secret.NewKey())
	cloudtest.Expect(t, "wrap", err, seal.ErrRefused, "roles/cloudkms.cryptoKeyEncrypterDecrypter")
}

func TestIdentities(t *testing.T) {
	cloud := start(t)
	for _, credentials := range []string{
		cloud.ServiceAccount(), cloud.File("\ufeff" + strings.ReplaceAll(cloud.ServiceAccount(), "\n", "\r\n")), // these sign their own tokens
		"", cloud.File(cloud.Federation(false)), cloud.Federation(true),
	} {
		cloudtest.Wrap(t, open(t, cloud, "unseal", credentials))
	}
	if got := cloud.Logins(); got != "metadata, federation, federation, impersonation" {
		t.Errorf("logins: %s", got)
	}
}

func TestBadCredentialsNeverFallBackToTheMachine(t *testing.T) {
	cloud := start(t)
	federation := cloud.Federation(false)
	for credentials, want := range map[string]string{
		filepath.Join(t.TempDir(), "missing"):                    "no such file",
		cloud.File(""):                                           "it is empty",
		cloud.ServiceAccount()[:500]:                             "not a JSON file",
		cloud.ServiceAccount()[1:]:                               "cannot read the file",
		`{"type":"api_key"}`:                                     "not supported",
		strings.Replace(cloud.ServiceAccount(), "MII", "AAA", 1): "not an RSA key",
		strings.Replace(federation, `{"file"`, `{"executable":{"command":"/x"},"file"`, 1): "does not run commands",
		strings.Replace(federation, `{`, `{"universe_domain":"example.com",`, 1):           "GOOGLE_CLOUD_UNIVERSE_DOMAIN",
		strings.Replace(federation, cloud.TokenFile, cloud.File("expired"), 1):             "invalid_grant",
	} {
		_, err := open(t, cloud, "unseal", credentials).Wrap(t.Context(), secret.NewKey())
		cloudtest.Expect(t, want, err, seal.ErrRefused, want)
	}
	if got := cloud.Logins(); got != "" {
		t.Errorf("logins: %s", got)
	}
}

func TestReplacedCredentialsNeedNoRestart(t *testing.T) {
	cloud := start(t)
	path := cloud.File(cloud.Federation(false))
	s := open(t, cloud, "unseal", path)
	cloudtest.Wrap(t, s)
	cloud.FailLogin(cloudtest.Refuses)
	if err := os.WriteFile(path, []byte(cloud.ServiceAccount()), 0o600); err != nil {
		t.Fatal(err)
	}
	cloudtest.Wrap(t, s)
}

func TestAddresses(t *testing.T) {
	c := Config{Project: "example.com:p", Region: "global", KeyRing: "r", CryptoKey: "k"}
	for universe, want := range map[string]string{"": "https://cloudkms.googleapis.com", "example.com": "https://cloudkms.example.com"} {
		c.Universe = universe
		if s, err := New(c); err != nil || s.endpoint != want {
			t.Errorf("%+v, %v; want %s", s, err, want)
		}
	}
	for _, c.Endpoint = range []string{"http://127.0.0.1", "127.0.0.1:443", "https://user:password@127.0.0.1", "https://127.0.0.1/v1"} {
		if _, err := New(c); err == nil || strings.Contains(err.Error()+c.KeyName(), "password") {
			t.Errorf("%s: %v, %s", c.Endpoint, err, c.KeyName())
		}
	}
}
