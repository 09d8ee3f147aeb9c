package admin

import (
	"context"
	"flag"
	"net/http"
	"strconv"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

// exitDenied is the exit code of "policy explain" for a denied request, so that scripts can tell it from an error.
const exitDenied = 3

// reportCapabilities is policy.Operations, which this package may not import.
const reportCapabilities = "create, read, update, delete, list, patch, subscribe, recover, scan"

// accessQuery holds the flags that describe the request to report on.
type accessQuery struct {
	mount, capability string
	apiPath           bool
}

func (q *accessQuery) registerFlags(f *flag.FlagSet) {
	cli.MountFlag(f, &q.mount)
	f.StringVar(&q.capability, "capability", "", "`Name` of the capability to check: "+reportCapabilities+
		". The report always accounts for sudo and deny. "+
		"The default is list if the path ends in a slash, and read otherwise.")
	cli.Offer(f, "capability", strings.Split(reportCapabilities, ", ")...)
	f.BoolVar(&q.apiPath, "api", false, "Treat PATH as an API path, and do not add data/ or metadata/ for KV version 2.")
}

// parameters lets the server find the mount, because the caller may have no access to it.
func (q *accessQuery) parameters(arg string) map[string]string {
	params := map[string]string{"path": cli.CleanPath(cli.CleanPath(q.mount) + "/" + cli.CleanPath(arg))}
	if strings.HasSuffix(arg, "/") {
		params["path"] += "/"
	}
	if q.capability != "" {
		params["capability"] = q.capability
	}
	if q.apiPath {
		params["path_type"] = "api"
	} else if q.mount != "" {
		params["path_type"] = "kv"
	}
	return params
}

func limitFlag(f *flag.FlagSet, help string) *int { return f.Int("limit", 1000, help) }

// printAccessReport requests a report below sys/access/ and prints it. It returns nil if the response is wrapped.
func printAccessReport[T any](
	ctx context.Context, c *cli.Call, client *api.Client, method, route string, params map[string]string,
	text func(T, reportStyle) string,
) (*T, error) {
	path := "sys/access/" + route
	query := map[string][]string{}
	body := map[string]any{}
	for name, value := range params {
		query[name] = []string{value}
		body[name] = value
	}

	var secret *api.Secret
	var err error
	if method == http.MethodGet {
		secret, err = client.Logical().ReadWithDataWithContext(ctx, path, query)
	} else {
		secret, err = client.Logical().WriteWithContext(ctx, path, body)
	}

	isEmpty := err == nil && secret == nil // the client library reports most 404s this way
	switch {
	case isEmpty || cli.IsStatus(err, http.StatusNotFound):
		return nil, cli.Responsef("The server has no endpoint %s. Check the namespace. Vault does not have this report", path)
	case cli.IsStatus(err, http.StatusForbidden) && route == "explain-self":
		return nil, cli.APIError("The server either rejected your token or does not support this report. "+
			`Check your token with "vault token lookup", and check the -namespace flag`, err)
	case cli.IsStatus(err, http.StatusForbidden):
		capability := map[string]string{http.MethodGet: "read", http.MethodPost: "update"}[method]
		return nil, cli.APIError("Error requesting the report, which needs "+capability+" and sudo on "+path, err)
	case err != nil:
		return nil, cli.APIError("Error requesting "+path, err)
	}
	if secret.WrapInfo != nil {
		return nil, c.PrintSecret(secret)
	}

	var report T
	if err := cli.Decode(secret.Data, &report); err != nil {
		return nil, cli.Responsef("Error decoding the response of %s: %w", path, err)
	}

	err = c.Print(secret, func() string {
		lines := text(report, newReportStyle(ctx, c, client))
		if c.OutIsTerminal {
			return cli.EscapeInvisible(lines)
		}
		return lines
	})
	c.Warnings(secret.Warnings) // even if the report lists them: a script may read only stdout or only stderr
	return &report, err
}

func policyWhoCommand() *cli.Command {
	return &cli.Command{
		Name: "who", Synopsis: "List who has access to a path", Activity: "Checking access",
		Usage: "[options] PATH", Min: 1, Max: 1, Output: cli.Formatted,
		Help: `
Lists the policies, roles, groups, entities and service tokens that have access to a path. Each entry shows the
rule that grants the access. PATH is an API path, or the path of a secret as you pass it to "{program} kv".

    $ {cmd} secret/app
    $ {cmd} -capability=update sys/policies/acl/admin

Your token needs "read" and "sudo" on sys/access/who.

On a terminal, a user of userpass, LDAP or GitHub is shown as a person. A role of AppRole or Kubernetes is shown as
an application, if you may see its auth method. Other roles may serve both. A pipe gets "role" for all of them.`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var q accessQuery
			q.registerFlags(f)
			limit := limitFlag(f, "Maximum number of results.")

			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				params := q.parameters(c.Args[0])
				if c.Given("limit") {
					params["limit"] = strconv.Itoa(*limit)
				}
				_, err := printAccessReport(ctx, c, client, http.MethodGet, "who", params, whoText)
				return err
			}).Action()
		},
	}
}

