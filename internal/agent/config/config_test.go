package config

import (
	"crypto/tls"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/files"
	"github.com/strongroom/strongroom/internal/settings"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

func load(t *testing.T, text string, flags map[string]string) (*Config, []string, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "agent.hcl")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return Load([]string{path}, flags)
}

// Load accepts every syntax that Vault's documentation shows.
func TestDocumented(t *testing.T) {
	approle := &AppRole{RoleID: "/etc/role", SecretID: CredentialFile{Path: "/etc/secret", Remove: true}}
	sink := func(path string) Sink {
		return Sink{Path: path, File: files.Options{Mode: 0o640, Owner: -1, Group: -1}}
	}
	tests := []struct {
		name, text   string
		methodConfig any
		sinks        []Sink
	}{
		{"sinks in a block of their own", `
auto_auth {
  method {
    type = "approle"
    config = {
      role_id_file_path = "/etc/role"
      secret_id_file_path = "/etc/secret"
    }
  }
  sinks {
    sink {
      type = "file"
      config = { path = "/tmp/a" }
    }
  }
}`, approle, []Sink{sink("/tmp/a")}},
		{"labels and several sinks", `
cache {}
auto_auth {
  method "approle" {
    mount_path = "auth/approle"
    config {
      role_id_file_path = "/etc/role"
      secret_id_file_path = "/etc/secret"
    }
  }
  sink "file" { config = { path = "/tmp/a" } }
  sink "file" { config = { path = "/tmp/b" } }
}`, approle, []Sink{sink("/tmp/a"), sink("/tmp/b")}},
		{"JSON", `{
  "auto_auth": {
    "method": [{"type": "approle", "config": {"role_id_file_path": "/etc/role", "secret_id_file_path": "/etc/secret"}}],
    "sinks": [{"sink": {"type": "file", "config": {"path": "/tmp/a"}}}, {"sink": {"type": "file", "config": {"path": "/tmp/b"}}}]
  }
}`, approle, []Sink{sink("/tmp/a"), sink("/tmp/b")}},
		{"a sink that is wrapped and encrypted", `
auto_auth {
  method "kubernetes" { config = { role = "app" } }
  sink "file" {
    wrap_ttl = "5m"
    aad      = "x"
    dh_type  = "curve25519"
    dh_path  = "/tmp/key"
    config = {
      path = "/tmp/a"
      mode = 0600
    }
  }
}`, &JWT{Role: "app", File: CredentialFile{Path: serviceAccountTokenPath, Every: time.Minute}}, []Sink{{
			Path: "/tmp/a", File: files.Options{Mode: 0o600, Owner: -1, Group: -1}, WrapTTL: 5 * time.Minute, KeyFile: "/tmp/key", AAD: "x",
		}}},
	}
	for _, test := range tests {
		c, warnings, err := load(t, test.text, nil)
		if err != nil || len(warnings) > 0 {
			t.Errorf("%s: %v, %v", test.name, warnings, err)
			continue
		}
		if !reflect.DeepEqual(c.Auth.Method.Way, test.methodConfig) || !reflect.DeepEqual(c.Auth.Sinks, test.sinks) {
			t.Errorf("%s: %+v, %+v", test.name, c.Auth.Method.Way, c.Auth.Sinks)
		}
	}
}

