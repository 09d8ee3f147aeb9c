package cli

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

	"github.com/strongroom/strongroom/usertext"
)

func policyGroup() *command {
	return &command{
		name: "policy", synopsis: "Manage ACL policies",
		help: "A policy defines which paths a token can access, and with which capabilities.",
		sub: []*command{
			policyDeleteCommand(), policyExplainCommand(), policyFmtCommand(), policyListCommand(), policyReadCommand(),
			policyReviewCommand(), policyWhoCommand(), policyWriteCommand(),
		},
	}
}

func policyName(arg string) string { return strings.TrimSpace(strings.ToLower(arg)) }

func policyWriteCommand() *command {
	return &command{
		name: "write", synopsis: "Create or replace a policy",
		usage: "[options] NAME PATH", min: 2, max: 2, output: formatted,
		help: `
Creates a policy, or replaces the policy with that name. PATH is a file, or "-" for stdin:

    $ {cmd} my-policy - <<EOF
    path "secret/data/app" {
      capabilities = ["read"]
    }
    EOF`,
		setup: func(f *flag.FlagSet) action {
			dryRun := f.Bool("dry-run", false, "Show who would gain or lose access to existing KV secrets, without writing the policy.")
			limit := f.Int("limit", 0, "With -dry-run, the maximum number of results (1000 by default). If set, this is also the maximum number of secrets listed per access change (20 by default).")
			return request(func(ctx context.Context, c *call, client *api.Client) error {
				name := policyName(c.args[0])
				rules, err := fileOrStdin(c, c.args[1])
				if err != nil {
					return usagef("Error reading policy: %w", err)
				}
				if *dryRun {
					return previewPolicy(ctx, c, client, name, rules, *limit)
				}
				if c.given("limit") {
					return usagef("-limit needs -dry-run. Nothing was written")
				}
				c.options.format = "table" // a real write prints its warnings whatever VAULT_FORMAT says
				answer, err := client.Logical().WriteWithContext(ctx, "sys/policies/acl/"+name, map[string]any{"policy": rules})
				if err != nil {
					return apiError("Error uploading policy", err)
				}
				c.printf("Success! Uploaded policy: %s", c.outName(name))
				if answer != nil {
					c.warnings(answer.Warnings)
				}
				return nil
			}).action()
		},
	}
}

func fileOrStdin(c *call, path string) (string, error) {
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

func policyReadCommand() *command {
	return &command{
		name: "read", synopsis: "Print a policy's rules",
		usage: "[options] NAME", min: 1, max: 1, output: formatted,
		help: "Prints the rules of a policy.",
		setup: noFlags(func(ctx context.Context, c *call, client *api.Client) error {
			name := policyName(c.args[0])
			rules, err := client.Sys().GetPolicyWithContext(ctx, name)
			if err != nil {
				return apiError(fmt.Sprintf("Error reading policy named %s", name), err)
			}
			if rules == "" {
				return answerf("No policy named: %s", name)
			}
			return c.print(map[string]string{"policy": rules}, func() string { return strings.TrimSpace(rules) })
		}),
	}
}

func policyListCommand() *command {
	return &command{
		name: "list", synopsis: "List the policies",
		usage: "[options]", output: formatted,
		help: "Lists the names of the policies on the server.",
		setup: noFlags(func(ctx context.Context, c *call, client *api.Client) error {
			names, err := client.Sys().ListPoliciesWithContext(ctx)
			if err != nil {
				return apiError("Error listing policies", err)
			}
			return c.print(names, func() string {
				var lines []string
				for _, name := range names {
					lines = append(lines, c.outName(name))
				}
				return strings.Join(lines, "\n")
			})
		}),
	}
}

func policyDeleteCommand() *command {
	return &command{
		name: "delete", synopsis: "Delete a policy",
		usage: "[options] NAME", min: 1, max: 1, output: plain,
		help: "Deletes a policy, if it exists. Tokens immediately lose the permissions that the policy granted.",
		setup: noFlags(func(ctx context.Context, c *call, client *api.Client) error {
			name := policyName(c.args[0])
			if err := client.Sys().DeletePolicyWithContext(ctx, name); err != nil {
				return apiError(fmt.Sprintf("Error deleting %s", name), err)
			}
			c.printf("Success! Deleted policy: %s", c.outName(name))
			return nil
		}),
	}
}

func policyFmtCommand() *command {
	return &command{
		name: "fmt", synopsis: "Format a policy file",
		usage: "PATH", min: 1, max: 1, output: local,
		help: "Rewrites a policy file in the standard format. Nothing is sent to a server.",
		setup: func(*flag.FlagSet) action {
			return func(_ context.Context, c *call) error {
				path := c.args[0]
				content, err := os.ReadFile(path)
				if err != nil {
					return usagef("Error reading policy file: %w", err)
				}
				text, err := usertext.Decode(content)
				if err != nil {
					return usagef("Error reading policy file: %s: %w", path, err)
				}
				if strings.TrimSpace(text) == "" {
					return usagef("Error reading policy file: %s: it is empty", path)
				}
				if strings.HasPrefix(strings.TrimSpace(text), "{") {
					return usagef("%s is JSON, and this command formats only HCL. \"vault policy write\" accepts the file unchanged", path)
				}
				formatted, err := printer.Format([]byte(usertext.Lines(text)))
				if err != nil {
					return usagef("Error formatting policy file %s: %w", path, err)
				}
				if err := os.WriteFile(path, formatted, 0o644); err != nil {
					return usagef("Error writing policy file: %w", err)
				}
				c.printf("Success! Formatted policy: %s", path)
				return nil
			}
		},
	}
}
