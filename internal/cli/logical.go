package cli

import (
	"context"
	"flag"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/hashicorp/vault/api"
)

func readCommand() *command {
	return &command{
		name: "read", synopsis: "Read data from an API path",
		usage: "[options] PATH [key=value...]", min: 1, max: -1, output: fielded,
		help: `
Reads any path: a secret, generated credentials, or an engine's configuration. Arguments after the path become
query parameters.

    $ {cmd} auth/kubernetes/role/my-role`,
		setup: func(f *flag.FlagSet) action {
			var snapshot snapshotID
			snapshot.registerFlags(f)
			return func(ctx context.Context, c *call) error { return runRead(ctx, c, snapshot) }
		},
	}
}

func runRead(ctx context.Context, c *call, snapshot snapshotID) error {
	path := cleanPath(c.args[0])
	query, err := parseQuery(c, 1)
	if err != nil {
		return err
	}
	query = snapshot.addTo(query, c, path)
	client, err := c.client()
	if err != nil {
		return err
	}
	if c.options.format == "raw" && c.options.field == "" {
		return readRaw(ctx, c, client, path, query)
	}
	secret, err := client.Logical().ReadWithDataWithContext(ctx, path, query)
	if err != nil {
		return apiError("Error reading "+c.errName(path), err)
	}
	if secret == nil {
		return answerf("No value found at %s", c.errName(path))
	}
	return c.printSecret(secret)
}

// readRaw prints the body as the server sent it.
func readRaw(ctx context.Context, c *call, client *api.Client, path string, query map[string][]string) error {
	resp, err := client.Logical().ReadRawWithDataWithContext(ctx, path, query)
	if resp != nil {
		defer resp.Body.Close()
	}
	if err != nil {
		return apiError("Error reading "+c.errName(path), err)
	}
	if _, err := io.Copy(c.Stdout, resp.Body); err != nil {
		return apiError("Error reading "+c.errName(path), err)
	}
	return nil
}

// parseQuery parses the arguments after the first n as query parameters, or nil if there are none.
func parseQuery(c *call, n int) (map[string][]string, error) {
	data, err := c.data(n)
	if err != nil || len(data) == 0 {
		return nil, err
	}
	query := make(map[string][]string, len(data))
	for key, value := range data {
		values, isList := value.([]any)
		if !isList {
			values = []any{value}
		}
		for _, v := range values {
			query[key] = append(query[key], fmt.Sprint(v))
		}
	}
	return query, nil
}

func writeCommand() *command {
	return &command{
		name: "write", synopsis: "Write data to an API path",
		usage: "[options] PATH [DATA K=V...]", min: 1, max: -1, output: fielded,
		help: `
Writes to any path. Pass data as key=value. "key=@file" reads the value from a file, and "key=-" reads it from
stdin. "@file" and "-" read a whole JSON object. If you repeat a key, its values become a list. To start a value
with a literal @, write "\@".

    $ {cmd} auth/kubernetes/role/my-role bound_service_account_names=app policies=app ttl=1h

On a terminal, "key=-" prompts without echo, as in "kv put". A policy, template, SQL or LDIF is read until Ctrl-D.`,
		setup: func(f *flag.FlagSet) action {
			var force bool
			f.BoolVar(&force, "force", false, "Send the request even with no data. Some paths perform an action without any data. The short form is -f.")
			f.BoolVar(&force, "f", false, "")
			return func(ctx context.Context, c *call) error {
				return runWrite(ctx, c, force, (*api.Logical).WriteWithContext)
			}
		},
	}
}

// writeMethod is a PUT or a PATCH of the client library.
type writeMethod func(l *api.Logical, ctx context.Context, path string, data map[string]any) (*api.Secret, error)

// runWrite does not print the data of a failed response, so finding the failed item of a transit batch needs an HTTP client.
func runWrite(ctx context.Context, c *call, force bool, send writeMethod) error {
	path := cleanPath(c.args[0])
	if len(c.args) == 1 && !force {
		return usagef("No data to send: add key=value arguments, or pass -force to send an empty request")
	}
	client, err := c.client()
	if err != nil {
		return err
	}
	data, err := dataFor(ctx, c, client, path)
	if err != nil {
		return err
	}

	secret, err := send(client.Logical(), ctx, path, data)
	if err != nil {
		printRefusal(c, secret)
		return apiError("Error writing data to "+c.errName(path), err)
	}
	if secret, err = completeMFA(ctx, c, client, secret); err != nil {
		return err
	}
	return printWritten(c, secret, path)
}

