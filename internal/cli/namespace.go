package cli

import (
	"context"
	"flag"
	"fmt"
	"strings"

	"github.com/hashicorp/vault/api"
)

func namespaceGroup() *command {
	return &command{
		name: "namespace", synopsis: "Manage namespaces",
		help: `
A namespace has its own mounts, policies, identities and tokens. These commands manage the children of the current
namespace. Set the current namespace with -namespace or VAULT_NAMESPACE.`,
		sub: []*command{
			namespaceCreateCommand(), namespaceDeleteCommand(), namespaceListCommand(), namespaceLockCommand(), namespaceLookupCommand(),
			namespacePatchCommand(), namespaceUnlockCommand(),
		},
	}
}

func childPath(c *call) string { return "sys/namespaces/" + namespaceArgument(c) }

// namespaceArgument trims spaces, which the name of a namespace cannot contain.
func namespaceArgument(c *call) string { return cleanPath(strings.TrimSpace(c.args[0])) }

func namespaceCreateCommand() *command {
	return &command{
		name: "create", synopsis: "Create a child namespace",
		usage: "[options] PATH", min: 1, max: 1, output: fielded,
		help: `
Creates a namespace directly below the current one.

    $ {cmd} -custom-metadata=owner=ada team-a
    $ {cmd} -namespace=team-a training`,
		setup: func(f *flag.FlagSet) action {
			var custom pairs
			f.Var(&custom, "custom-metadata", "Custom metadata of the namespace, as `key=value`. May be given more than once.")
			return request(func(ctx context.Context, c *call, client *api.Client) error {
				body := map[string]any{"custom_metadata": map[string]string(custom)}
				secret, err := client.Logical().WriteWithContext(ctx, childPath(c), body)
				if err != nil {
					return apiError("Error creating namespace", err)
				}
				return c.printSecret(secret)
			}).action()
		},
	}
}

func namespacePatchCommand() *command {
	return &command{
		name: "patch", synopsis: "Change a namespace's custom metadata",
		usage: "[options] PATH", min: 1, max: 1, output: fielded,
		help: `
Sets or removes the given keys in a namespace's custom metadata. Other keys are unchanged.

    $ {cmd} -custom-metadata=owner=ada -remove-custom-metadata=phone team-a`,
		setup: func(f *flag.FlagSet) action {
			var m customMetadata
			f.Var(&m.set, "custom-metadata", "Custom metadata of the namespace, as `key=value`. May be given more than once.")
			f.Var(&m.remove, "remove-custom-metadata", "Custom metadata `key` to remove. May be given more than once.")
			return request(func(ctx context.Context, c *call, client *api.Client) error {
				secret, err := client.Logical().JSONMergePatch(ctx, childPath(c), m.addTo(map[string]any{}))
				if err != nil {
					return apiError("Error patching namespace", err)
				}
				if secret == nil {
					return answerf("Namespace not found")
				}
				return c.printSecret(secret)
			}).action()
		},
	}
}

func namespaceLookupCommand() *command {
	return &command{
		name: "lookup", synopsis: "Print a namespace's details",
		usage: "[options] PATH", min: 1, max: 1, output: fielded,
		help: "Prints the ID, path and custom metadata of a namespace.",
		setup: noFlags(func(ctx context.Context, c *call, client *api.Client) error {
			secret, err := client.Logical().ReadWithContext(ctx, childPath(c))
			if err != nil {
				return apiError("Error looking up namespace", err)
			}
			if secret == nil {
				return answerf("Namespace not found")
			}
			return c.printSecret(secret)
		}),
	}
}

func namespaceDeleteCommand() *command {
	return &command{
		name: "delete", synopsis: "Delete a namespace and its data", activity: "Deleting the namespace",
		usage: "[options] PATH", min: 1, max: 1, output: plain,
		help: `
Deletes a namespace. The namespace stops serving requests immediately. Its tokens and leases are revoked, and its
data is deleted in the background. You must delete its child namespaces first.`,
		setup: noFlags(func(ctx context.Context, c *call, client *api.Client) error {
			secret, err := client.Logical().DeleteWithContext(ctx, childPath(c))
			if err != nil {
				return apiError("Error deleting namespace", err)
			}
			if secret != nil {
				c.warnings(secret.Warnings)
				if len(secret.Warnings) > 0 {
					return nil // The namespace does not exist, or its deletion waits for leases.
				}
			}
			c.printf("Success! Namespace deleted at: %s", mountPath(namespaceArgument(c)))
			return nil
		}),
	}
}

func namespaceListCommand() *command {
	return &command{
		name: "list", synopsis: "List child namespaces",
		usage: "[options]", output: formatted,
		help: "Lists the namespaces directly below the current one.",
		setup: func(f *flag.FlagSet) action {
			var detailed bool
			f.BoolVar(&detailed, "detailed", false, "Also print the ID and custom metadata of each namespace.")
			return request(func(ctx context.Context, c *call, client *api.Client) error {
				secret, err := client.Logical().ListWithContext(ctx, "sys/namespaces")
				if err != nil {
					return apiError("Error listing namespaces", err)
				}
				if secret == nil || !detailed || secret.WrapInfo != nil {
					return c.printKeys(secret, "sys/namespaces")
				}
				info, _ := secret.Data["key_info"].(map[string]any)
				return c.print(info, func() string {
					rows := []string{row("Path", "ID", "Custom Metadata")}
					for _, path := range sortedKeys(info) {
						n, _ := info[path].(map[string]any)
						rows = append(rows, row(path, n["id"], fmt.Sprint(n["custom_metadata"])))
					}
					return table(rows)
				})
			}).action()
		},
	}
}

// lockPath is where the namespace of the arguments, or the current one, is locked or unlocked.
func lockPath(c *call, do string) string {
	path := "sys/namespaces/api-lock/" + do
	if len(c.args) > 0 && namespaceArgument(c) != "" {
		path += "/" + namespaceArgument(c)
	}
	return path
}

func namespaceLockCommand() *command {
	return &command{
		name: "lock", synopsis: "Block all requests to a namespace",
		usage: "[options] [PATH]", max: 1, output: fielded,
		help: `
Blocks all requests to a namespace and to every namespace below it. By default, the command locks the current
namespace. To lock a namespace below the current one, pass its PATH. Save the key that the command prints: you need
it to unlock the namespace. The root namespace cannot be locked.`,
		setup: noFlags(func(ctx context.Context, c *call, client *api.Client) error {
			secret, err := client.Logical().WriteWithContext(ctx, lockPath(c, "lock"), nil)
			if err != nil {
				return apiError("Error locking namespace", err)
			}
			return c.printSecret(secret)
		}),
	}
}

func namespaceUnlockCommand() *command {
	return &command{
		name: "unlock", synopsis: "Unlock a locked namespace",
		usage: "[options] [PATH]", max: 1, output: formatted,
		help: "Unlocks the API of the current namespace. To unlock a namespace below the current one, pass its PATH.",
		setup: func(f *flag.FlagSet) action {
			var key string
			f.StringVar(&key, "unlock-key", "", "The key that \"namespace lock\" printed. With a root token, you do not need the key.")
			return request(func(ctx context.Context, c *call, client *api.Client) error {
				if _, err := client.Logical().WriteWithContext(ctx, lockPath(c, "unlock"), map[string]any{"unlock_key": key}); err != nil {
					return apiError("Error unlocking namespace", err)
				}
				c.printf("Success! The namespace is unlocked")
				return nil
			}).action()
		},
	}
}
