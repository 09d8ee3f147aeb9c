package config

import (
	"crypto/tls"
	"errors"
	"maps"
	"net"
	"os"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/settings"
	"github.com/strongroom/strongroom/internal/settings/socket"
)

// Listener is a listener block. The agent accepts requests at the block's address and forwards them to the server.
type Listener struct {
	Network, Address       string // "tcp" and host:port, or "unix" and a path
	CertFile, KeyFile      string // both are empty if TLS is disabled
	MinVersion, MaxVersion uint16
	CipherSuites           []uint16
	KeyExchanges           []tls.CurveID
	ClientCAFile           string // if empty, the system's CAs are used
	RequireClientCert      bool
	Socket                 socket.Access // permissions of a unix listener
	RequireHeader          bool          // require_request_header
	EnableQuit             bool          // any client of the listener can stop the agent
	OnlyMetrics            bool          // role = "metrics_only"
}

// Values of use_auto_auth_token, which selects the token for a forwarded request.
const (
	ClientToken   = "false" // always the client's token
	FallbackToken = "true"  // the agent's token, if the client sends none
	ForcedToken   = "force" // always the agent's token
)

func (d *decoder) decodeListener(f settings.Field) error {
	kind, body, err := typedBlock(f, "agent_api", "proxy_api")
	if err != nil {
		return err
	}

	l := Listener{Network: kind, MinVersion: tls.VersionTLS12, Socket: socket.OwnerOnly()}
	tlsDisabled := kind == "unix"
	role := "default"
	api := d.Nested(settings.Setters{"enable_quit": settings.Boolean(&l.EnableQuit)})
	setters := settings.Setters{
		"address":                settings.Text(&l.Address),
		"require_request_header": settings.Boolean(&l.RequireHeader),
		"role":                   settings.OneOf(&role, "default", "metrics_only"),
		"agent_api":              api,
		"proxy_api":              api,

		"tls_disable":                        settings.Boolean(&tlsDisabled),
		"tls_cert_file":                      settings.Text(&l.CertFile),
		"tls_key_file":                       settings.Text(&l.KeyFile),
		"tls_min_version":                    d.TLSVersion(&l.MinVersion),
		"tls_max_version":                    d.TLSVersion(&l.MaxVersion),
		"tls_cipher_suites":                  d.CipherSuites(&l.CipherSuites),
		"tls_client_ca_file":                 settings.Text(&l.ClientCAFile),
		"tls_require_and_verify_client_cert": settings.Boolean(&l.RequireClientCert),
	}

	var keyExchanges settings.Field // decoded last, because it depends on the other TLS settings
	setters["tls_key_exchange_preferences"] = func(f settings.Field) error {
		keyExchanges = f
		return nil
	}

	maps.Copy(setters, l.Socket.Settings(&d.Decoder))
	if err := d.Decode(body, setters); err != nil {
		return err
	}
	l.OnlyMetrics = role == "metrics_only"

	switch {
	case kind != "tcp" && kind != "unix":
		return f.Errorf("unknown listener type %q: use \"tcp\" or \"unix\"", kind)
	case kind == "unix" && l.Address == "":
		return f.Errorf("address is missing: set it to the path of the socket")
	case l.RequireClientCert && tlsDisabled:
		return f.Errorf("tls_require_and_verify_client_cert needs TLS: set tls_cert_file and tls_key_file, and set tls_disable = false")
	case l.ClientCAFile != "" && !l.RequireClientCert:
		return f.Errorf("tls_client_ca_file alone does not make client certificates mandatory: " +
			"add tls_require_and_verify_client_cert = true, or remove tls_client_ca_file")
	case l.MaxVersion != 0 && l.MaxVersion < l.MinVersion:
		return f.Errorf("tls_max_version is below tls_min_version")
	}

	if tlsDisabled {
		l.CertFile, l.KeyFile = "", ""
	} else {
		if l.CertFile == "" || l.KeyFile == "" {
			return f.Errorf("tls_cert_file and tls_key_file are required; " +
				"for plain HTTP, which is safe only on localhost, set tls_disable = true")
		}
		l.KeyExchanges, err = d.KeyExchanges(keyExchanges, l.MaxVersion)
		if err != nil {
			return err
		}
	}

	if kind == "tcp" {
		if l.Address == "" {
			l.Address = "127.0.0.1:8200"
		}
		l.Address, err = settings.ParseHostPort(l.Address)
		if err != nil {
			return f.Errorf("address: %w", err)
		}
	}

	d.config.Listeners = append(d.config.Listeners, l)
	return nil
}