// Load accepts the output of `agent generate-config`, and all template settings.
func TestTemplates(t *testing.T) {
	const login = `auto_auth {
  method {
    type = "token_file"
    config { token_file_path = "/home/ada/.vault-token" }
  }
}
vault {
  address = "http://localhost:8200"
  retry { num_retries = 5 }
}
template_config {
  static_secret_render_interval = "10m"
  exit_on_retry_failure         = true
  max_connections_per_host      = 20
}
`
	c, warnings, err := load(t, login+`
env_template "FOO_PASSWORD" {
  contents             = "{{ with secret \"secret/data/foo\" }}{{ .Data.data.password }}{{ end }}"
  error_on_missing_key = true
}
exec {
  command                   = ["./my-app", "arg1"]
  restart_on_secret_changes = "never"
  restart_stop_signal       = "SIGINT"
}`, map[string]string{"address": "https://flag:1"})
	if err != nil || len(warnings) > 0 {
		t.Fatal(warnings, err)
	}
	if c.Server.Address != "https://flag:1" || c.Server.Retries != 5 || c.Render.Interval != 10*time.Minute || !c.Render.ExitOnFailure || c.Render.Connections != 20 {
		t.Errorf("%+v, %+v", c.Server, c.Render)
	}
	if want := (Exec{Command: []string{"./my-app", "arg1"}, KeepRunning: true, RestartSignal: "SIGINT"}); !reflect.DeepEqual(*c.Exec, want) {
		t.Errorf("exec: %+v", *c.Exec)
	}
	if e := c.Env[0]; e.Variable != "FOO_PASSWORD" || !e.ErrorOnMissingKey {
		t.Errorf("env_template: %+v", e)
	}

	c, warnings, err = load(t, login+`
template {
  source = "/etc/vault/server.key.ctmpl"
  destination = "/etc/vault/server.key"
}
template {
  source = "a"
  destination = "b"
  user = 33
  perms = "0600"
  create_dest_dirs = false
  wait = "2s:10s"
  exec { command = ["nginx", "-s", "reload"] }
}`, nil)
	if err != nil || len(warnings) > 0 {
		t.Fatal(warnings, err)
	}
	want := Template{
		At: c.Files[1].At, Source: "a", Destination: "b", File: files.Options{Mode: 0o600, Owner: 33, Group: -1}, Command: []string{"nginx", "-s", "reload"},
		CommandTimeout: 30 * time.Second, MinWait: 2 * time.Second, MaxWait: 10 * time.Second,
	}
	if !reflect.DeepEqual(c.Files[1], want) || c.Files[1].At == (settings.Position{}) {
		t.Errorf("template: %+v", c.Files[1])
	}
}

// A namespace that is set only in the auto_auth method block also applies to templates. A namespace on the command line overrides
// all others.
func TestNamespaces(t *testing.T) {
	for _, test := range []struct{ vault, method, flag, login, rest string }{
		{"", "m", "", "m", "m"}, {"v", "", "", "v", "v"}, {"v", "m", "", "m", "v"}, {"v", "m", "f", "f", "f"},
	} {
		text := "vault { namespace = \"" + test.vault + "\" }\nauto_auth {\nmethod \"token_file\" {\nnamespace = \"" + test.method +
			"\"\nconfig = { token_file_path = \"t\" }\n}\nsink \"file\" { config = { path = \"p\" } }\n}"
		c, _, err := load(t, text, map[string]string{"namespace": test.flag})
		if err != nil {
			t.Fatal(err)
		}
		if c.Auth.Method.Namespace != test.login || c.Server.Namespace != test.rest {
			t.Errorf("%+v: the login's is %q, the others' is %q", test, c.Auth.Method.Namespace, c.Server.Namespace)
		}
	}
}

// Agents with different auth method settings have different login fingerprints, so those agents do not share a disk cache.
func TestLogin(t *testing.T) {
	seen := map[string]string{}
	for _, text := range []string{"role = \"a\"", "role = \"b\"", "role = \"a\"\ntoken_path = \"p\""} {
		c, _, err := load(t, "cache {\npersist = { type = \"kubernetes\", path = \"/cache\" }\n}\nauto_auth {\nmethod \"kubernetes\" {\nconfig {\n"+text+"\n}\n}\nsink \"file\" { config = { path = \"s\" } }\n}", nil)
		if err != nil {
			t.Fatal(err)
		}
		if *c.Persist != (Persist{Path: "/cache", ExitOnErr: true, TokenFile: serviceAccountTokenPath}) {
			t.Errorf("%+v", c.Persist)
		}
		if other, ok := seen[c.LoginFingerprint()]; ok {
			t.Errorf("%q and %q are one login", text, other)
		}
		seen[c.LoginFingerprint()] = text
	}
}

