package cli

import (
	"context"
	"flag"

	"github.com/hashicorp/vault/api"
)

func versionsFlag(f *flag.FlagSet, texts *List, usage string) {
	f.Var(texts, "versions", usage+" Separate them with commas.")
}

func kvDeleteCommand() *Command {
	return &Command{
		Name: "delete", Synopsis: "Delete a secret, or some of its versions",
		Usage: "[options] KEY", Min: 1, Max: 1, Output: Fielded,
		Help: `
Deletes a secret. In KV version 2, the command deletes the current version, or the versions in -versions.
"{program} kv undelete" restores deleted versions.

    $ {cmd} -mount=secret -versions=3,4 app`,
		Setup: func(f *flag.FlagSet) Action {
			var mount string
			var texts List
			MountFlag(f, &mount)
			versionsFlag(f, &texts, "Versions to delete. KV version 2 only.")
			return kvRequest(func(ctx context.Context, c *Call, client *api.Client, target KVTarget) error {
				numbers, err := versions(texts)
				if err != nil {
					return err
				}
				path := target.Path("data")
				var secret *api.Secret
				if len(numbers) > 0 {
					if err := target.RequireV2("Deleting versions"); err != nil {
						return err
					}
					secret, err = client.Logical().WriteWithContext(ctx, target.Path("delete"), map[string]any{"versions": numbers})
				} else {
					secret, err = client.Logical().DeleteWithContext(ctx, path)
				}
				if err != nil {
					return APIError("Error deleting "+c.ErrName(path), err)
				}
				return PrintDeleted(c, secret, path)
			}).on(&mount)
		},
	}
}

func kvUndeleteCommand() *Command {
	return versionsCommand("undelete", "Restore deleted versions", "Undelete", "Versions to restore.", `
Restores deleted versions of a secret. Destroyed versions cannot be restored. KV version 2 only.

    $ {cmd} -mount=secret -versions=3 app`)
}

func kvDestroyCommand() *Command {
	return versionsCommand("destroy", "Permanently erase versions", "Destroy", "Versions to destroy.", `
Permanently erases versions of a secret. "{program} kv undelete" cannot restore them. KV version 2 only.

    $ {cmd} -mount=secret -versions=11 app`)
}

// versionsCommand is a command that posts version numbers to the section of its own name.
func versionsCommand(name, synopsis, what, usage, help string) *Command {
	return &Command{
		Name: name, Synopsis: synopsis, Help: help,
		Usage: "[options] KEY", Min: 1, Max: 1, Output: Formatted,
		Setup: func(f *flag.FlagSet) Action {
			var mount string
			var texts List
			MountFlag(f, &mount)
			versionsFlag(f, &texts, usage)
			return kvRequest(func(ctx context.Context, c *Call, client *api.Client, target KVTarget) error {
				numbers, err := versions(texts)
				if err != nil {
					return err
				}
				if len(numbers) == 0 {
					return Usagef("Name the versions to %s, such as -versions=1,2. To list the versions, run \"vault kv metadata get\".", name)
				}
				if err := target.RequireV2(what); err != nil {
					return err
				}
				path := target.Path(name)
				secret, err := client.Logical().WriteWithContext(ctx, path, map[string]any{"versions": numbers})
				if err != nil {
					return APIError("Error writing data to "+c.ErrName(path), err)
				}
				return PrintWritten(c, secret, path)
			}).on(&mount)
		},
	}
}