// proxySetters returns the setters of the api_proxy block. The cache block accepts the same settings, for compatibility with older
// configurations.
func (d *decoder) proxySetters() settings.Setters {
	consistent := d.Ignored("reads are always consistent")
	return settings.Setters{
		"use_auto_auth_token": settings.Parsed(&d.config.UseAutoAuthToken, func(text string) (string, error) {
			if strings.EqualFold(text, ForcedToken) {
				return ForcedToken, nil
			}
			on, err := strconv.ParseBool(text)
			if err != nil {
				return "", errors.New("must be true, false or \"force\"")
			}
			return strconv.FormatBool(on), nil
		}),
		"prepend_configured_namespace": settings.Boolean(&d.config.PrependNamespace),
		"enforce_consistency":          consistent,
		"when_inconsistent":            consistent,
	}
}

func (d *decoder) decodeCache(f settings.Field) error {
	d.config.Cache = true
	setters := d.proxySetters()
	setters["persist"] = d.decodePersist
	setters["disable_caching_dynamic_secrets"] = settings.Not(&d.config.Cache)
	d.Ignore(setters, "key-value secrets are always read from the server", "cache_static_secrets",
		"static_secret_token_capability_refresh_interval", "static_secret_token_capability_refresh_behavior")
	return d.Nested(setters)(f)
}

func (d *decoder) decodePersist(f settings.Field) error {
	if err := rejectDuplicate(f, d.config.Persist != nil); err != nil {
		return err
	}

	kind, body, err := typedBlock(f)
	if err != nil {
		return err
	}

	p := &Persist{ExitOnErr: true, TokenFile: serviceAccountTokenPath}
	err = d.Decode(body, settings.Setters{
		"path":                       settings.Text(&p.Path),
		"keep_after_import":          settings.Boolean(&p.KeepAfterImport),
		"exit_on_err":                settings.Boolean(&p.ExitOnErr),
		"service_account_token_file": settings.Text(&p.TokenFile),
	})
	if err != nil {
		return err
	}

	switch {
	case kind != "kubernetes":
		return f.Errorf("unknown persistent cache type %q: use \"kubernetes\"", kind)
	case p.Path == "":
		return f.Errorf("path is missing: set it to the cache directory, such as /vault/agent-cache")
	}
	d.config.Persist = p
	return nil
}

// checkListeners rejects a listener that would forward to itself, and use_auto_auth_token without auto_auth.
func (c *Config) checkListeners() error {
	if c.Auth == nil && c.UseAutoAuthToken != "" && c.UseAutoAuthToken != ClientToken {
		return errors.New("use_auto_auth_token needs an auto_auth block: without one, there is no token to add to requests")
	}

	_, server, _ := strings.Cut(c.Server.Address, "://")
	for _, l := range c.Listeners {
		if l.Network != "tcp" {
			continue
		}

		host, port, _ := net.SplitHostPort(l.Address)
		onAllInterfaces := host == "" || host == "0.0.0.0"
		coversServer := onAllInterfaces && server == "127.0.0.1:"+port
		if l.Address == server || coversServer {
			if os.Getenv("VAULT_ADDR") != "" {
				return errors.New("the listener would forward requests to itself, because VAULT_ADDR points to it: unset VAULT_ADDR")
			}
			return errors.New("the listener has the same address as the server: set the server's address in the vault block")
		}
	}
	return nil
}
