package kv

import (
	"context"
	"flag"
	"strconv"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

func getCommand() *cli.Command {
	return &cli.Command{
		Name: "get", Synopsis: "Print a secret",
		Usage: "[options] KEY", Min: 1, Max: 1, Output: cli.EnvFormatted,
		Help: `
Prints a secret. Use -field to print only one value, and -version to print an older version.

    $ {cmd} -mount=secret app
    $ {cmd} -mount=secret -field=password app

-format=env prints a .env file, which sh, bash and zsh can source without running a command. It can set variables
such as PATH. In zsh, names such as USERNAME, GID, path and status are special: use "vault run" for those keys.

Values are quoted where needed. "kubectl --from-env-file" and "docker run --env-file" would keep the quotes, so
pass -dialect=literal for them. The dialects compose and node suit those readers. Never source these three.

Values that are not strings are printed as JSON. If a key cannot be a shell variable, the command fails and prints
nothing to stdout. Check the exit code before you use the output:

    $ (umask 077; {cmd} -format=env secret/app > .env.new) && mv .env.new .env
    $ vars=$({cmd} -format=env secret/app) && eval "$vars"`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var mount string
			var version int
			var snapshot cli.SnapshotID
			cli.MountFlag(f, &mount)
			snapshot.RegisterFlags(f)
			cli.DialectFlag(f)
			f.IntVar(&version, "version", 0, "Version of the secret to print. The default is the current version.")
			return kvRequest(func(ctx context.Context, c *cli.Call, client *api.Client, target cli.KVPath) error {
				if err := checkEnvFlags(c, target, version); err != nil {
					return err
				}

				path := target.APIPath("data")
				var query map[string][]string
				if target.V2 && version > 0 {
					query = map[string][]string{"version": {strconv.Itoa(version)}}
				}
				secret, err := client.Logical().ReadWithDataWithContext(ctx, path, snapshot.AddTo(query, c, path))
				if err != nil {
					return cli.APIError("Error reading "+c.ErrName(path), err)
				}
				if secret == nil {
					return adviseOnPath(ctx, c, client, target, cli.Responsef("No value found at %s", c.ErrName(path)))
				}
				return printSecret(c, secret, target)
			}).on(&mount)
		},
	}
}

// printSecret prints the answer to kv get.
func printSecret(c *cli.Call, secret *api.Secret, target cli.KVPath) error {
	if secret.WrapInfo != nil {
		return c.PrintSecret(secret)
	}
	data, path := secret.Data, ""
	if target.V2 {
		data, _ = secret.Data["data"].(map[string]any)
		path = target.APIPath("data")
	}
	if c.Options.Format == "env" {
		return printEnv(c, data, target.APIPath("data"))
	}
	if c.Options.Field != "" {
		if target.V2 && data == nil {
			return cli.Responsef("No data found at %s", c.ErrName(path))
		}
		return c.PrintField(&api.Secret{Data: data}, c.Options.Field)
	}

	if target.V2 && data == nil && isForPerson(c) {
		defer c.NoteNextCommand("\nThis version is deleted or destroyed. To list the versions, run:", "kv history", target.Name())
	}
	c.Warnings(secret.Warnings)
	return c.Print(secret, func() string {
		var sections []kvSection
		if metadata, ok := secret.Data["metadata"].(map[string]any); target.V2 && ok {
			sections = append(sections, kvSection{"Metadata", metadata})
		}
		if data != nil { // a deleted version has metadata only
			sections = append(sections, kvSection{"Data", data})
		}
		return kvText(c, "Secret Path", path, sections...)
	})
}
