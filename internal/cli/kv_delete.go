package cli

import (
	"context"
	"flag"

	"github.com/hashicorp/vault/api"
)

func versionsFlag(f *flag.FlagSet, texts *list, usage string) {
	f.Var(texts, "versions", usage+" Separate them with commas.")
}

func kvDeleteCommand() *command {
	return &command{
		name: "delete", synopsis: "Delete a secret, or some of its versions",
		usage: "[options] KEY", min: 1, max: 1, output: fielded,
		help: `
Deletes a secret. In KV version 2, the command deletes the current version, or the versions in -versions.
"{program} kv undelete" restores deleted versions.

    $ {cmd} -mount=secret -versions=3,4 app`,
		setup: func(f *flag.FlagSet) action {
			var mount string
			var texts list
			mountFlag(f, &mount)
			versionsFlag(f, &texts, "Versions to delete. KV version 2 only.")
			return kvRequest(func(ctx context.Context, c *call, client *api.Client, target kvTarget) error {
				numbers, err := versions(texts)
				if err != nil {
					return err
				}
				path := target.path("data")
				var secret *api.Secret
				if len(numbers) > 0 {
					if err := target.requireV2("Deleting versions"); err != nil {
						return err
					}
					secret, err = client.Logical().WriteWithContext(ctx, target.path("delete"), map[string]any{"versions": numbers})
				} else {
					secret, err = client.Logical().DeleteWithContext(ctx, path)
				}
				if err != nil {
					return apiError("Error deleting "+c.errName(path), err)
				}
				return printDeleted(c, secret, path)
			}).on(&mount)
		},
	}
}

func kvUndeleteCommand() *command {
	return versionsCommand("undelete", "Restore deleted versions", "Undelete", "Versions to restore.", `
Restores deleted versions of a secret. Destroyed versions cannot be restored. KV version 2 only.

    $ {cmd} -mount=secret -versions=3 app`)
}

func kvDestroyCommand() *command {
	return versionsCommand("destroy", "Permanently erase versions", "Destroy", "Versions to destroy.", `
Permanently erases versions of a secret. "{program} kv undelete" cannot restore them. KV version 2 only.

    $ {cmd} -mount=secret -versions=11 app`)
}

// versionsCommand is a command that posts version numbers to the section of its own name.
func versionsCommand(name, synopsis, what, usage, help string) *command {
	return &command{
		name: name, synopsis: synopsis, help: help,
		usage: "[options] KEY", min: 1, max: 1, output: formatted,
		setup: func(f *flag.FlagSet) action {
			var mount string
			var texts list
			mountFlag(f, &mount)
			versionsFlag(f, &texts, usage)
			return kvRequest(func(ctx context.Context, c *call, client *api.Client, target kvTarget) error {
				numbers, err := versions(texts)
				if err != nil {
					return err
				}
				if len(numbers) == 0 {
					return usagef("Name the versions to %s, such as -versions=1,2. To list the versions, run \"vault kv metadata get\".", name)
				}
				if err := target.requireV2(what); err != nil {
					return err
				}
				path := target.path(name)
				secret, err := client.Logical().WriteWithContext(ctx, path, map[string]any{"versions": numbers})
				if err != nil {
					return apiError("Error writing data to "+c.errName(path), err)
				}
				return printWritten(c, secret, path)
			}).on(&mount)
		},
	}
}
