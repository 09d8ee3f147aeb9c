package cli

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/vault/api"
)

func contextGroup() *command {
	return &command{
		name: "context", synopsis: "Save servers by name, and switch between them",
		help: `
A context saves a server's address, CA and namespace, and has its own token. -context or VAULT_CONTEXT selects a
context for one command. The name "none" means no context.

    $ {cmd} add -address=https://vault.example.com:8200 -ca-cert=ca.pem prod
    $ {cmd} use prod
    $ {program} login -method=oidc

Flags and variables override the current context. Its token is not sent if they change the address or CA, or skip
verification. Redirects to other addresses are refused. If VAULT_ADDR names another server, -context ignores that
server's variables, including its token, headers and proxy.

Contexts use neither ~/.vault-token nor a token helper. The agent, the proxy, the kubectl plugin and other tools do
not use contexts.`,
		sub: []*command{contextAddCommand(), contextDeleteCommand(), contextListCommand(), contextUseCommand()},
	}
}

func contextAddCommand() *command {
	return &command{
		name: "add", synopsis: "Save a server under a name",
		usage: "-address=URL [options] NAME", min: 1, max: 1, output: local,
		help: `
Saves the flags below as a context, without contacting the server. The first context becomes the current one.

    $ {cmd} -address=https://127.0.0.1:8200 -ca-cert=ca.pem prod

Servers that you forward to the same port need different CAs or TLS server names. Otherwise one can get the other's
token.`,
		setup: func(f *flag.FlagSet) action {
			var a contextAdd
			f.StringVar(&a.saved.Address, "address", "", "`URL` of the server.")
			f.StringVar(&a.caFile, "ca-cert", "", "`File` with the server's CA, whose content is saved. The default is the system's CAs.")
			f.StringVar(&a.saved.TLSServerName, "tls-server-name", "", "Host name to verify the server's certificate against.")
			f.StringVar(&a.saved.Namespace, "namespace", "", "Namespace to work in.")
			f.StringVar(&a.saved.Namespace, "ns", "", "")
			f.BoolVar(&a.force, "force", false, "Replace an existing context. A new address, CA or TLS server name discards its token.")
			return a.run
		},
	}
}

type contextAdd struct {
	saved  savedContext
	caFile string
	force  bool
}

func (a *contextAdd) run(_ context.Context, c *call) error {
	if err := allowOnlyFlags(c, "address", "ca-cert", "tls-server-name", "namespace", "ns", "force"); err != nil {
		return err
	}

	name := c.args[0]
	if !isContextName(name) {
		return usagef(`Invalid context name %q: use up to 64 letters, digits, ".", "_" and "-". Start with a letter or digit. `+
			`The name "none" is reserved`, name)
	}

	saved, err := a.settings(c)
	if err != nil {
		return err
	}

	var old savedContext
	var isCurrent bool
	err = c.contextDir().update(func(file *contextFile) error {
		var exists bool
		old, exists = file.Contexts[name]
		if old.contextServer == saved.contextServer {
			saved.Token = old.Token
		}
		if exists && old != saved && !a.force {
			return usagef("Context %q already exists with other settings: choose another name, or add -force to replace it", name)
		}

		if len(file.Contexts) == 0 {
			file.Current = name
		}
		file.Contexts[name] = saved
		isCurrent = file.Current == name
		return nil
	})
	if err != nil {
		return err
	}

	if isCurrent {
		c.success("Saved context %q. It is the current context.", name)
		warnOfOverrides(c, name, saved)
	} else {
		c.success(`Saved context %q. To switch to it, run "%s context use %[1]s".`, name, c.words[0])
	}
	if old.Token != saved.Token {
		c.complain(ansiYellow, "WARNING! The server's settings changed, so the token was discarded, but not revoked. Log in again.")
	}
	c.warnOfUnusedHelper()
	return nil
}

// settings reads no variables, because they may describe another server.
func (a *contextAdd) settings(c *call) (savedContext, error) {
	saved := a.saved
	saved.Address = strings.TrimRight(saved.Address, "/")
	saved.Namespace = strings.Trim(saved.Namespace, "/")
	if saved.Address == "" {
		return saved, usagef("The address is missing: add -address=https://HOST:8200")
	}

	if c.given("ca-cert") {
		ca, err := readCAFile(a.caFile)
		if err != nil {
			return saved, usagef("Error reading the CA from %q: %w", a.caFile, err)
		}
		saved.CACert = ca
	}

	if err := saved.validate(); err != nil {
		return saved, usagef("Invalid context: %w", err)
	}
	return saved, nil
}

func contextUseCommand() *command {
	return &command{
		name: "use", synopsis: "Switch to a context",
		usage: "NAME|none", min: 1, max: 1, output: local,
		help: `
Sets the current context for all your terminals. Scripts should set VAULT_CONTEXT instead. "none" returns to
VAULT_ADDR and ~/.vault-token.

    $ {cmd} prod`,
		setup: func(*flag.FlagSet) action { return useContext },
	}
}

func useContext(_ context.Context, c *call) error {
	if err := allowOnlyFlags(c); err != nil {
		return err
	}

	name := c.args[0]
	var saved savedContext
	err := c.contextDir().update(func(file *contextFile) (err error) {
		if name == noContext {
			file.Current = ""
			return nil
		}

		file.Current = name
		saved, err = file.find(name)
		return err
	})
	if err != nil {
		return err
	}

	if name == noContext {
		c.success("There is no current context.")
	} else {
		c.success("Switched to context %q at %s.", name, saved.Address)
	}
	warnOfOverrides(c, name, saved)
	return nil
}

