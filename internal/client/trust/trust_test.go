package trust

import (
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

// A CA file is accepted in every common encoding, whether a flag or the environment names it.
func TestCAFiles(t *testing.T) {
	s := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) }))
	defer s.Close()
	ca := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw}))
	request := func(config *api.Config) error {
		config.Address, config.MaxRetries = s.URL, 0
		client, err := api.NewClient(config)
		if err != nil {
			return err
		}
		_, err = client.Logical().Read("a")
		return err
	}
	for name, content := range map[string]string{"plain": ca, "a mark": "\ufeff" + ca, "UTF-16": "\xff\xfe" + strings.Join(strings.Split(ca, ""), "\x00") + "\x00"} {
		file := filepath.Join(t.TempDir(), "ca.pem")
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		config := DefaultConfig()
		if err := ConfigureTLS(config, api.TLSConfig{CACert: file}); err != nil {
			t.Errorf("%s: %v", name, err)
		} else if err := request(config); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		t.Setenv(api.EnvVaultCACertBytes, "")
		t.Setenv(api.EnvVaultCACert, file)
		if config = DefaultConfig(); config.Error != nil {
			t.Errorf("%s in the environment: %v", name, config.Error)
		} else if err := request(config); err != nil {
			t.Errorf("%s in the environment: %v", name, err)
		}
		t.Setenv(api.EnvVaultCACert, "")
		t.Setenv(api.EnvVaultCACertBytes, "")
	}
	t.Setenv(api.EnvVaultCACertBytes, strings.ReplaceAll(ca, "\n", `\n`))
	if err := request(DefaultConfig()); err != nil {
		t.Errorf("text in the environment: %v", err)
	}
	if err := ConfigureTLS(DefaultConfig(), api.TLSConfig{CACert: "absent"}); err == nil {
		t.Error("an absent file is no error")
	}
}