func TestErrors(t *testing.T) {
	const method = "method \"jwt\" { config = {\nrole = \"r\"\npath = \"p\"\n} }\n"
	auth := "auto_auth {\n" + method + "}\n"
	file := "template {\ncontents = \"x\"\ndestination = \"d\"\n}\n"
	for text, want := range map[string]string{
		"":                                      "is empty (in a directory, only *.hcl and *.json files are read)",
		auth:                                    "nothing to do: add a sink to auto_auth, or add a template or listener block",
		"auto_auth {\nmethod \"aws\" {}\n}":     `agent.hcl:2:1: method: auto-auth does not support the method "aws"`,
		"auto_auth {\nmethod \"jwt\" {}\n}":     "jwt: role is missing from the config block",
		"auto_auth {\n" + method + method + "}": "only one method block is allowed",
		auth + file + "cache {\npersist \"disk\" {\npath = \"p\"\n}\n}":                                `agent.hcl:12:1: persist: unknown persistent cache type "disk": use "kubernetes"`,
		auth + file + "cache {\npersist \"kubernetes\" {}\n}":                                          "path is missing: set it to the cache directory",
		"listener \"unix\" { address = \"a\" }\ncache {\npersist \"kubernetes\" {\npath = \"p\"\n}\n}": "persist needs an auto_auth block",
		auth + "telemetry { circonus_api_token = \"x\" }":                                              "agent.hcl:7:13: circonus_api_token: this service is not supported",
		auth + "template {\ndestination = \"d\"\n}":                                                    "set exactly one of source (a template file) and contents",
		auth + "template {\ncontents = \"x\"\n}":                                                       "destination is missing",
		auth + file + file:                                                                             "two templates write to d",
		auth + "env_template \"A\" { contents=\"x\"}":                                                  "env_template needs an exec block",
		"auto_auth {\n" + method + "sink \"file\" {\naad = \"x\"\nconfig = { path = \"p\" }\n}\n}":     "aad applies only to encrypted tokens",
	} {
		if _, _, err := load(t, text, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
	c, warnings, err := load(t, auth+file+"colour = \"red\"", nil)
	if err != nil || c == nil || len(warnings) != 1 || !strings.Contains(warnings[0], "unknown or unsupported field colour found in configuration at") {
		t.Errorf("an unknown setting: %q, %v", warnings, err)
	}
}

func TestKeyExchangePreferences(t *testing.T) {
	c, _, err := load(t, `api_proxy {}
listener "tcp" { address = "127.0.0.1:8100" tls_disable = true tls_key_exchange_preferences = ["unknown"] }
listener "tcp" { address = "127.0.0.1:8101" tls_cert_file = "c" tls_key_file = "k" tls_key_exchange_preferences = ["X25519MLKEM768"] }`, nil)
	if err != nil {
		t.Fatal(err)
	}

	if got := c.Listeners[1].KeyExchanges; !reflect.DeepEqual(got, []tls.CurveID{tls.X25519MLKEM768}) {
		t.Errorf("got %v", got)
	}
}

func TestInsecureCipherSuiteGetsAWarning(t *testing.T) {
	_, warnings, err := load(t, `api_proxy {}
listener "tcp" { address = "127.0.0.1:8100" tls_disable = true tls_cipher_suites = "TLS_RSA_WITH_RC4_128_SHA,TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256" }`, nil)
	if err != nil || !strings.Contains(strings.Join(warnings, ""), "TLS_RSA_WITH_RC4_128_SHA") {
		t.Errorf("%q, %v", warnings, err)
	}
}

func TestKeysAndTypesIgnoreCase(t *testing.T) {
	for _, text := range []string{`
AUTO_AUTH {
  METHOD "Token_File" { CONFIG = { TOKEN_FILE_PATH = "token" } }
  SINK "FILE" { CONFIG = { PATH = "sink" } }
}
DISABLE_KEEP_ALIVES = ["Templating"]
API_PROXY { USE_AUTO_AUTH_TOKEN = "Force" }
CACHE { PERSIST "Kubernetes" { PATH = "cache" } }
LISTENER "Unix" { ADDRESS = "socket" ROLE = "Metrics_Only" }`,
		`{"Auto_Auth": {"Method": [{"Type": "Token_File", "Config": {"Token_File_Path": "token"}}]},
"Listener": [{"Type": "TCP", "Address": "127.0.0.1:1", "TLS_Disable": true, "Require_Request_Header": true}]}`,
	} {
		got, warnings, err := load(t, text, nil)
		want, _, wantErr := load(t, strings.ToLower(text), nil)
		if err != nil || wantErr != nil || len(warnings) > 0 || !reflect.DeepEqual(got, want) {
			t.Errorf("%s\ngot %+v, %v, %v\nwant %+v, %v", text, got, warnings, err, want, wantErr)
		}
	}
}

func TestTemplatesShareTheNullDevice(t *testing.T) {
	text := `auto_auth { method "token_file" { config { token_file_path = "t" } } }` + strings.Repeat(` template { contents = "a" destination = "/dev/null" }`, 2)
	if _, _, err := load(t, text, nil); err != nil {
		t.Error(err)
	}
}