func policyExplainCommand() *cli.Command {
	return &cli.Command{
		Name: "explain", Synopsis: "Explain why a request is allowed or denied",
		Usage: "[options] PATH", Min: 1, Max: 1, Output: cli.Formatted,
		Help: `
Shows the policy rule that allows or denies a request. If no rule matches, the command shows the closest rule.
The output also points out common mistakes. The command checks your own token, unless you name a role or another
token. The exit code is 0 if the request is allowed, and 3 if it is denied.

    $ {cmd} secret/app
    $ {cmd} -role=my-role -capability=list secret/team

To check a role or another token, your token needs "update" and "sudo" on sys/access/explain.`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var q accessQuery
			q.registerFlags(f)
			subjects := map[string]*string{
				"role":     f.String("role", "", "Role or user to check. Pass its `name`, or a path such as auth/kubernetes/role/app."),
				"accessor": f.String("accessor", "", "Check the token that has this `accessor`."),
				"token": f.String("token", "",
					"Check this `token`. Prefer -accessor, which keeps the token out of your shell's history."),
			}

			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				params := q.parameters(c.Args[0])
				method, route := http.MethodGet, "explain-self"
				for name, value := range subjects {
					if c.Given(name) {
						method, route = http.MethodPost, "explain"
						params[name] = *value
					}
				}

				report, err := printAccessReport(ctx, c, client, method, route, params, explanationText)
				if err != nil {
					return err
				}
				if report != nil && !report.Allowed {
					return cli.Silent(exitDenied)
				}
				return nil
			}).Action()
		},
	}
}

func policyReviewCommand() *cli.Command {
	return &cli.Command{
		Name: "review", Synopsis: "List policies, roles and tokens that need attention", Activity: "Reviewing access",
		Usage: "[options]", Output: cli.Formatted,
		Help: `
Checks one namespace for usable root tokens, roles bound to "*", missing policies, rules that match no mount, and
unused policies. The command changes nothing.`,
		Setup: func(f *flag.FlagSet) cli.Action {
			limit := limitFlag(f, "Maximum number of findings of each type.")
			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				params := map[string]string{"limit": strconv.Itoa(*limit)}
				_, err := printAccessReport(ctx, c, client, http.MethodGet, "review", params, reviewText)
				return err
			}).Action()
		},
	}
}

// previewPolicy uses a separate route, so that a server without dry runs cannot mistake it for a write.
func previewPolicy(ctx context.Context, c *cli.Call, client *api.Client, name, rules string, limit int) error {
	if name != cli.CleanPath(name) { // the client would resolve ".." and reach another route
		return cli.Usagef("Invalid policy name %q: remove any path segment that is empty, \".\" or \"..\"", name)
	}

	params := map[string]string{"policy": rules}
	if c.Given("limit") {
		params["limit"] = strconv.Itoa(limit)
		params["secrets"] = strconv.Itoa(limit)
	}
	_, err := printAccessReport(ctx, c, client, http.MethodPost, "dry-run/"+name, params, dryRunText)
	return err
}
