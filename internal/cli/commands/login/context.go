package login

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

func ContextGroup() *cli.Command {
	return &cli.Command{
		Name: "context", Synopsis: "Save servers by name, and switch between them",
		Help: `
A context saves a server's address, CA and namespace, has its own token, and remembers how you log in. -context or
VAULT_CONTEXT selects a context for one command. The name "none" means no context.

    $ {cmd} add -address=https://vault.example.com:8200 -ca-cert=ca.pem prod
    $ {cmd} use prod
    $ {program} login -method=oidc

Flags and variables override the current context. Its token is not sent if they change the address or CA, or skip
verification. Redirects to other addresses are refused. If VAULT_ADDR names another server, -context ignores that
server's variables, including its token, headers and proxy.

Contexts use neither ~/.vault-token nor a token helper. The agent, the proxy, the kubectl plugin and other tools do
not use contexts.`,
		Sub: []*cli.Command{contextAddCommand(), contextDeleteCommand(), contextListCommand(), contextUseCommand()},
	}
}

func contextAddCommand() *cli.Command {
	return &cli.Command{
		Name: "add", Synopsis: "Save a server under a name",
		Usage: "-address=URL [options] NAME", Min: 1, Max: 1, Output: cli.Local,
		Help: `
Saves the flags below as a context, without contacting the server. The first context becomes the current one.

    $ {cmd} -address=https://127.0.0.1:8200 -ca-cert=ca.pem prod

Servers that you forward to the same port need different CAs or TLS server names. Otherwise one can get the other's
token.`,
		Setup: func(f *flag.FlagSet) cli.Action {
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
	saved  cli.SavedContext
	caFile string
	force  bool
}

func (a *contextAdd) run(_ context.Context, c *cli.Call) error {
	if err := allowOnlyFlags(c, "address", "ca-cert", "tls-server-name", "namespace", "ns", "force"); err != nil {
		return err
	}

	name := c.Args[0]
	if !cli.IsContextName(name) {
		return cli.Usagef(`Invalid context name %q: use up to 64 letters, digits, ".", "_" and "-". Start with a letter or digit. `+
			`The name "none" is reserved`, name)
	}

	saved, err := a.settings(c)
	if err != nil {
		return err
	}

	var old cli.SavedContext
	var isCurrent bool
	err = c.ContextDir().Update(func(file *cli.ContextFile) error {
		var exists bool
		old, exists = file.Contexts[name]
		if old.ContextServer == saved.ContextServer {
			saved.Token = old.Token
		}
		if exists && old != saved && !a.force {
			return cli.Usagef("Context %q already exists with other settings: choose another name, or add -force to replace it", name)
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
		c.Success("Saved context %q. It is the current context.", name)
		warnOfOverrides(c, name, saved)
	} else {
		c.Success(`Saved context %q. To switch to it, run "%s context use %[1]s".`, name, c.Words[0])
	}
	if old.Token != saved.Token {
		c.Warn("WARNING! The server's settings changed, so the token was discarded, but not revoked. Log in again.")
	}
	if _, remembers := c.ContextDir().RecallLogin(name, saved); c.ErrIsTerminal && saved.Token == "" && !remembers {
		c.Note(firstLoginAdvice(c.Words[0] + " login -context=" + name))
	}
	c.WarnOfUnusedHelper()
	return nil
}

// settings reads no variables, because they may describe another server.
func (a *contextAdd) settings(c *cli.Call) (cli.SavedContext, error) {
	saved := a.saved
	saved.Address = strings.TrimRight(saved.Address, "/")
	saved.Namespace = strings.Trim(saved.Namespace, "/")
	if saved.Address == "" {
		return saved, cli.Usagef("The address is missing: add -address=https://HOST:8200")
	}

	if c.Given("ca-cert") {
		ca, err := cli.ReadCAFile(a.caFile)
		if err != nil {
			return saved, cli.Usagef("Error reading the CA from %q: %w", a.caFile, err)
		}
		saved.CACert = ca
	}

	if err := saved.Validate(); err != nil {
		return saved, cli.Usagef("Invalid context: %w", err)
	}
	return saved, nil
}

func contextUseCommand() *cli.Command {
	return &cli.Command{
		Name: "use", Synopsis: "Switch to a context",
		Usage: "NAME|none", Min: 1, Max: 1, Output: cli.Local,
		Help: `
Sets the current context for all your terminals. Scripts should set VAULT_CONTEXT instead. "none" returns to
VAULT_ADDR and ~/.vault-token.

    $ {cmd} prod`,
		Setup: func(*flag.FlagSet) cli.Action { return useContext },
	}
}

func useContext(_ context.Context, c *cli.Call) error {
	if err := allowOnlyFlags(c); err != nil {
		return err
	}

	name := c.Args[0]
	var saved cli.SavedContext
	err := c.ContextDir().Update(func(file *cli.ContextFile) (err error) {
		if name == cli.NoContext {
			file.Current = ""
			return nil
		}

		file.Current = name
		saved, err = file.Find(name)
		return err
	})
	if err != nil {
		return err
	}

	if name == cli.NoContext {
		c.Success("There is no current context.")
	} else {
		c.Success("Switched to context %q at %s.", name, saved.Address)
	}
	warnOfOverrides(c, name, saved)
	return nil
}

func contextDeleteCommand() *cli.Command {
	return &cli.Command{
		Name: "delete", Synopsis: "Delete a context",
		Usage: "[options] NAME", Min: 1, Max: 1, Output: cli.Local,
		Help: `
Deletes a context from this machine. Log out first, to revoke its token.

    $ {program} logout -context=prod
    $ {cmd} prod`,
		Setup: func(f *flag.FlagSet) cli.Action {
			force := f.Bool("force", false, "Delete the context even if it has a token. The token is not revoked.")
			return func(_ context.Context, c *cli.Call) error { return deleteContext(c, c.Args[0], *force) }
		},
	}
}

func deleteContext(c *cli.Call, name string, force bool) error {
	if err := allowOnlyFlags(c, "force"); err != nil {
		return err
	}

	var note string
	err := c.ContextDir().Update(func(file *cli.ContextFile) error {
		saved, err := file.Find(name)
		if err != nil {
			return err
		}

		if saved.Token != "" {
			if !force {
				return cli.Usagef(`Context %q has a token: revoke it with "%s logout -context=%[1]s", or add -force`, name, c.Words[0])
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

	c.Success("Deleted context %q.%s", name, note)
	return nil
}

func contextListCommand() *cli.Command {
	return &cli.Command{
		Name: "list", Synopsis: "List the contexts",
		Usage: "[options]", Output: cli.Local,
		Help: `Lists the contexts, without contacting a server. A saved token may have expired: "{program} whoami" checks it.`,
		Setup: func(f *flag.FlagSet) cli.Action {
			format := f.String("format", "", `Output format: "table", "json" or "yaml" (VAULT_FORMAT).`)
			cli.Offer(f, "format", "table", "json", "yaml")
			return func(_ context.Context, c *cli.Call) error {
				c.Options.Format = cmp.Or(*format, c.Env("VAULT_FORMAT"), "table")
				if err := c.Options.Check(cli.Formatted); err != nil {
					return err
				}
				return listContexts(c)
			}
		},
	}
}

func listContexts(c *cli.Call) error {
	if err := allowOnlyFlags(c, "format"); err != nil {
		return err
	}

	file, err := c.ContextDir().Load()
	if err != nil {
		return err
	}
	if file.Current != "" {
		warnOfOverrides(c, file.Current, file.Contexts[file.Current])
	}

	entries := []map[string]any{}
	rows := []string{cli.Row("Name", "Current", "Address", "Namespace", "Has Token")}
	for _, name := range cli.SortedKeys(file.Contexts) {
		saved := file.Contexts[name]
		rows = append(rows, cli.Row(name, name == file.Current, saved.Address, saved.Namespace, saved.Token != ""))
		entries = append(entries, map[string]any{
			"name":            name,
			"current":         name == file.Current,
			"address":         saved.Address,
			"tls_server_name": saved.TLSServerName,
			"namespace":       saved.Namespace,
			"has_token":       saved.Token != "",
		})
	}

	return c.Print(entries, func() string {
		if len(entries) == 0 {
			return `There are no contexts. To create one, run "` + c.Words[0] + ` context add".`
		}
		return cli.Table(rows)
	})
}

// allowOnlyFlags refuses the standard flags that would be silently ignored.
func allowOnlyFlags(c *cli.Call, names ...string) (err error) {
	c.Flags.Visit(func(f *flag.Flag) {
		if f.Name != "non-interactive" && !slices.Contains(names, f.Name) {
			err = cli.Usagef("%q does not support -%s: pass that flag to the commands that need it", strings.Join(c.Words, " "), f.Name)
		}
	})
	return err
}

// warnOfOverrides names the variables that take precedence over the current context.
func warnOfOverrides(c *cli.Call, name string, saved cli.SavedContext) {
	var variables []string
	if chosen := c.Env(cli.EnvContext); chosen != "" && chosen != name {
		variables = append(variables, cli.EnvContext)
	}
	if name != cli.NoContext {
		variables = append(variables, overridingVariables(c.IO, saved)...)
	}

	if len(variables) > 0 {
		c.Warn(fmt.Sprintf(`WARNING! Variables override context %q in this shell. To use it as saved, run "unset %s".`,
			name, strings.Join(variables, " ")))
	}
}

func overridingVariables(sys cli.IO, saved cli.SavedContext) []string {
	tls := cli.NewOptions(sys).TLS
	changesTrust := func(t api.TLSConfig) bool { return saved.TrustOverride(t) != "" }
	namespace, hasNamespace := sys.LookupEnv(api.EnvVaultNamespace)

	overrides := map[string]bool{
		api.EnvVaultAddress:       saved.DiffersFrom(sys.Env(api.EnvVaultAddress)),
		api.EnvVaultAgentAddr:     saved.DiffersFrom(sys.Env(api.EnvVaultAgentAddr)),
		api.EnvVaultToken:         sys.Env(api.EnvVaultToken) != "",
		api.EnvVaultNamespace:     hasNamespace && strings.Trim(namespace, "/") != saved.Namespace,
		api.EnvVaultCACert:        changesTrust(api.TLSConfig{CACert: tls.CACert}),
		api.EnvVaultCACertBytes:   changesTrust(api.TLSConfig{CACertBytes: tls.CACertBytes}),
		api.EnvVaultCAPath:        changesTrust(api.TLSConfig{CAPath: tls.CAPath}),
		api.EnvVaultSkipVerify:    changesTrust(api.TLSConfig{Insecure: tls.Insecure}),
		api.EnvVaultTLSServerName: changesTrust(api.TLSConfig{TLSServerName: tls.TLSServerName}),
	}
	if sys.AddressOverride(saved) != "" { // without the other server's address, its settings would apply to the context
		for _, name := range append(cli.ConnectionVariables(), api.EnvVaultMFA, api.EnvVaultSRVLookup) {
			overrides[name] = sys.Env(name) != ""
		}
	}
	return slices.DeleteFunc(cli.SortedKeys(overrides), func(name string) bool { return !overrides[name] })
}
