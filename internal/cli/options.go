package cli

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/trust"
)

// serverOptions describe one server. Their defaults come from the environment, and must not apply to another server.
type serverOptions struct {
	address, agentAddress string
	tls                   api.TLSConfig
	namespace             string
	exportedMFA           values
}

// serverFlags returns the names of the flags that set serverOptions.
func serverFlags() []string {
	return []string{
		"address", "agent-address", "ca-cert", "ca-path", "client-cert", "client-key",
		"tls-server-name", "tls-skip-verify", "namespace", "ns",
	}
}

func readServerVariables(env func(name string) string) serverOptions {
	s := serverOptions{
		address:      env(api.EnvVaultAddress),
		agentAddress: env(api.EnvVaultAgentAddr),
		namespace:    env(api.EnvVaultNamespace),
		tls: api.TLSConfig{
			CACert:        env(api.EnvVaultCACert),
			CACertBytes:   []byte(env(api.EnvVaultCACertBytes)),
			CAPath:        env(api.EnvVaultCAPath),
			ClientCert:    env(api.EnvVaultClientCert),
			ClientKey:     env(api.EnvVaultClientKey),
			TLSServerName: env(api.EnvVaultTLSServerName),
		},
	}
	s.tls.Insecure, _ = parseBool(env(api.EnvVaultSkipVerify))
	if value := env(api.EnvVaultMFA); value != "" {
		s.exportedMFA = values{value}
	}
	return s
}

// options are the flags that many commands share: how to reach the server, and how to print its response.
type options struct {
	serverOptions
	headers        pairs
	mfa            values
	policyOverride bool
	noRedirects    bool
	wrapTTL        ttl
	curl, policy   bool
	nonInteractive bool

	context   string            // the flag, without VAULT_CONTEXT
	selection *contextSelection // set by selectContext

	format, field string
}

// newOptions takes the defaults from the environment, so that a flag wins over a variable.
func newOptions(sys IO) *options {
	o := &options{serverOptions: readServerVariables(sys.env), format: sys.env("VAULT_FORMAT")}
	o.noRedirects, _ = parseBool(sys.env(api.EnvVaultDisableRedirects))
	if value := sys.env(api.EnvVaultWrapTTL); value != "" {
		_ = o.wrapTTL.Set(value) // an unreadable value means no wrapping, as with the client library
	}
	if o.format == "" {
		o.format = "table"
	}
	return o
}

func (o *options) declare(f *flag.FlagSet, kind output) {
	refuseString(f, "unlock-key", "only \"vault namespace unlock\" takes this key. Unlock the namespace with that command first")
	if kind == local {
		// Wrapper scripts pass the HTTP flags to every command.
		defer f.VisitAll(func(hidden *flag.Flag) { hidden.Usage = "" })
	}
	f.StringVar(&o.address, "address", o.address, "Address of the server. The environment variable is VAULT_ADDR; the default is https://127.0.0.1:8200.")
	f.StringVar(&o.context, "context", "", "`Name` of the saved context to use, or \"none\" (VAULT_CONTEXT).")
	f.StringVar(&o.agentAddress, "agent-address", o.agentAddress, "Address of an agent to send requests through. The environment variable is VAULT_AGENT_ADDR.")
	f.StringVar(&o.tls.CACert, "ca-cert", o.tls.CACert, "PEM `file` with the CA that signed the server's certificate (VAULT_CACERT). This flag takes precedence over -ca-path.")
	f.StringVar(&o.tls.CAPath, "ca-path", o.tls.CAPath, "`Directory` of PEM files with CA certificates (VAULT_CAPATH).")
	f.StringVar(&o.tls.ClientCert, "client-cert", o.tls.ClientCert, "PEM `file` with the client certificate to present to the server (VAULT_CLIENT_CERT).")
	f.StringVar(&o.tls.ClientKey, "client-key", o.tls.ClientKey, "PEM `file` with the private key of -client-cert (VAULT_CLIENT_KEY).")
	f.StringVar(&o.tls.TLSServerName, "tls-server-name", o.tls.TLSServerName, "Host name to send with SNI (VAULT_TLS_SERVER_NAME). The server's certificate is verified against this name.")
	f.BoolVar(&o.tls.Insecure, "tls-skip-verify", o.tls.Insecure, "Accept any server certificate (VAULT_SKIP_VERIFY). Anyone on the network path can then read your secrets.")
	f.StringVar(&o.namespace, "namespace", o.namespace, "Namespace to work in (VAULT_NAMESPACE). The short form is -ns.")
	f.StringVar(&o.namespace, "ns", o.namespace, "")
	f.Var(&o.headers, "header", "Header to add to the requests, as `key=value`. May be given more than once. Names that start with X-Vault- are refused.")
	f.Var(&o.mfa, "mfa", "MFA credential, as `method:passcode` (VAULT_MFA). The credential is sent in the X-Vault-MFA header. May be given more than once.")
	f.BoolVar(&o.policyOverride, "policy-override", false, "Request an override of soft-mandatory Sentinel policies, on servers that support them.")
	f.BoolVar(&o.noRedirects, "disable-redirects", o.noRedirects, "Do not follow redirects (VAULT_DISABLE_REDIRECTS).")
	f.Var(&o.wrapTTL, "wrap-ttl", "Wrap the response, and print a single-use token that unwraps it (VAULT_WRAP_TTL). The token is valid for this duration, such as \"5m\".")
	f.BoolVar(&o.curl, "output-curl-string", false, "Print the equivalent curl command instead of sending the request.")
	f.BoolVar(&o.policy, "output-policy", false, "Instead of sending the request, print the policy that it needs.")
	f.BoolVar(&o.nonInteractive, "non-interactive", false, "Never prompt or pause on the terminal. The command fails if it needs a value that you did not pass.")
	if kind >= formatted {
		f.StringVar(&o.format, "format", o.format, "Output format: \"table\", \"json\", \"yaml\", \"pretty\" or \"raw\" (VAULT_FORMAT). \"pretty\" is the same as \"table\". Only the read command supports \"raw\".")
	}
	if kind == envFormatted {
		f.Lookup("format").Usage += " This command also supports \"env\"."
	}
	if kind >= fielded {
		f.StringVar(&o.field, "field", "", "Print only this field. No newline is added unless stdout is a terminal.")
	}
}

