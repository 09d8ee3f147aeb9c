package kv

import (
	"context"
	"flag"
	"net/http"
	"strconv"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

func Group() *cli.Command {
	return &cli.Command{
		Name: "kv", Synopsis: "Store and read key/value secrets",
		Help: `
Stores secrets as keys and values. KV version 2 also keeps old versions. To identify a secret, pass -mount and the
secret's path within the mount. Alternatively, pass one path that starts with the mount:

    $ {program} kv put -mount=secret app password=s3cret
    $ {program} kv get secret/app`,
		Sub: []*cli.Command{
			copyCommand(), deleteCommand(), destroyCommand(), diffCommand(), editCommand(),
			enableVersioningCommand(), getCommand(), historyCommand(), leaksCommand(), listCommand(), metadataGroup(), moveCommand(),
			patchCommand(), putCommand(), rollbackCommand(), searchCommand(), staleCommand(), undeleteCommand(), usesCommand(),
		},
	}
}

// kvSection is one titled table of a KV secret.
type kvSection struct {
	title string
	data  map[string]any
}

// kvText lays out the path and sections of a secret, each under a centred heading.
func kvText(c *cli.Call, pathTitle, path string, sections ...kvSection) string {
	var parts []string
	if path != "" {
		path = c.OutName(path)
		parts = append(parts, heading(pathTitle, len(path))+"\n"+path)
	}

	for _, section := range sections {
		width := len("Key")
		for key := range section.data {
			width = max(width, len([]rune(c.OutName(key))))
		}
		parts = append(parts, heading(section.title, width+len("    Value"))+"\n"+rawTable(c, section.data))
	}
	return strings.Join(parts, "\n\n")
}

// rawTable is a table of keys and values without readable durations: what a person stored is shown as it is.
func rawTable(c *cli.Call, data map[string]any) string {
	rows := make([]string, 0, len(data))
	for _, key := range cli.SortedKeys(data) {
		rows = append(rows, cli.Row(c.OutName(key), data[key]))
	}
	return cli.KeyValue(rows...)
}

// versions reads the -versions flag.
func versions(texts cli.List) ([]int, error) {
	numbers := make([]int, 0, len(texts))
	for _, text := range texts {
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 {
			return nil, cli.Usagef("Invalid version %q: a version is an integer, starting at 1", text)
		}
		numbers = append(numbers, n)
	}
	return numbers, nil
}

// kvRequest is the body of a command that works on one secret.
type kvRequest func(ctx context.Context, c *cli.Call, client *api.Client, target cli.KVPath) error

// on resolves the first argument and hands it to the body.
func (r kvRequest) on(mount *string) cli.Action {
	return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
		target, err := cli.ResolveKV(ctx, c, client, *mount, c.Args[0])
		if err != nil {
			return err
		}
		if target.Key == "" {
			err := cli.Usagef("%s is a secrets engine: name a secret in it, such as %[1]sapp", target.Mount)
			return adviseOnPath(ctx, c, client, target, err)
		}

		err = r(ctx, c, client, target)
		if isPathDenied(err) {
			return adviseOnPath(ctx, c, client, target, err)
		}
		return err
	}).Action()
}

func enableVersioningCommand() *cli.Command {
	return &cli.Command{
		Name: "enable-versioning", Synopsis: "Upgrade an engine to version 2", Activity: "Upgrading the engine",
		Usage: "[options] MOUNT", Min: 1, Max: 1, Output: cli.Formatted,
		Help: "Upgrades a KV engine from version 1 to version 2, which keeps old versions of secrets. This cannot be undone.",
		Setup: cli.NoFlags(func(ctx context.Context, c *cli.Call, client *api.Client) error {
			path := cli.MountPath(c.Args[0])
			change := api.TuneMountConfigInput{Options: &map[string]string{"version": "2"}}
			if err := client.Sys().TuneMountAllowNilWithContext(ctx, cli.CleanPath(path), change); err != nil {
				return cli.APIError("Error tuning secrets engine "+c.ErrName(path), err)
			}
			c.Printf("Success! Tuned the secrets engine at: %s", c.OutName(path))
			return nil
		}),
	}
}

func listCommand() *cli.Command {
	return &cli.Command{
		Name: "list", Synopsis: "List the secrets in a folder",
		Usage: "[options] PATH", Max: 1, Output: cli.Formatted,
		Help: `
Lists the keys below a path. A key that ends in a slash is a folder. Values are not shown.

    $ {cmd} -mount=secret apps/
    $ {cmd} -recursive secret/`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var mount string
			var p cli.Page
			cli.MountFlag(f, &mount)
			p.Declare(f)
			recursive := f.Bool("recursive", false, "List the secrets in all subfolders too. The token needs only the list capability. "+
				"Folders that it cannot list are reported, and the exit code is then 2.")
			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				arg := ""
				if len(c.Args) > 0 {
					arg = c.Args[0]
				} else if mount == "" {
					return cli.Usagef("Name a path to list, such as secret/, or pass -mount")
				}
				if *recursive {
					return listTree(ctx, c, client, mount, arg, p)
				}
				target, err := cli.ResolveKV(ctx, c, client, mount, arg)
				if err != nil {
					return err
				}
				path := target.APIPath("metadata")
				secret, err := p.List(ctx, c, client, path)
				if isPathDenied(err) {
					return adviseOnSection(c, target, cli.APIError("Error listing "+c.ErrName(path), err))
				}
				if err != nil {
					return cli.APIError("Error listing "+c.ErrName(path), err)
				}
				return c.PrintKeys(secret, path)
			}).Action()
		},
	}
}

// notAllowed are the answers of a server, or of a policy, that does not take PATCH.
func notAllowed(err error) bool {
	return cli.IsStatus(err, http.StatusForbidden, http.StatusMethodNotAllowed)
}

// heading centres title over width columns, as Vault does over the parts of a KV secret.
func heading(title string, width int) string {
	pad := max(1, (width-len(title)-2+1)/2)
	rule := strings.Repeat("=", pad)
	return rule + " " + title + " " + rule
}
