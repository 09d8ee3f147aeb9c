package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"slices"
	"strconv"

	"github.com/hashicorp/vault/api"
)

func kvMetadataGroup() *command {
	return &command{
		name: "metadata", synopsis: "Manage a secret's settings and history",
		help: "KV version 2 keeps metadata for each secret: its versions, its limits, and custom key/value pairs.",
		sub:  []*command{kvMetadataDeleteCommand(), kvMetadataGetCommand(), kvMetadataPatchCommand(), kvMetadataPutCommand()},
	}
}

func kvMetadataGetCommand() *command {
	return &command{
		name: "get", synopsis: "Print a secret's settings and versions",
		usage: "[options] KEY", min: 1, max: 1, output: fielded,
		help: "Prints the metadata of a secret and of each of its versions.",
		setup: func(f *flag.FlagSet) action {
			var mount string
			var snapshot snapshotID
			mountFlag(f, &mount)
			snapshot.registerFlags(f)
			return kvRequest(func(ctx context.Context, c *call, client *api.Client, target kvTarget) error {
				if err := target.requireV2("Metadata"); err != nil {
					return err
				}
				path := target.path("metadata")
				secret, err := client.Logical().ReadWithDataWithContext(ctx, path, snapshot.addTo(nil, c, path))
				if err != nil {
					return apiError("Error reading "+c.errName(path), err)
				}
				if secret == nil {
					return answerf("No value found at %s", c.errName(path))
				}
				if c.options.field != "" || secret.WrapInfo != nil {
					return c.printSecret(secret)
				}
				c.warnings(secret.Warnings)
				return c.print(secret, func() string { return metadataText(c, path, secret) })
			}).on(&mount)
		},
	}
}

// metadataText lays out the metadata of a secret and, in their order, of its versions.
func metadataText(c *call, path string, secret *api.Secret) string {
	all, _ := secret.Data["versions"].(map[string]any)
	general := make(map[string]any, len(secret.Data))
	for key, value := range secret.Data {
		if key != "versions" {
			general[key] = value
		}
	}
	numbers := sortedKeys(all)
	slices.SortStableFunc(numbers, func(a, b string) int {
		x, _ := strconv.Atoi(a)
		y, _ := strconv.Atoi(b)
		return cmp.Compare(x, y)
	})
	sections := []kvSection{{"Metadata", general}}
	for _, number := range numbers {
		if version, ok := all[number].(map[string]any); ok {
			for name, value := range version {
				if author, ok := value.(map[string]any); ok { // created_by and deleted_by
					text, _ := json.Marshal(author) // it was decoded from JSON
					version[name] = string(text)
				}
			}
			sections = append(sections, kvSection{"Version " + number, version})
		}
	}
	return kvText(c, "Metadata Path", path, sections...)
}

// metadataFlags are the settings of a secret.
type metadataFlags struct {
	maxVersions int
	casRequired bool
	deleteAfter ttl
	rotateAfter ttl
	expiresAt   string
	custom      customMetadata
}

func (m *metadataFlags) declare(f *flag.FlagSet) {
	f.IntVar(&m.maxVersions, "max-versions", 0, "Maximum number of versions to keep. 0 uses the engine's setting.")
	f.BoolVar(&m.casRequired, "cas-required", false, "Reject writes that do not pass -cas.")
	f.Var(&m.deleteAfter, "delete-version-after", "Automatically delete each version this long after it is written.")
	f.Var(&m.rotateAfter, "rotate-after", "Rotation interval, such as 90d. The secret is reported as due for rotation when its current version reaches this age. 0 clears the setting.")
	f.StringVar(&m.expiresAt, "expires-at", "", "Expiry `date` or RFC 3339 time. From then on, the secret is reported as expired. An expired secret can still be read. An empty value clears the setting.")
	f.Var(&m.custom.set, "custom-metadata", "Custom metadata of the secret, as `key=value`. May be given more than once. Do not store secrets in custom metadata.")
}

// body holds the settings that were given, and nothing else.
func (m *metadataFlags) body(c *call) map[string]any {
	body := map[string]any{}
	if c.given("max-versions") {
		body["max_versions"] = m.maxVersions
	}
	if c.given("cas-required") {
		body["cas_required"] = m.casRequired
	}
	if c.given("delete-version-after") {
		body["delete_version_after"] = m.deleteAfter.Duration.String()
	}
	if c.given("rotate-after") {
		body["rotate_after"] = m.rotateAfter.Duration.String()
	}
	if c.given("expires-at") {
		body["expires_at"] = m.expiresAt
	}
	return m.custom.addTo(body)
}

func kvMetadataPutCommand() *command {
	return &command{
		name: "put", synopsis: "Configure a secret's settings",
		usage: "[options] KEY", min: 1, max: 1, output: formatted,
		help: `
Writes a secret's settings. The secret does not have to exist yet. -custom-metadata replaces all custom metadata.

    $ {cmd} -mount=secret -max-versions=5 app`,
		setup: metadataSetup(false),
	}
}

func kvMetadataPatchCommand() *command {
	return &command{
		name: "patch", synopsis: "Change some of a secret's settings",
		usage: "[options] KEY", min: 1, max: 1, output: formatted,
		help: `
Changes the given settings and custom metadata of a secret. Anything that you leave out does not change.

    $ {cmd} -mount=secret -custom-metadata=owner=ada app`,
		setup: metadataSetup(true),
	}
}

func metadataSetup(patch bool) func(*flag.FlagSet) action {
	return func(f *flag.FlagSet) action {
		var mount string
		var m metadataFlags
		mountFlag(f, &mount)
		m.declare(f)
		if patch {
			f.Var(&m.custom.remove, "remove-custom-metadata", "Custom metadata `key` to remove. May be given more than once.")
		}
		return kvRequest(func(ctx context.Context, c *call, client *api.Client, target kvTarget) error {
			if err := target.requireV2("Metadata"); err != nil {
				return err
			}
			path := target.path("metadata")
			write := client.Logical().WriteWithContext
			if patch {
				write = client.Logical().JSONMergePatch
			}
			secret, err := write(ctx, path, m.body(c))
			if err != nil {
				return apiError("Error writing data to "+c.errName(path), err)
			}
			return printWritten(c, secret, path)
		}).on(&mount)
	}
}

func kvMetadataDeleteCommand() *command {
	return &command{
		name: "delete", synopsis: "Erase a secret with its whole history",
		usage: "[options] KEY", min: 1, max: 1, output: plain,
		help: "Erases all versions, settings and custom metadata of a secret. This cannot be undone.",
		setup: func(f *flag.FlagSet) action {
			var mount string
			mountFlag(f, &mount)
			return kvRequest(func(ctx context.Context, c *call, client *api.Client, target kvTarget) error {
				if err := target.requireV2("Metadata"); err != nil {
					return err
				}
				path := target.path("metadata")
				secret, err := client.Logical().DeleteWithContext(ctx, path)
				if err != nil {
					return apiError("Error deleting "+c.errName(path), err)
				}
				return printDeleted(c, secret, path)
			}).on(&mount)
		},
	}
}