// check refuses what no command could do anything with.
func (o *options) check(kind output) error {
	if kind == local && (o.curl || o.policy) {
		return usagef("This command sends no request: leave out -output-curl-string and -output-policy")
	}
	o.format = strings.ToLower(o.format)
	isEnv := kind == envFormatted && o.format == "env"
	if kind >= formatted && !isOutputFormat(o.format) && !isEnv {
		return usagef("Invalid output format: %s (valid: table, json, yaml, pretty, raw)", o.format)
	}
	switch {
	case kind < formatted:
		o.format = "table" // VAULT_FORMAT is for commands that have something to format
	case o.format == "pretty":
		o.format = "table" // what people read is laid out for them anyway
	case o.format == "yml":
		o.format = "yaml"
	}
	for name := range o.headers {
		if strings.HasPrefix(http.CanonicalHeaderKey(name), "X-Vault-") {
			return usagef("Header %q is reserved: names that start with X-Vault- are set by other flags", name)
		}
	}
	return nil
}

func isOutputFormat(name string) bool {
	return slices.Contains([]string{"table", "json", "yaml", "yml", "pretty", "raw"}, strings.ToLower(name))
}

func parseBool(text string) (bool, error) {
	switch strings.ToLower(text) {
	case "1", "t", "true":
		return true, nil
	case "", "0", "f", "false":
		return false, nil
	}
	return false, fmt.Errorf("%q is neither true nor false", text)
}

// client makes the API client for this command. The token is VAULT_TOKEN's, or else the one `login` kept.
func (c *call) client() (*api.Client, error) {
	client, err := c.bareClient()
	if err != nil {
		return nil, err
	}
	token, err := c.token()
	if err != nil {
		return nil, err
	}
	c.anonymous, c.authenticated = token == "", token != ""
	client.SetToken(token)
	return client, nil
}

// bareClient is a client with no token, for logins and for requests that need none.
func (c *call) bareClient() (*api.Client, error) {
	selection, err := c.selectContext()
	if err != nil {
		return nil, err
	}

	o := c.options
	newConfig, newClient := clientConstructors(selection.ignoresVariables)
	config := newConfig()
	if config.Error != nil {
		return nil, usagef("Error reading the environment: %w", config.Error)
	}
	if o.address == "" && o.agentAddress == "" {
		c.complain(ansiYellow, "WARNING! Trying https://127.0.0.1:8200. To use another server, set VAULT_ADDR or pass -address.")
	}
	config.Address = "https://127.0.0.1:8200"
	if o.address != "" {
		config.Address = o.address
	}
	config.AgentAddress = o.agentAddress
	if len(o.tls.CACertBytes) == 0 {
		o.tls.CACertBytes = nil
	}
	selection.resetTLS(config)
	if err := trust.ConfigureTLS(config, o.tls); err != nil {
		return nil, usagef("Error setting up TLS: %w", err)
	}
	config.DisableRedirects = o.noRedirects
	config.OutputCurlString = o.curl
	config.OutputPolicy = o.policy
	config.CheckRetry = mayRetry
	trust.Reconnect(config)
	selection.confine(config)
	client, err := newClient(config)
	if err != nil {
		return nil, usagef("Error creating the client: %w", err)
	}
	client.SetToken("") // NewClient looks at the process's environment; call.token is what decides
	client.ClearNamespace()
	if o.namespace != "" {
		client.SetNamespace(strings.Trim(strings.TrimSpace(o.namespace), "/"))
	}
	client.SetMFACreds(slices.Concat(o.exportedMFA, o.mfa))
	client.SetPolicyOverride(o.policyOverride)
	for name, value := range o.headers {
		client.AddHeader(name, value)
	}
	client.SetWrappingLookupFunc(func(_, path string) string {
		if o.wrapTTL.Duration == 0 && path == "sys/wrapping/wrap" {
			return api.DefaultWrappingTTL // wrapping is that path's only purpose
		}
		return o.wrapTTL.text()
	})
	return client, nil
}

