// Package config parses and validates the configuration of an agent or proxy, and fills in defaults. It accepts the keys that
// Vault documents (https://developer.hashicorp.com/vault/docs/agent-and-proxy).
package config

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/observe/metrics"
	"github.com/strongroom/strongroom/internal/settings"
	"github.com/strongroom/strongroom/internal/settings/logs"
	"github.com/strongroom/strongroom/internal/settings/telemetry"
)

// Config is the configuration of an agent or proxy. Load fills in all defaults.
type Config struct {
	Server        Server
	Auth          *Auth // nil without auto_auth
	Render        Render
	Files         []Template
	Env           []Template // each is rendered to an environment variable of the Exec process
	Exec          *Exec      // nil without an exec block
	Log           logs.Options
	PIDFile       string // empty if not configured
	ExitAfterAuth bool   // exit_after_auth

	Listeners        []Listener
	UseAutoAuthToken string   // ClientToken, FallbackToken or ForcedToken; empty means ClientToken
	PrependNamespace bool     // the namespace of a request is relative to the vault block's namespace
	Cache            bool     // cache responses that have a lease
	Persist          *Persist // nil if the cache is not stored on disk
	Telemetry        metrics.Options
}

// Server is the vault block: how to connect to the server.
type Server struct {
	Address, Namespace    string
	CACert, CAPath        string
	ClientCert, ClientKey string
	ServerName            string
	SkipVerify            bool
	Retries               int         // retries of a failed request; negative disables them
	NoRedirects           bool        // -disable-redirects
	Headers               http.Header // sent with every request
	NoKeepAlive           []string    // features (e.g. templating) without keep-alive

	Connections http.RoundTripper `json:"-"` // the result of remote.NewSharedTransport; if nil, each client has its own transport
}

// Environment returns the variables that point the CLI at this server. They are passed to template commands.
func (s Server) Environment() map[string]string {
	env := map[string]string{
		"VAULT_ADDR":            s.Address,
		"VAULT_CACERT":          s.CACert,
		"VAULT_CAPATH":          s.CAPath,
		"VAULT_CLIENT_CERT":     s.ClientCert,
		"VAULT_CLIENT_KEY":      s.ClientKey,
		"VAULT_TLS_SERVER_NAME": s.ServerName,
	}
	if s.SkipVerify {
		env["VAULT_SKIP_VERIFY"] = "true"
	}

	maps.DeleteFunc(env, func(_, value string) bool { return value == "" })
	return env
}

// Render is the template_config block.
type Render struct {
	ExitOnFailure bool          // exit_on_retry_failure
	Interval      time.Duration // how often secrets without a lease are reread
	Connections   int           // maximum number of connections to the server
	Threshold     float64       // a non-renewable secret is replaced after this fraction of its TTL
	KeepLeases    bool          // revoke_on_exit = false
}

// Exec is the exec block: the process that receives secrets as environment variables.
type Exec struct {
	Command        []string
	Shell          bool   // the command was configured as one string, and runs in a shell
	Stdout, Stderr string // output files; if empty, the agent's own streams are used
	KeepRunning    bool   // restart_on_secret_changes = "never"
	RestartSignal  string // such as SIGTERM
}

// Persist is the persist block inside the cache block. It specifies where the agent stores tokens and leases across restarts.
type Persist struct {
	Path            string // a directory
	KeepAfterImport bool   // keep_after_import
	ExitOnErr       bool
	TokenFile       string // service_account_token_file, from which the encryption key is derived
}

const (
	defaultAddress  = "https://127.0.0.1:8200"
	defaultRetries  = 12
	defaultInterval = 5 * time.Minute
)

type decoder struct {
	settings.Decoder
	config *Config
}

// Load reads the configuration from paths. For a directory, it reads the *.hcl and *.json files in name order. Environment
// variables override the files, and flags override both. Each key of the flags map is the name of a log setting or of a setting
// in the vault block. Load also returns warnings for the user.
func Load(paths []string, flags map[string]string) (*Config, []string, error) {
	d := newDecoder()
	if len(paths) == 0 {
		return nil, nil, errors.New("no configuration: specify a file or directory with -config=PATH")
	}
	if err := settings.Load(paths, func(b *settings.Block) error { return d.Decode(b, d.rootSetters()) }); err != nil {
		return nil, d.Warnings, err
	}

	err := errors.Join(d.applyEnvironment(), d.applyFlags(flags))
	namespaceOverridden := os.Getenv("VAULT_NAMESPACE") != "" || flags["namespace"] != ""
	d.config.resolveNamespaces(namespaceOverridden)
	if err != nil {
		return d.config, d.Warnings, err
	}

	err = d.check()
	return d.config, d.Warnings, err
}

func newDecoder() *decoder {
	return &decoder{config: &Config{
		Telemetry: metrics.Options{Retention: telemetry.DefaultRetention},
		Server:    Server{Address: defaultAddress, Retries: defaultRetries},
		Render:    Render{Interval: defaultInterval, Connections: 10, Threshold: 0.9},
	}}
}

// Check returns an error if an agent would reject or ignore any part of a configuration. Unlike Load, it parses the text argument
// instead of files, and applies no overrides from the environment. The name argument identifies the configuration in errors.
func Check(name string, text []byte) error {
	d := newDecoder()
	tree, err := settings.Parse(name, text)
	if err != nil {
		return err
	}

	err = d.Decode(tree, d.rootSetters())
	if err == nil {
		err = d.check()
	}

	for _, warning := range d.Warnings {
		err = errors.Join(err, errors.New(warning))
	}
	return err
}

