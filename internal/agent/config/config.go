// Package config owns the configuration of an agent or a proxy: the documented keys of Vault's
// (https://developer.hashicorp.com/vault/docs/agent-and-proxy), their defaults, and what is refused.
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

	"github.com/strongroom/strongroom/internal/observe/metrics"
	"github.com/strongroom/strongroom/settings"
	"github.com/strongroom/strongroom/settings/logs"
	"github.com/strongroom/strongroom/settings/telemetry"
)

// Config says what an agent does. After Load every default is filled in.
type Config struct {
	Server        Server
	Auth          *Auth // nil: no login
	Render        Render
	Files         []Template
	Env           []Template // each becomes an environment variable of Exec
	Exec          *Exec      // nil: no process
	Log           logs.Options
	PIDFile       string // empty: none
	ExitAfterAuth bool   // exit_after_auth

	Listeners        []Listener
	UseAutoAuthToken string   // use_auto_auth_token: OwnToken, LentToken or ForcedToken; empty is the first
	PrependNamespace bool     // the namespace of a request is relative to that of the vault block
	Cache            bool     // cache responses that have a lease
	Persist          *Persist // nil: nothing is kept on disk
	Telemetry        metrics.Options
}

// Server is how the server is reached: the vault block.
type Server struct {
	Address, Namespace    string
	CACert, CAPath        string
	ClientCert, ClientKey string
	ServerName            string
	SkipVerify            bool
	Retries               int         // of a failing request; below 0: none
	NoRedirects           bool        // -disable-redirects
	Headers               http.Header // for every request
	NoKeepAlive           []string    // features whose connections are not used again

	Connections http.RoundTripper `json:"-"` // from remote.Connections, for many clients of one server; nil: each has its own
}

// Environment returns the variables that point the command line at this server. The commands of templates get them.
func (s Server) Environment() map[string]string {
	env := map[string]string{
		"VAULT_ADDR": s.Address, "VAULT_CACERT": s.CACert, "VAULT_CAPATH": s.CAPath, "VAULT_CLIENT_CERT": s.ClientCert,
		"VAULT_CLIENT_KEY": s.ClientKey, "VAULT_TLS_SERVER_NAME": s.ServerName,
	}
	if s.SkipVerify {
		env["VAULT_SKIP_VERIFY"] = "true"
	}
	maps.DeleteFunc(env, func(_, value string) bool { return value == "" })
	return env
}

// Render says how templates are rendered: template_config.
type Render struct {
	ExitOnFailure bool          // exit_on_retry_failure
	Interval      time.Duration // between two reads of what has no lease
	Connections   int           // to the server at most
	Threshold     float64       // of a lease that cannot be renewed: when it is replaced
	KeepLeases    bool          // revoke_on_exit = false
}

// Exec is the process that gets secrets as environment variables.
type Exec struct {
	Command        []string
	Shell          bool   // Command runs a line that was configured as one string
	Stdout, Stderr string // files that get its output; empty: the agent's own streams
	KeepRunning    bool   // restart_on_secret_changes = "never"
	RestartSignal  string // such as SIGTERM
}

// Persist is where the agent keeps tokens and leases for the time after a restart: the persist block of cache.
type Persist struct {
	Path            string // a folder
	KeepAfterImport bool   // keep_after_import
	ExitOnErr       bool
	TokenFile       string // service_account_token_file: what the cache is encrypted with
}

const (
	defaultAddress  = "https://127.0.0.1:8200"
	defaultRetries  = 12
	defaultInterval = 5 * time.Minute
)

// decoder decodes the configuration of an agent.
type decoder struct {
	settings.Decoder
	config *Config
}

// Load reads files, and the *.hcl and *.json files of folders in the order of their names. Variables of the environment win over them, and flags
// over both: flags are settings of the vault block and of the log by their names. The warnings are for whoever wrote the configuration.
func Load(paths []string, flags map[string]string) (*Config, []string, error) {
	d := newDecoder()
	if len(paths) == 0 {
		return nil, nil, errors.New("no configuration: name a file or a folder with -config=PATH")
	}
	if err := settings.Load(paths, func(b *settings.Block) error { return d.Decode(b, d.root()) }); err != nil {
		return nil, d.Warnings, err
	}
	err := errors.Join(d.applyEnvironment(), d.applyFlags(flags))
	d.config.resolveNamespaces(os.Getenv("VAULT_NAMESPACE") != "" || flags["namespace"] != "")
	if err == nil {
		err = d.check()
	}
	return d.config, d.Warnings, err
}

func newDecoder() *decoder {
	return &decoder{config: &Config{
		Telemetry: metrics.Options{Retention: telemetry.DefaultRetention},
		Server:    Server{Address: defaultAddress, Retries: defaultRetries},
		Render:    Render{Interval: defaultInterval, Connections: 10, Threshold: 0.9},
	}}
}