// clientConstructors returns the functions that create a client. An isolated client ignores the variables of VAULT_ADDR's server.
func clientConstructors(isolated bool) (func() *api.Config, func(*api.Config) (*api.Client, error)) {
	if isolated {
		return trust.IsolatedConfig, trust.NewIsolatedClient
	}
	return trust.DefaultConfig, api.NewClient
}

func (c *call) token() (string, error) {
	selection, err := c.selectContext()
	if err != nil {
		return "", err
	}

	if token := c.exportedToken(); token != "" {
		return token, selection.checkIssuer(token)
	}
	if selection.withheld != "" {
		c.complain(ansiYellow, "WARNING! No saved token is used, because "+selection.withheld+".")
		return "", nil
	}

	_, token, err := c.savedToken()
	return token, err
}

// ttl is a flag that takes Vault's durations: "90s", "24h", "7d", or a bare number of seconds.
type ttl struct{ time.Duration }

func (t *ttl) Set(text string) error {
	d, err := parseTTL(text)
	if err != nil {
		return err
	}
	t.Duration = d
	return nil
}

// text is the duration as a request carries it: empty when the flag was not given.
func (t *ttl) text() string {
	if t.Duration == 0 {
		return ""
	}
	return t.Duration.String()
}

// leaseTTL is a ttl flag of a mount. It also takes "system", which is the server's value.
type leaseTTL struct{ ttl }

func (t *leaseTTL) Set(text string) error {
	if text == "system" {
		text = "0"
	}
	return t.ttl.Set(text)
}

// list is a flag that may be repeated and that splits at commas.
type list []string

func (l *list) String() string { return strings.Join(*l, ",") }

func (l *list) Set(text string) error {
	for part := range strings.SplitSeq(text, ",") {
		if part = strings.TrimSpace(part); part != "" {
			*l = append(*l, part)
		}
	}
	return nil
}

// values is a flag that may be repeated and whose values are taken whole.
type values []string

func (v *values) String() string { return strings.Join(*v, ",") }

func (v *values) Set(text string) error {
	*v = append(*v, text)
	return nil
}

// pairs is a flag of the form key=value that may be repeated.
type pairs map[string]string

func (p *pairs) String() string { return "" }

func (p *pairs) Set(text string) error {
	key, value, ok := strings.Cut(text, "=")
	if !ok || key == "" {
		return fmt.Errorf("missing = in KV pair: %q", text)
	}
	if *p == nil {
		*p = pairs{}
	}
	(*p)[strings.TrimSpace(key)] = value
	return nil
}

// mayRetry is the client's retry policy, except for the server's own 500 and 502: that request may have taken effect.
// The same statuses from a proxy usually mean that the server is restarting.
func mayRetry(ctx context.Context, resp *http.Response, err error) (bool, error) {
	if resp != nil && resp.Header.Get("X-Strongroom-No-Retry") != "" {
		return false, nil
	}
	if _, refused := errors.AsType[wrongServerError](err); refused {
		return false, nil
	}
	return api.DefaultRetryPolicy(ctx, resp, err)
}

// connectionVariables say how to reach VAULT_ADDR's server. The old server has its own, which oldServerVariable names.
func connectionVariables() []string {
	return []string{
		api.EnvVaultCACert, api.EnvVaultCACertBytes, api.EnvVaultCAPath, api.EnvVaultClientCert, api.EnvVaultClientKey,
		api.EnvVaultHeaders, api.EnvHTTPProxy, api.EnvVaultProxyAddr, api.EnvVaultSkipVerify, api.EnvVaultTLSServerName,
	}
}
