package cli

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"

	"github.com/hashicorp/vault/api"
)

const EnvContext = "VAULT_CONTEXT"

// contextSelection is how contexts apply to one command. It is decided once, so a switch in another terminal cannot affect the command.
type contextSelection struct {
	requested string // by the flag, the variable or the file; may be NoContext or ""
	Name      string // the context in use, or ""
	Saved     SavedContext
	all       map[string]SavedContext

	IgnoresVariables bool   // the environment describes another server than the command's
	KeepsToken       bool   // VAULT_TOKEN applies even so
	Withheld         string // why no token may be loaded or saved, or ""
}

// SelectContext fills in the options that flags and variables left unset.
func (c *Call) SelectContext() (*contextSelection, error) {
	if c.Options.Selection == nil {
		selection, err := c.resolveContext()
		if err != nil {
			return nil, err
		}
		c.Options.Selection = selection
		c.Advice = newContextAdvice(c)
	}
	return c.Options.Selection, nil
}

func (c *Call) resolveContext() (*contextSelection, error) {
	o := c.Options
	if o.Context == "" && c.Given("context") { // probably an unset shell variable
		return nil, Usagef(`-context is empty: pass a name, or "none"`)
	}
	if o.Context != "" && c.setEnv != nil {
		// A nested command, as under "run", must not fall back to the current context.
		if err := c.setEnv(EnvContext, o.Context); err != nil {
			return nil, Usagef("Error setting %s: %w", EnvContext, err)
		}
	}

	s := &contextSelection{requested: cmp.Or(o.Context, c.Env(EnvContext))}
	if s.requested == NoContext {
		return s, nil
	}

	file, err := c.ContextDir().Load()
	if err != nil {
		return nil, err
	}
	s.all = file.Contexts
	s.requested = cmp.Or(s.requested, file.Current)
	if s.requested == "" {
		return s, nil
	}

	saved, err := file.Find(s.requested)
	if err != nil {
		return nil, err
	}
	if o.Context != "" && c.AddressOverride(saved) != "" {
		s.IgnoresVariables = true
		c.DropServerVariables()
	}

	address := cmp.Or(o.AgentAddress, o.Address)
	switch {
	case !saved.DiffersFrom(address):
		c.applyContext(s, saved)
	case o.Context != "":
		return nil, Usagef("-context=%s and -address or -agent-address name different servers: leave one out", o.Context)
	case c.Env(EnvContext) != "" && !c.Given("address", "agent-address"):
		return nil, Usagef("VAULT_CONTEXT and %s name different servers: unset one, or pass -context=%s",
			c.AddressOverride(saved), s.requested)
	default:
		s.withholdFromOtherContexts(address)
	}
	return s, nil
}

// AddressOverride returns the variable that names another server than the context's, or "".
func (sys IO) AddressOverride(saved SavedContext) string {
	for _, name := range []string{api.EnvVaultAgentAddr, api.EnvVaultAddress} {
		if saved.DiffersFrom(sys.Env(name)) {
			return name
		}
	}
	return ""
}

// DropServerVariables rebuilds the server's options from nothing but the flags.
func (c *Call) DropServerVariables() {
	given := map[string]string{}
	for _, name := range serverFlags() {
		if c.Given(name) {
			given[name] = c.Flags.Lookup(name).Value.String()
		}
	}

	c.Options.ServerOptions = ServerOptions{}
	for name, value := range given {
		_ = c.Flags.Set(name, value) // the flag has accepted this value before
	}
}

func (c *Call) applyContext(s *contextSelection, saved SavedContext) {
	o := c.Options
	s.Name, s.Saved = s.requested, saved
	o.Address = saved.Address

	_, isExported := c.LookupEnv(api.EnvVaultNamespace) // an empty value selects the root namespace
	variableApplies := isExported && !s.IgnoresVariables
	if !variableApplies && !c.Given("namespace", "ns") {
		o.Namespace = saved.Namespace
	}

	if setting := saved.TrustOverride(o.TLS); setting != "" {
		s.Withheld = fmt.Sprintf("%s changes which server context %q trusts. Remove that setting, or pass -context=none", setting, s.Name)
	}

	o.TLS.TLSServerName = cmp.Or(o.TLS.TLSServerName, saved.TLSServerName)
	hasOwnCA := o.TLS.CACert != "" || o.TLS.CAPath != "" || len(o.TLS.CACertBytes) > 0
	if s.Withheld == "" || !hasOwnCA { // an identical CA file is not read again, because it could change meanwhile
		o.TLS.CACert, o.TLS.CAPath = "", ""
		o.TLS.CACertBytes = []byte(saved.CACert)
	}
}

// withholdFromOtherContexts keeps ~/.vault-token, whose issuer is unknown, away from the server of any context.
func (s *contextSelection) withholdFromOtherContexts(address string) {
	for _, name := range SortedKeys(s.all) {
		if !s.all[name].DiffersFrom(address) {
			s.Withheld = fmt.Sprintf("the address belongs to context %q, which is not selected. Pass -context=%[1]s or -context=none", name)
			return
		}
	}
}

// resetTLS undoes the variables that the client library reads by itself, so that only the options decide which server is trusted.
func (s *contextSelection) resetTLS(config *api.Config) {
	if s.Name == "" {
		return
	}

	tls := config.HttpClient.Transport.(*http.Transport).TLSClientConfig
	tls.RootCAs = nil
	tls.ServerName = ""
	tls.InsecureSkipVerify = false
}

// confine keeps requests on the context's server.
func (s *contextSelection) confine(config *api.Config) {
	if s.Name != "" && !config.OutputCurlString { // the library needs an unwrapped transport to print a command
		config.HttpClient.Transport = contextTransport{config.HttpClient.Transport, s.Name, BaseURL(s.Saved.Address)}
	}
}

// ExportedToken returns VAULT_TOKEN, unless it was exported for another server. It needs an earlier call of SelectContext.
func (c *Call) ExportedToken() string {
	if s := c.Options.Selection; s.IgnoresVariables && !s.KeepsToken {
		return ""
	}
	return strings.TrimSpace(c.Env(api.EnvVaultToken))
}

// checkIssuer catches an "export VAULT_TOKEN=$(vault print token)" from before a switch.
func (s *contextSelection) checkIssuer(exported string) error {
	if s.Name == "" || exported == s.Saved.Token {
		return nil
	}

	for name, other := range s.all {
		if other.Token == exported && other.ContextServer != s.Saved.ContextServer {
			return Usagef(`VAULT_TOKEN is the token of context %q, so it was not sent to %q: run "unset VAULT_TOKEN"`, name, s.Name)
		}
	}
	return nil
}