func contextDeleteCommand() *command {
	return &command{
		name: "delete", synopsis: "Delete a context",
		usage: "[options] NAME", min: 1, max: 1, output: local,
		help: `
Deletes a context from this machine. Log out first, to revoke its token.

    $ {program} logout -context=prod
    $ {cmd} prod`,
		setup: func(f *flag.FlagSet) action {
			force := f.Bool("force", false, "Delete the context even if it has a token. The token is not revoked.")
			return func(_ context.Context, c *call) error { return deleteContext(c, c.args[0], *force) }
		},
	}
}

func deleteContext(c *call, name string, force bool) error {
	if err := allowOnlyFlags(c, "force"); err != nil {
		return err
	}

	var note string
	err := c.contextDir().update(func(file *contextFile) error {
		saved, err := file.find(name)
		if err != nil {
			return err
		}

		if saved.Token != "" {
			if !force {
				return usagef(`Context %q has a token: revoke it with "%s logout -context=%[1]s", or add -force`, name, c.words[0])
			}
			note = " Its token was not revoked."
		}
		if file.Current == name {
			file.Current = ""
			note += " There is no current context."
		}
		delete(file.Contexts, name)
		return nil
	})
	if err != nil {
		return err
	}

	c.success("Deleted context %q.%s", name, note)
	return nil
}

func contextListCommand() *command {
	return &command{
		name: "list", synopsis: "List the contexts",
		usage: "[options]", output: local,
		help: `Lists the contexts, without contacting a server. A saved token may have expired: "{program} whoami" checks it.`,
		setup: func(f *flag.FlagSet) action {
			format := f.String("format", "", `Output format: "table", "json" or "yaml" (VAULT_FORMAT).`)
			return func(_ context.Context, c *call) error {
				c.options.format = cmp.Or(*format, c.env("VAULT_FORMAT"), "table")
				if err := c.options.check(formatted); err != nil {
					return err
				}
				return listContexts(c)
			}
		},
	}
}

func listContexts(c *call) error {
	if err := allowOnlyFlags(c, "format"); err != nil {
		return err
	}

	file, err := c.contextDir().load()
	if err != nil {
		return err
	}
	if file.Current != "" {
		warnOfOverrides(c, file.Current, file.Contexts[file.Current])
	}

	entries := []map[string]any{}
	rows := []string{row("Name", "Current", "Address", "Namespace", "Has Token")}
	for _, name := range sortedKeys(file.Contexts) {
		saved := file.Contexts[name]
		rows = append(rows, row(name, name == file.Current, saved.Address, saved.Namespace, saved.Token != ""))
		entries = append(entries, map[string]any{
			"name":            name,
			"current":         name == file.Current,
			"address":         saved.Address,
			"tls_server_name": saved.TLSServerName,
			"namespace":       saved.Namespace,
			"has_token":       saved.Token != "",
		})
	}

	return c.print(entries, func() string {
		if len(entries) == 0 {
			return `There are no contexts. To create one, run "` + c.words[0] + ` context add".`
		}
		return table(rows)
	})
}

// allowOnlyFlags refuses the standard flags that would be silently ignored.
func allowOnlyFlags(c *call, names ...string) (err error) {
	c.flags.Visit(func(f *flag.Flag) {
		if f.Name != "non-interactive" && !slices.Contains(names, f.Name) {
			err = usagef("%q does not support -%s: pass that flag to the commands that need it", strings.Join(c.words, " "), f.Name)
		}
	})
	return err
}

// warnOfOverrides names the variables that take precedence over the current context.
func warnOfOverrides(c *call, name string, saved savedContext) {
	var variables []string
	if chosen := c.env(envContext); chosen != "" && chosen != name {
		variables = append(variables, envContext)
	}
	if name != noContext {
		variables = append(variables, overridingVariables(c.IO, saved)...)
	}

	if len(variables) > 0 {
		c.complain(ansiYellow, fmt.Sprintf(`WARNING! Variables override context %q in this shell. To use it as saved, run "unset %s".`,
			name, strings.Join(variables, " ")))
	}
}

func overridingVariables(sys IO, saved savedContext) []string {
	tls := newOptions(sys).tls
	changesTrust := func(t api.TLSConfig) bool { return saved.trustOverride(t) != "" }
	namespace, hasNamespace := sys.LookupEnv(api.EnvVaultNamespace)

	overrides := map[string]bool{
		api.EnvVaultAddress:       saved.differsFrom(sys.env(api.EnvVaultAddress)),
		api.EnvVaultAgentAddr:     saved.differsFrom(sys.env(api.EnvVaultAgentAddr)),
		api.EnvVaultToken:         sys.env(api.EnvVaultToken) != "",
		api.EnvVaultNamespace:     hasNamespace && strings.Trim(namespace, "/") != saved.Namespace,
		api.EnvVaultCACert:        changesTrust(api.TLSConfig{CACert: tls.CACert}),
		api.EnvVaultCACertBytes:   changesTrust(api.TLSConfig{CACertBytes: tls.CACertBytes}),
		api.EnvVaultCAPath:        changesTrust(api.TLSConfig{CAPath: tls.CAPath}),
		api.EnvVaultSkipVerify:    changesTrust(api.TLSConfig{Insecure: tls.Insecure}),
		api.EnvVaultTLSServerName: changesTrust(api.TLSConfig{TLSServerName: tls.TLSServerName}),
	}
	if sys.addressOverride(saved) != "" { // without the other server's address, its settings would apply to the context
		for _, name := range append(connectionVariables(), api.EnvVaultMFA, api.EnvVaultSRVLookup) {
			overrides[name] = sys.env(name) != ""
		}
	}
	return slices.DeleteFunc(sortedKeys(overrides), func(name string) bool { return !overrides[name] })
}