// printRefusal prints the warnings of a 404, which may be its only explanation.
func printRefusal(c *call, secret *api.Secret) {
	if secret != nil {
		c.warnings(secret.Warnings)
	}
}

func patchCommand() *command {
	return &command{
		name: "patch", synopsis: "Change some fields at an API path",
		usage: "[options] PATH [DATA K=V...]", min: 1, max: -1, output: fielded,
		help: `
Changes the given keys at a path and keeps the other keys (JSON merge patch). The command accepts data in the same
formats as "{program} write". In JSON data, null clears a key.

    $ {cmd} pki/roles/example allow_localhost=false`,
		setup: func(f *flag.FlagSet) action {
			var force bool
			f.BoolVar(&force, "force", false, "Send the patch even with no data. The short form is -f.")
			f.BoolVar(&force, "f", false, "")
			return func(ctx context.Context, c *call) error {
				return runWrite(ctx, c, force, (*api.Logical).JSONMergePatch)
			}
		},
	}
}

func deleteCommand() *command {
	return &command{
		name: "delete", synopsis: "Delete the data at an API path",
		usage: "[options] PATH [key=value...]", min: 1, max: -1, output: fielded,
		help: `
Deletes the data at a path. The command succeeds even if the path has no data.

    $ {cmd} auth/kubernetes/role/my-role`,
		setup: func(*flag.FlagSet) action {
			return func(ctx context.Context, c *call) error {
				path := cleanPath(c.args[0])
				query, err := parseQuery(c, 1)
				if err != nil {
					return err
				}
				client, err := c.client()
				if err != nil {
					return err
				}
				if forcesNamespaceDeletion(path, query) {
					alsoNeeds(c, path, "sudo")
				}
				secret, err := client.Logical().DeleteWithDataWithContext(ctx, path, query)
				if err != nil {
					printRefusal(c, secret)
					return apiError("Error deleting "+c.errName(path), err)
				}
				return printDeleted(c, secret, path)
			}
		},
	}
}

func listCommand() *command {
	return &command{
		name: "list", synopsis: "List the keys below a path",
		usage: "[options] PATH", min: 1, max: 1, output: formatted,
		help: `
Lists the keys below a path. A key that ends in a slash is a folder.

    $ {cmd} auth/kubernetes/role`,
		setup: func(f *flag.FlagSet) action {
			var p page
			p.declare(f)
			detailed := f.Bool("detailed", false, "Also print the details that the server returns for each key (VAULT_DETAILED).")
			return request(func(ctx context.Context, c *call, client *api.Client) error {
				if !c.given("detailed") {
					*detailed, _ = parseBool(c.env("VAULT_DETAILED"))
				}
				path := cleanPath(c.args[0])
				secret, err := p.list(ctx, c, client, path)
				if err != nil {
					return apiError("Error listing "+c.errName(path), err)
				}
				if *detailed {
					return c.printKeyInfo(secret, path)
				}
				return c.printKeys(secret, path)
			}).action()
		},
	}
}

func scanCommand() *command {
	return &command{
		name: "scan", synopsis: "List the keys below a path recursively", activity: "Listing keys",
		usage: "[options] PATH", min: 1, max: 1, output: formatted,
		help: `
Lists the keys below a path, including those in subfolders. The engine must support recursive listing. The token
needs the scan capability.

    $ {cmd} secret/metadata/apps`,
		setup: func(f *flag.FlagSet) action {
			var p page
			p.declare(f)
			return request(func(ctx context.Context, c *call, client *api.Client) error {
				path := cleanPath(c.args[0])
				if c.options.policy { // the client library knows of no such capability
					rule := policyRule{path, []string{"scan"}}
					if p.snapshot != "" {
						rule.capabilities = append(rule.capabilities, "recover")
					}
					c.println(rule.String())
					return nil
				}
				secret, err := p.read(ctx, c, client, path, "scan")
				if err != nil {
					return apiError("Error scanning "+c.errName(path), err)
				}
				return c.printKeys(secret, path)
			}).action()
		},
	}
}

// forcesNamespaceDeletion reports whether a DELETE abandons a namespace's leases, which needs sudo.
func forcesNamespaceDeletion(path string, query map[string][]string) bool {
	force, err := strconv.ParseBool(strings.ToLower(strings.Join(query["force"], ",")))
	return err == nil && force && strings.Contains("/"+path, "/sys/namespaces/")
}
