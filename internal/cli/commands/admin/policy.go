package admin

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/hashicorp/hcl/hcl/printer"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/usertext"
)

func PolicyGroup() *cli.Command {
	return &cli.Command{
		Name: "policy", Synopsis: "Manage ACL policies",
		Help: "A policy defines which paths a token can access, and with which capabilities.",
		Sub: []*cli.Command{
			policyDeleteCommand(), policyExplainCommand(), policyFmtCommand(), policyListCommand(), policyReadCommand(),
			policyReviewCommand(), policyWhoCommand(), policyWriteCommand(),
		},
	}
}

func policyName(arg string) string { return strings.TrimSpace(strings.ToLower(arg)) }

func policyWriteCommand() *cli.Command {
	return &cli.Command{
		Name: "write", Synopsis: "Create or replace a policy",
		Usage: "[options] NAME PATH", Min: 2, Max: 2, Output: cli.Formatted,
		Help: `
Creates a policy, or replaces the policy with that name. PATH is a file, or "-" for stdin:

    $ {cmd} my-policy - <<EOF
    path "secret/data/app" {
      capabilities = ["read"]
    }
    EOF`,
		Setup: func(f *flag.FlagSet) cli.Action {
			dryRun := f.Bool("dry-run", false, "Show who would gain or lose access to existing KV secrets, without writing the policy.")
			limit := f.Int("limit", 0, "With -dry-run, the maximum number of results (1000 by default). If set, this is also the maximum number of secrets listed per access change (20 by default).")
			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				name := policyName(c.Args[0])
				rules, err := fileOrStdin(c, c.Args[1])
				if err != nil {
					return cli.Usagef("Error reading policy: %w", err)
				}
				if *dryRun {
					return previewPolicy(ctx, c, client, name, rules, *limit)
				}
				if c.Given("limit") {
					return cli.Usagef("-limit needs -dry-run. Nothing was written")
				}
				c.Options.Format = "table" // a real write prints its warnings whatever VAULT_FORMAT says
				answer, err := client.Logical().WriteWithContext(ctx, "sys/policies/acl/"+name, map[string]any{"policy": rules})
				if err != nil {
					return cli.APIError("Error uploading policy", err)
				}
				c.Printf("Success! Uploaded policy: %s", c.OutName(name))
				if answer != nil {
					c.Warnings(answer.Warnings)
				}
				return nil
			}).Action()
		},
	}
}

func fileOrStdin(c *cli.Call, path string) (string, error) {
	var content []byte
	var err error
	if path == "-" {
		content, err = io.ReadAll(c.Stdin)
	} else {
		content, err = os.ReadFile(path)
	}
	if err != nil {
		return "", err
	}
	text, err := usertext.Decode(content)
	if err == nil && strings.TrimSpace(text) == "" {
		err = errors.New("it is empty")
	}
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

func policyReadCommand() *cli.Command {
	return &cli.Command{
		Name: "read", Synopsis: "Print a policy's rules",
		Usage: "[options] NAME", Min: 1, Max: 1, Output: cli.Formatted,
		Help: "Prints the rules of a policy.",
		Setup: cli.NoFlags(func(ctx context.Context, c *cli.Call, client *api.Client) error {
			name := policyName(c.Args[0])
			rules, err := client.Sys().GetPolicyWithContext(ctx, name)
			if err != nil {
				return cli.APIError(fmt.Sprintf("Error reading policy named %s", name), err)
			}
			if rules == "" {
				return cli.Responsef("No policy named: %s", name)
			}
			return c.Print(map[string]string{"policy": rules}, func() string { return strings.TrimSpace(rules) })
		}),
	}
}

func policyListCommand() *cli.Command {
	return &cli.Command{
		Name: "list", Synopsis: "List the policies",
		Usage: "[options]", Output: cli.Formatted,
		Help: "Lists the names of the policies on the server.",
		Setup: cli.NoFlags(func(ctx context.Context, c *cli.Call, client *api.Client) error {
			names, err := client.Sys().ListPoliciesWithContext(ctx)
			if err != nil {
				return cli.APIError("Error listing policies", err)
			}
			return c.Print(names, func() string {
				var lines []string
				for _, name := range names {
					lines = append(lines, c.OutName(name))
				}
				return strings.Join(lines, "\n")
			})
		}),
	}
}

func policyDeleteCommand() *cli.Command {
	return &cli.Command{
		Name: "delete", Synopsis: "Delete a policy",
		Usage: "[options] NAME", Min: 1, Max: 1, Output: cli.Plain,
		Help: "Deletes a policy, if it exists. Tokens immediately lose the permissions that the policy granted.",
		Setup: cli.NoFlags(func(ctx context.Context, c *cli.Call, client *api.Client) error {
			name := policyName(c.Args[0])
			if err := client.Sys().DeletePolicyWithContext(ctx, name); err != nil {
				return cli.APIError(fmt.Sprintf("Error deleting %s", name), err)
			}
			c.Printf("Success! Deleted policy: %s", c.OutName(name))
			return nil
		}),
	}
}

func policyFmtCommand() *cli.Command {
	return &cli.Command{
		Name: "fmt", Synopsis: "Format a policy file",
		Usage: "PATH", Min: 1, Max: 1, Output: cli.Local,
		Help: "Rewrites a policy file in the standard format. Nothing is sent to a server.",
		Setup: func(*flag.FlagSet) cli.Action {
			return func(_ context.Context, c *cli.Call) error {
				path := c.Args[0]
				content, err := os.ReadFile(path)
				if err != nil {
					return cli.Usagef("Error reading policy file: %w", err)
				}
				text, err := usertext.Decode(content)
				if err != nil {
					return cli.Usagef("Error reading policy file: %s: %w", path, err)
				}
				if strings.TrimSpace(text) == "" {
					return cli.Usagef("Error reading policy file: %s: it is empty", path)
				}
				if strings.HasPrefix(strings.TrimSpace(text), "{") {
					return cli.Usagef("%s is JSON, and this command formats only HCL. \"vault policy write\" accepts the file unchanged", path)
				}
				formatted, err := printer.Format([]byte(usertext.Lines(text)))
				if err != nil {
					return cli.Usagef("Error formatting policy file %s: %w", path, err)
				}
				if err := os.WriteFile(path, formatted, 0o644); err != nil {
					return cli.Usagef("Error writing policy file: %w", err)
				}
				c.Printf("Success! Formatted policy: %s", path)
				return nil
			}
		},
	}
}
