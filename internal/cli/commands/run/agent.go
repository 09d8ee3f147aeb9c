package run

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

// AgentCommand is listed only for its help, like "server". Its subcommand generate-config is an ordinary client command.
func AgentCommand() *cli.Command {
	return &cli.Command{
		Name: "agent", Synopsis: "Run an agent that supplies secrets to files and processes", Program: true,
		Sub: []*cli.Command{generateConfigCommand()},
	}
}

func generateConfigCommand() *cli.Command {
	return &cli.Command{
		Name: "generate-config", Synopsis: "Generate an agent configuration", Activity: "Reading secrets",
		Usage: "-type=env-template [options] [FILE]", Max: 1, Output: cli.Plain,
		Help: `
Generates an agent configuration that runs a program with secrets as environment variables. -path selects the
secrets, and each of their keys becomes one variable. The configuration logs in with your current token, so it is
suitable only for testing.

    $ {cmd} -type=env-template -exec="./app --port=80" -path=secret/app -path="secret/team/*" agent.hcl`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var kind, program string
			var paths cli.Values
			f.StringVar(&kind, "type", "", "Type of configuration to generate: \"env-template\".")
			cli.Offer(f, "type", "env-template")
			f.StringVar(&program, "exec", "env", "The `command` to run. It receives the secrets as environment variables.")
			f.Var(&paths, "path", "Path of a secret. A path that ends in /* selects all secrets below a folder. May be repeated.")
			cli.OfferFrom(f, "path", cli.KVPaths)

			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				if kind != "env-template" {
					return cli.Usagef("-type=env-template is required: it is the only supported type")
				}
				if len(paths) == 0 {
					return cli.Usagef("No secret was given: add a path, such as -path=secret/app")
				}
				if s := c.Options.Selection; s.Name != "" || s.Withheld != "" {
					return cli.Usagef("The agent would send ~/.vault-token to a context's server. " +
						"Set VAULT_CONTEXT=none and VAULT_ADDR, log in, and repeat this command")
				}

				g := &generator{Call: c, client: client, pathByVariable: map[string]string{}}
				for _, path := range paths {
					if err := g.add(ctx, path); err != nil {
						return err
					}
				}

				file := "agent.hcl"
				if len(c.Args) > 0 {
					file = c.Args[0]
				}
				return g.write(file, strings.Fields(program))
			}).Action()
		},
	}
}

type generator struct {
	*cli.Call
	client         *api.Client
	pathByVariable map[string]string // the path that each variable comes from
	blocks         strings.Builder
}

// add adds a variable for each key of a secret. A path that ends in /* selects all secrets below it.
func (g *generator) add(ctx context.Context, path string) error {
	folder, recursive := strings.CutSuffix(path, "/*")
	target, err := cli.ResolveKV(ctx, g.Call, g.client, "", folder)
	if err != nil {
		return cli.APIError("Error reading "+path, err)
	}
	if !recursive {
		return g.addSecret(ctx, target)
	}

	list := func(subfolder string) ([]string, error) {
		listed, err := g.client.Logical().ListWithContext(ctx, target.Child(subfolder).APIPath("metadata"))
		if err != nil {
			return nil, cli.APIError("Error listing "+folder+"/"+subfolder+"*", err)
		}
		if listed == nil {
			return nil, cli.Responsef("No secrets found below %s", strings.TrimSuffix(folder+"/"+subfolder, "/"))
		}
		return cli.Strings(listed.Data["keys"]), nil
	}
	tree, err := cli.KVWalker{List: list}.Walk(target)
	if err := cmp.Or(err, errors.Join(tree.Unlisted...)); err != nil {
		return err
	}

	for _, name := range tree.Names {
		if err := g.addSecret(ctx, target.Child(name)); err != nil {
			return err
		}
	}
	return nil
}

var invalidEnvChar = regexp.MustCompile(`[^A-Z0-9_]`)

func (g *generator) addSecret(ctx context.Context, target cli.KVPath) error {
	path := target.APIPath("data")
	secret, err := g.client.Logical().ReadWithContext(ctx, path)
	if err != nil {
		return cli.APIError("Error reading "+path, err)
	}
	if secret == nil {
		return cli.Responsef("No value found at %s", path)
	}

	data, dataExpr := secret.Data, ".Data"
	if target.V2 {
		data, _ = secret.Data["data"].(map[string]any)
		dataExpr = ".Data.data"
	}

	for _, key := range cli.SortedKeys(data) {
		name := invalidEnvChar.ReplaceAllString(strings.ToUpper(filepath.Base(target.Key)+"_"+key), "_")
		if other, taken := g.pathByVariable[name]; taken {
			return cli.Responsef("%s and %s would both become the variable %s: "+
				"pass only one of them, and add the other to the generated configuration by hand", other, path, name)
		}
		g.pathByVariable[name] = path

		value := dataExpr + "." + key
		if !variableName.MatchString(key) {
			value = "index " + dataExpr + " " + strconv.Quote(key)
		}
		fmt.Fprintf(&g.blocks, "\nenv_template %q {\n  contents             = %q\n  error_on_missing_key = true\n}\n",
			name, fmt.Sprintf("{{ with secret %q }}{{ %s }}{{ end }}", path, value))
	}
	return nil
}

// write creates the configuration file. It never overwrites an existing one.
func (g *generator) write(path string, program []string) error {
	home := g.Env("HOME")
	var command []string
	for _, word := range program {
		command = append(command, strconv.Quote(word))
	}
	text := fmt.Sprintf(`auto_auth {
  method {
    type = "token_file"

    config {
      token_file_path = %q
    }
  }
}

template_config {
  static_secret_render_interval = "5m"
  exit_on_retry_failure         = true
  max_connections_per_host      = 10
}

vault {
  address = %q
}
%s
exec {
  command                   = [%s]
  restart_on_secret_changes = "always"
  restart_stop_signal       = "SIGTERM"
}
`, string(cli.TokenFileIn(home)), g.client.Address(), g.blocks.String(), strings.Join(command, ", "))

	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if errors.Is(err, fs.ErrExist) {
		return cli.Usagef("%s already exists: choose another file name, or remove the file", path)
	}
	if err != nil {
		return cli.Usagef("Error writing the configuration: %w", err)
	}

	_, err = f.WriteString(text)
	closeErr := f.Close()
	if err := errors.Join(err, closeErr); err != nil {
		return cli.Usagef("Error writing the configuration: %w", err)
	}

	g.Println(fmt.Sprintf("Wrote %s. Start the agent with: vault agent -config=%[1]s", path))
	g.Warn("This configuration logs in with your own token. " +
		"Before you deploy it, replace token_file with a method such as approle or kubernetes.")
	return nil
}
