package cli

import (
	"context"
	"flag"
	"net/http"
	"strconv"
	"strings"

	"github.com/hashicorp/vault/api"
)

func kvGroup() *command {
	return &command{
		name: "kv", synopsis: "Store and read key/value secrets",
		help: `
Stores secrets as keys and values. KV version 2 also keeps old versions. To identify a secret, pass -mount and the
secret's path within the mount. Alternatively, pass one path that starts with the mount:

    $ {program} kv put -mount=secret app password=s3cret
    $ {program} kv get secret/app`,
		sub: []*command{
			kvCopyCommand(), kvDeleteCommand(), kvDestroyCommand(), kvDiffCommand(), kvEditCommand(),
			kvEnableVersioningCommand(), kvGetCommand(), kvListCommand(), kvMetadataGroup(), kvMoveCommand(),
			kvPatchCommand(), kvPutCommand(), kvRollbackCommand(), kvStaleCommand(), kvUndeleteCommand(),
		},
	}
}

// kvSection is one titled table of a KV secret.
type kvSection struct {
	title string
	data  map[string]any
}

// kvText lays out the path and sections of a secret, each under a centred heading.
func kvText(c *call, pathTitle, path string, sections ...kvSection) string {
	var parts []string
	if path != "" {
		path = c.outName(path)
		parts = append(parts, heading(pathTitle, len(path))+"\n"+path)
	}

	for _, section := range sections {
		width := len("Key")
		for key := range section.data {
			width = max(width, len([]rune(c.outName(key))))
		}
		parts = append(parts, heading(section.title, width+len("    Value"))+"\n"+rawTable(c, section.data))
	}
	return strings.Join(parts, "\n\n")
}

// rawTable is mapTable without readable durations: what a person stored is shown as it is.
func rawTable(c *call, data map[string]any) string {
	rows := make([]string, 0, len(data))
	for _, key := range sortedKeys(data) {
		rows = append(rows, row(c.outName(key), data[key]))
	}
	return keyValue(rows...)
}

// versions reads the -versions flag.
func versions(texts list) ([]int, error) {
	numbers := make([]int, 0, len(texts))
	for _, text := range texts {
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 {
			return nil, usagef("Invalid version %q: a version is an integer, starting at 1", text)
		}
		numbers = append(numbers, n)
	}
	return numbers, nil
}

// kvRequest is the body of a command that works on one secret.
type kvRequest func(ctx context.Context, c *call, client *api.Client, target kvTarget) error

// on resolves the first argument and hands it to the body.
func (r kvRequest) on(mount *string) action {
	return request(func(ctx context.Context, c *call, client *api.Client) error {
		target, err := resolveKV(ctx, c, client, *mount, c.args[0])
		if err != nil {
			return err
		}
		if target.key == "" {
			return adviseOnFolder(ctx, c, client, target, usagef("%s is a secrets engine: name a secret in it, such as %[1]sapp", target.mount))
		}
		return r(ctx, c, client, target)
	}).action()
}

func kvEnableVersioningCommand() *command {
	return &command{
		name: "enable-versioning", synopsis: "Upgrade an engine to version 2", activity: "Upgrading the engine",
		usage: "[options] MOUNT", min: 1, max: 1, output: formatted,
		help: "Upgrades a KV engine from version 1 to version 2, which keeps old versions of secrets. This cannot be undone.",
		setup: noFlags(func(ctx context.Context, c *call, client *api.Client) error {
			path := mountPath(c.args[0])
			change := api.TuneMountConfigInput{Options: &map[string]string{"version": "2"}}
			if err := client.Sys().TuneMountAllowNilWithContext(ctx, cleanPath(path), change); err != nil {
				return apiError("Error tuning secrets engine "+c.errName(path), err)
			}
			c.printf("Success! Tuned the secrets engine at: %s", c.outName(path))
			return nil
		}),
	}
}

