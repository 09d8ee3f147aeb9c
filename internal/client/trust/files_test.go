package trust

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"
)

func TestFilesWithByteOrderMarks(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"data":{}}`) }))
	server.TLS = &tls.Config{ClientAuth: tls.RequireAnyClientCert}
	server.StartTLS()
	defer server.Close()
	save := func(label string, der []byte) string {
		path := filepath.Join(t.TempDir(), "file.pem")
		if err := os.WriteFile(path, append([]byte("\ufeff"), pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der})...), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	der, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	cert, key := save("CERTIFICATE", server.Certificate().Raw), save("PRIVATE KEY", der)
	connect := func(env, flags api.TLSConfig) error {
		for name, value := range map[string]string{api.EnvVaultCACert: env.CACert, api.EnvVaultCAPath: env.CAPath, api.EnvVaultClientCert: env.ClientCert,
			api.EnvVaultClientKey: env.ClientKey, api.EnvVaultCACertBytes: "", movedCert: "", movedKey: ""} {
			t.Setenv(name, value)
		}
		DefaultConfig() // call it twice: the first call may change the environment
		c := DefaultConfig()
		if c.Error != nil {
			return c.Error
		}
		if err := ConfigureTLS(c, flags); err != nil {
			return err
		}
		c.Address, c.MaxRetries = server.URL, 0
		client, err := api.NewClient(c)
		if err == nil {
			_, err = client.Logical().Read("a")
		}
		return err
	}
	for _, files := range []api.TLSConfig{{CACert: cert, ClientCert: cert, ClientKey: key}, {CAPath: filepath.Dir(cert), ClientCert: cert, ClientKey: key}} {
		if err := connect(files, api.TLSConfig{}); err != nil {
			t.Errorf("in the environment, %+v: %v", files, err)
		}
		if err := connect(api.TLSConfig{}, files); err != nil {
			t.Errorf("as flags, %+v: %v", files, err)
		}
	}
	locked := api.TLSConfig{ClientCert: cert, ClientKey: save("ENCRYPTED PRIVATE KEY", der)}
	if err := connect(locked, api.TLSConfig{}); err == nil || !strings.Contains(err.Error(), "decrypt it first") {
		t.Errorf("an encrypted key: %v", err)
	}
}

// The server's CA is last in this bundle. A byte order mark precedes that CA, so the client library cannot parse it without help.
func TestLargeBundleStaysOutOfTheEnvironment(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"data":{}}`) }))
	defer server.Close()
	other := bytes.Clone(server.Certificate().Raw)
	other[bytes.Index(other, server.Certificate().RawSubjectPublicKeyInfo)+100]++ // another key
	bundle := strings.Repeat(string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: other})), 200) +
		"\ufeff" + string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
	file := filepath.Join(t.TempDir(), "bundle.pem")
	if err := os.WriteFile(file, []byte(bundle), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv(api.EnvVaultCACertBytes, "")
	t.Setenv(api.EnvVaultCACert, file)
	c := DefaultConfig()
	c.Address, c.MaxRetries = server.URL, 0
	client, err := api.NewClient(c)
	if err == nil {
		_, err = client.Logical().Read("a")
	}
	if err != nil {
		t.Error(err)
	}
	if out, err := exec.Command("sh", "-c", `printf %s "$VAULT_CACERT"`).Output(); err != nil || string(out) != file {
		t.Errorf("a child process got %q, %v", out, err)
	}
}