// Check finds what an agent would refuse of a configuration, or pass over. It looks at nothing but text; name is what errors call it.
func Check(name string, text []byte) error {
	d := newDecoder()
	tree, err := settings.Parse(name, text)
	if err == nil {
		err = d.Decode(tree, d.root())
	}
	if err == nil {
		err = d.check()
	}
	for _, warning := range d.Warnings {
		err = errors.Join(err, errors.New(warning))
	}
	return err
}

// applyEnvironment overrides the files with the documented variables.
func (d *decoder) applyEnvironment() error {
	return d.override("environment", os.Getenv, map[string]string{
		"VAULT_ADDR": "address", "VAULT_CACERT": "ca_cert", "VAULT_CAPATH": "ca_path", "VAULT_CLIENT_CERT": "client_cert",
		"VAULT_CLIENT_KEY": "client_key", "VAULT_SKIP_VERIFY": "tls_skip_verify", "VAULT_TLS_SERVER_NAME": "tls_server_name",
		"VAULT_NAMESPACE": "namespace", "VAULT_MAX_RETRIES": "num_retries", "VAULT_LOG_LEVEL": "log_level", "VAULT_LOG_FORMAT": "log_format",
		"VAULT_AGENT_DISABLE_IDLE_CONNECTIONS": "disable_idle_connections", "VAULT_AGENT_DISABLE_KEEP_ALIVES": "disable_keep_alives",
		"VAULT_PROXY_DISABLE_IDLE_CONNECTIONS": "disable_idle_connections", "VAULT_PROXY_DISABLE_KEEP_ALIVES": "disable_keep_alives",
	})
}

func (d *decoder) applyFlags(flags map[string]string) error {
	names := map[string]string{}
	for name := range flags {
		names[name] = name
	}
	return d.override("command line", func(name string) string { return flags[name] }, names)
}

// override sets what value knows by the names on the left to the settings on the right.
func (d *decoder) override(origin string, value func(string) string, names map[string]string) error {
	setters := d.server()
	for name, set := range d.log() {
		setters[name] = set
	}
	d.addConnectionSetters(setters)
	setters["num_retries"] = retries(&d.config.Server.Retries)
	setters["exit_after_auth"] = settings.Boolean(&d.config.ExitAfterAuth)
	setters["disable_redirects"] = settings.Boolean(&d.config.Server.NoRedirects)
	setters["wrap_ttl"] = settings.Refused("there is no login to wrap: add an auto_auth block")
	if d.config.Auth != nil {
		setters["wrap_ttl"] = settings.Duration(&d.config.Auth.Method.WrapTTL)
	}
	var errs []error
	for name, key := range names {
		if text := value(name); text != "" {
			errs = append(errs, setters[key](settings.Field{Name: name, At: settings.Position{File: origin}, Value: text}))
		}
	}
	return errors.Join(errs...)
}

// resolveNamespaces fills in what is not set: the method's and the server's stand in for each other. The environment and the command line win over both.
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

// LoginFingerprint tells logins apart: what one was lent is of no use to another.
func (c *Config) LoginFingerprint() string {
	if c.Auth == nil {
		return ""
	}
	text, _ := json.Marshal([]any{c.Server.Address, c.Server.Namespace, c.Auth.Method}) // plain values
	return fmt.Sprintf("%x", sha256.Sum256(text))
}

// check finds what contradicts itself, or does nothing.
func (d *decoder) check() error {
	c := d.config
	switch {
	case len(c.Env) > 0 && c.Exec == nil:
		return errors.New("env_template needs an exec block, which names the process that gets the variables")
	case c.Exec != nil && len(c.Env) == 0:
		return errors.New("exec needs one env_template block at least; for a command after a change of a file, put the exec block into its template block")
	case len(c.Env) > 0 && len(c.Files) > 0:
		return errors.New("env_template and template cannot stand in one configuration: run a second agent for the files")
	case c.Auth == nil && (len(c.Listeners) == 0 || len(c.Files)+len(c.Env) > 0):
		return errors.New("no auto_auth block: it says how to log in")
	case c.Auth != nil && len(c.Auth.Sinks)+len(c.Files)+len(c.Env)+len(c.Listeners) == 0:
		return errors.New("nothing to do: add a sink to auto_auth, or a template or listener block")
	case c.Persist != nil && (c.Auth == nil || c.Auth.Method.WrapTTL > 0):
		return errors.New("cache: persist needs an auto_auth block whose method has no wrap_ttl: it keeps the token of this login, and what was lent to it")
	case c.Auth != nil && c.Auth.Method.WrapTTL > 0 && len(c.Files)+len(c.Env) > 0:
		return errors.New("a token that the method wraps (wrap_ttl in method) is for the sinks alone, so templates cannot use it: set wrap_ttl in the sink instead")
	}
	seen := map[string]bool{}
	for _, t := range c.Files {
		path := filepath.Clean(t.Destination)
		if seen[path] {
			return fmt.Errorf("%s: two templates write to %s: give each its own destination", t.At, path)
		}
		seen[path] = true
	}
	return c.checkListeners()
}