func kvListCommand() *command {
	return &command{
		name: "list", synopsis: "List the secrets in a folder",
		usage: "[options] PATH", max: 1, output: formatted,
		help: `
Lists the keys below a path. A key that ends in a slash is a folder. Values are not shown.

    $ {cmd} -mount=secret apps/
    $ {cmd} -recursive secret/`,
		setup: func(f *flag.FlagSet) action {
			var mount string
			var p page
			mountFlag(f, &mount)
			p.declare(f)
			recursive := f.Bool("recursive", false, "List the secrets in all subfolders too. The token needs only the list capability. "+
				"Folders that it cannot list are reported, and the exit code is then 2.")
			return request(func(ctx context.Context, c *call, client *api.Client) error {
				arg := ""
				if len(c.args) > 0 {
					arg = c.args[0]
				} else if mount == "" {
					return usagef("Name a path to list, such as secret/, or pass -mount")
				}
				if *recursive {
					return listKVTree(ctx, c, client, mount, arg, p)
				}
				target, err := resolveKV(ctx, c, client, mount, arg)
				if err != nil {
					return err
				}
				path := target.path("metadata")
				secret, err := p.list(ctx, c, client, path)
				if err != nil {
					return apiError("Error listing "+c.errName(path), err)
				}
				return c.printKeys(secret, path)
			}).action()
		},
	}
}

func kvGetCommand() *command {
	return &command{
		name: "get", synopsis: "Print a secret",
		usage: "[options] KEY", min: 1, max: 1, output: envFormatted,
		help: `
Prints a secret. Use -field to print only one value, and -version to print an older version.

    $ {cmd} -mount=secret app
    $ {cmd} -mount=secret -field=password app

-format=env prints a .env file, which sh, bash and zsh can source without running a command. It can set variables
such as PATH. In zsh, names such as USERNAME, GID, path and status are special: use "vault run" for those keys.

Values that are not strings are printed as JSON. If a key cannot be a shell variable, the command fails and prints
nothing to stdout. Check the exit code before you use the output:

    $ (umask 077; {cmd} -format=env secret/app > .env.new) && mv .env.new .env
    $ vars=$({cmd} -format=env secret/app) && eval "$vars"`,
		setup: func(f *flag.FlagSet) action {
			var mount string
			var version int
			var snapshot snapshotID
			mountFlag(f, &mount)
			snapshot.registerFlags(f)
			f.IntVar(&version, "version", 0, "Version of the secret to print. The default is the current version.")
			return kvRequest(func(ctx context.Context, c *call, client *api.Client, target kvTarget) error {
				if err := checkEnvFlags(c, target, version); err != nil {
					return err
				}

				path := target.path("data")
				var query map[string][]string
				if target.v2 && version > 0 {
					query = map[string][]string{"version": {strconv.Itoa(version)}}
				}
				secret, err := client.Logical().ReadWithDataWithContext(ctx, path, snapshot.addTo(query, c, path))
				if err != nil {
					return apiError("Error reading "+c.errName(path), err)
				}
				if secret == nil {
					return adviseOnFolder(ctx, c, client, target, answerf("No value found at %s", c.errName(path)))
				}
				return printKVSecret(c, secret, target)
			}).on(&mount)
		},
	}
}

// printKVSecret prints the answer to kv get.
func printKVSecret(c *call, secret *api.Secret, target kvTarget) error {
	if secret.WrapInfo != nil {
		return c.printSecret(secret)
	}
	data, path := secret.Data, ""
	if target.v2 {
		data, _ = secret.Data["data"].(map[string]any)
		path = target.path("data")
	}
	if c.options.format == "env" {
		return printEnv(c, data, target.path("data"))
	}
	if c.options.field != "" {
		if target.v2 && data == nil {
			return answerf("No data found at %s", c.errName(path))
		}
		return c.printField(&api.Secret{Data: data}, c.options.field)
	}
	c.warnings(secret.Warnings)
	return c.print(secret, func() string {
		var sections []kvSection
		if metadata, ok := secret.Data["metadata"].(map[string]any); target.v2 && ok {
			sections = append(sections, kvSection{"Metadata", metadata})
		}
		if data != nil { // a deleted version has metadata only
			sections = append(sections, kvSection{"Data", data})
		}
		return kvText(c, "Secret Path", path, sections...)
	})
}

// notAllowed are the answers of a server, or of a policy, that does not take PATCH.
func notAllowed(err error) bool {
	return isStatus(err, http.StatusForbidden, http.StatusMethodNotAllowed)
}

// heading centres title over width columns, as Vault does over the parts of a KV secret.
func heading(title string, width int) string {
	pad := max(1, (width-len(title)-2+1)/2)
	rule := strings.Repeat("=", pad)
	return rule + " " + title + " " + rule
}
