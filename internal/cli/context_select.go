package cli

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"

	"github.com/hashicorp/vault/api"
)

const envContext = "VAULT_CONTEXT"

// contextSelection is how contexts apply to one command. It is decided once, so a switch in another terminal cannot affect the command.
type contextSelection struct {
	requested string // by the flag, the variable or the file; may be noContext or ""
	name      string // the context in use, or ""
	saved     savedContext
	all       map[string]savedContext

	ignoresVariables bool   // the environment describes another server than the command's
	keepsToken       bool   // VAULT_TOKEN applies even so
	withheld         string // why no token may be loaded or saved, or ""
}

// selectContext fills in the options that flags and variables left unset.
func (c *call) selectContext() (*contextSelection, error) {
	if c.options.selection == nil {
		selection, err := c.resolveContext()
		if err != nil {
			return nil, err
		}
		c.options.selection = selection
		c.advice = newContextAdvice(c)
	}
	return c.options.selection, nil
}

func (c *call) resolveContext() (*contextSelection, error) {
	o := c.options
	if o.context == "" && c.given("context") { // probably an unset shell variable
		return nil, usagef(`-context is empty: pass a name, or "none"`)
	}
	if o.context != "" && c.setEnv != nil {
		// A nested command, as under "run", must not fall back to the current context.
		if err := c.setEnv(envContext, o.context); err != nil {
			return nil, usagef("Error setting %s: %w", envContext, err)
		}
	}

	s := &contextSelection{requested: cmp.Or(o.context, c.env(envContext))}
	if s.requested == noContext {
		return s, nil
	}

	file, err := c.contextDir().load()
	if err != nil {
		return nil, err
	}
	s.all = file.Contexts
	s.requested = cmp.Or(s.requested, file.Current)
	if s.requested == "" {
		return s, nil
	}

	saved, err := file.find(s.requested)
	if err != nil {
		return nil, err
	}
	if o.context != "" && c.addressOverride(saved) != "" {
		s.ignoresVariables = true
		c.dropServerVariables()
	}

	address := cmp.Or(o.agentAddress, o.address)
	switch {
	case !saved.differsFrom(address):
		c.applyContext(s, saved)
	case o.context != "":
		return nil, usagef("-context=%s and -address or -agent-address name different servers: leave one out", o.context)
	case c.env(envContext) != "" && !c.given("address", "agent-address"):
		return nil, usagef("VAULT_CONTEXT and %s name different servers: unset one, or pass -context=%s",
			c.addressOverride(saved), s.requested)
	default:
		s.withholdFromOtherContexts(address)
	}
	return s, nil
}

// addressOverride returns the variable that names another server than the context's, or "".
func (sys IO) addressOverride(saved savedContext) string {
	for _, name := range []string{api.EnvVaultAgentAddr, api.EnvVaultAddress} {
		if saved.differsFrom(sys.env(name)) {
			return name
		}
	}
	return ""
}

// dropServerVariables rebuilds the server's options from nothing but the flags.
func (c *call) dropServerVariables() {
	given := map[string]string{}
	for _, name := range serverFlags() {
		if c.given(name) {
			given[name] = c.flags.Lookup(name).Value.String()
		}
	}

	c.options.serverOptions = serverOptions{}
	for name, value := range given {
		_ = c.flags.Set(name, value) // the flag has accepted this value before
	}
}

func (c *call) applyContext(s *contextSelection, saved savedContext) {
	o := c.options
	s.name, s.saved = s.requested, saved
	o.address = saved.Address

	_, isExported := c.LookupEnv(api.EnvVaultNamespace) // an empty value selects the root namespace
	variableApplies := isExported && !s.ignoresVariables
	if !variableApplies && !c.given("namespace", "ns") {
		o.namespace = saved.Namespace
	}

	if setting := saved.trustOverride(o.tls); setting != "" {
		s.withheld = fmt.Sprintf("%s changes which server context %q trusts. Remove that setting, or pass -context=none", setting, s.name)
	}

	o.tls.TLSServerName = cmp.Or(o.tls.TLSServerName, saved.TLSServerName)
	hasOwnCA := o.tls.CACert != "" || o.tls.CAPath != "" || len(o.tls.CACertBytes) > 0
	if s.withheld == "" || !hasOwnCA { // an identical CA file is not read again, because it could change meanwhile
		o.tls.CACert, o.tls.CAPath = "", ""
		o.tls.CACertBytes = []byte(saved.CACert)
	}
}

// withholdFromOtherContexts keeps ~/.vault-token, whose issuer is unknown, away from the server of any context.
func (s *contextSelection) withholdFromOtherContexts(address string) {
	for _, name := range sortedKeys(s.all) {
		if !s.all[name].differsFrom(address) {
			s.withheld = fmt.Sprintf("the address belongs to context %q, which is not selected. Pass -context=%[1]s or -context=none", name)
			return
		}
	}
}

// resetTLS undoes the variables that the client library reads by itself, so that only the options decide which server is trusted.
func (s *contextSelection) resetTLS(config *api.Config) {
	if s.name == "" {
		return
	}

	tls := config.HttpClient.Transport.(*http.Transport).TLSClientConfig
	tls.RootCAs = nil
	tls.ServerName = ""
	tls.InsecureSkipVerify = false
}

// confine keeps requests on the context's server.
func (s *contextSelection) confine(config *api.Config) {
	if s.name != "" && !config.OutputCurlString { // the library needs an unwrapped transport to print a command
		config.HttpClient.Transport = contextTransport{config.HttpClient.Transport, s.name, baseURL(s.saved.Address)}
	}
}

// exportedToken returns VAULT_TOKEN, unless it was exported for another server. It needs an earlier call of selectContext.
func (c *call) exportedToken() string {
	if s := c.options.selection; s.ignoresVariables && !s.keepsToken {
		return ""
	}
	return strings.TrimSpace(c.env(api.EnvVaultToken))
}

// checkIssuer catches an "export VAULT_TOKEN=$(vault print token)" from before a switch.
func (s *contextSelection) checkIssuer(exported string) error {
	if s.name == "" || exported == s.saved.Token {
		return nil
	}

	for name, other := range s.all {
		if other.Token == exported && other.contextServer != s.saved.contextServer {
			return usagef(`VAULT_TOKEN is the token of context %q, so it was not sent to %q: run "unset VAULT_TOKEN"`, name, s.name)
		}
	}
	return nil
}