func (d *decoder) applyEnvironment() error {
	return d.override("environment", os.Getenv, map[string]string{
		"VAULT_ADDR":                           "address",
		"VAULT_CACERT":                         "ca_cert",
		"VAULT_CAPATH":                         "ca_path",
		"VAULT_CLIENT_CERT":                    "client_cert",
		"VAULT_CLIENT_KEY":                     "client_key",
		"VAULT_SKIP_VERIFY":                    "tls_skip_verify",
		"VAULT_TLS_SERVER_NAME":                "tls_server_name",
		"VAULT_NAMESPACE":                      "namespace",
		"VAULT_MAX_RETRIES":                    "num_retries",
		"VAULT_LOG_LEVEL":                      "log_level",
		"VAULT_LOG_FORMAT":                     "log_format",
		"VAULT_AGENT_DISABLE_IDLE_CONNECTIONS": "disable_idle_connections",
		"VAULT_AGENT_DISABLE_KEEP_ALIVES":      "disable_keep_alives",
		"VAULT_PROXY_DISABLE_IDLE_CONNECTIONS": "disable_idle_connections",
		"VAULT_PROXY_DISABLE_KEEP_ALIVES":      "disable_keep_alives",
	})
}

func (d *decoder) applyFlags(flags map[string]string) error {
	names := map[string]string{}
	for name := range flags {
		names[name] = name
	}
	return d.override("command line", func(name string) string { return flags[name] }, names)
}

// override applies environment variables or flags. names maps them to settings, and value reads them. Empty values are ignored.
func (d *decoder) override(origin string, value func(string) string, names map[string]string) error {
	setters := d.serverSetters()
	maps.Copy(setters, d.logSetters())
	d.addConnectionSetters(setters)
	setters["num_retries"] = parseRetries(&d.config.Server.Retries)
	setters["exit_after_auth"] = settings.Boolean(&d.config.ExitAfterAuth)
	setters["disable_redirects"] = settings.Boolean(&d.config.Server.NoRedirects)
	setters["wrap_ttl"] = settings.Refused("there is no auto-auth token to wrap: add an auto_auth block")
	if d.config.Auth != nil {
		setters["wrap_ttl"] = settings.Duration(&d.config.Auth.Method.WrapTTL)
	}

	var errs []error
	for name, key := range names {
		if text := value(name); text != "" {
			field := settings.Field{Name: name, At: settings.Position{File: origin}, Value: text}
			err := setters[key](field)
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// resolveNamespaces sets the namespaces of the auth method and the vault block. If only one is set, the other gets the same
// value. The environment and the command line override both.
func (c *Config) resolveNamespaces(overridden bool) {
	if c.Auth == nil {
		return
	}
	if c.Auth.Method.Namespace == "" || overridden {
		c.Auth.Method.Namespace = c.Server.Namespace
	}
	if c.Server.Namespace == "" {
		c.Server.Namespace = c.Auth.Method.Namespace
	}
}

// LoginFingerprint identifies the server and auth method. Tokens and leases cached under one fingerprint must not be used with
// another.
func (c *Config) LoginFingerprint() string {
	if c.Auth == nil {
		return ""
	}

	// This cannot fail: all of these values can be encoded as JSON.
	text, _ := json.Marshal([]any{c.Server.Address, c.Server.Namespace, c.Auth.Method})
	return fmt.Sprintf("%x", sha256.Sum256(text))
}

// check rejects a configuration that is contradictory or does nothing.
func (d *decoder) check() error {
	c := d.config
	hasTemplates := len(c.Files)+len(c.Env) > 0
	needsAuth := hasTemplates || len(c.Listeners) == 0
	wrapsToken := c.Auth != nil && c.Auth.Method.WrapTTL > 0
	hasUnwrappedToken := c.Auth != nil && !wrapsToken

	switch {
	case len(c.Env) > 0 && c.Exec == nil:
		return errors.New("env_template needs an exec block, which names the process that gets the variables")
	case c.Exec != nil && len(c.Env) == 0:
		return errors.New("exec needs at least one env_template block; " +
			"to run a command when a file changes, move exec into that file's template block")
	case len(c.Env) > 0 && len(c.Files) > 0:
		return errors.New("env_template and template cannot be used in the same configuration: run a second agent for the files")
	case c.Auth == nil && needsAuth:
		return errors.New("the auto_auth block is missing: add one to specify how to log in")
	case c.Auth != nil && len(c.Auth.Sinks)+len(c.Files)+len(c.Env)+len(c.Listeners) == 0:
		return errors.New("nothing to do: add a sink to auto_auth, or add a template or listener block")
	case c.Persist != nil && !hasUnwrappedToken:
		return errors.New("cache: persist needs an auto_auth block, and the method must not set wrap_ttl: " +
			"the cache stores the unwrapped auto-auth token and its leases")
	case wrapsToken && hasTemplates:
		return errors.New("templates cannot use a wrapped token: move wrap_ttl from the method block to the sink block")
	}

	seen := map[string]bool{}
	for _, t := range c.Files {
		path := filepath.Clean(t.Destination)
		if seen[path] && !atomicfile.IsNull(path) {
			return fmt.Errorf("%s: two templates write to %s: give each its own destination", t.At, path)
		}
		seen[path] = true
	}

	return c.checkListeners()
}
