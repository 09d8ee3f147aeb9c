package kv

import (
	"context"
	"flag"
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

func staleCommand() *cli.Command {
	return &cli.Command{
		Name: "stale", Synopsis: "List secrets that are unused, expiring or due for rotation", Activity: "Checking secrets",
		Usage: "[options] [PATH]", Max: 1, Output: cli.Formatted,
		Help: `
Lists stale secrets. A secret is stale from a week before its expires_at, or once its rotate_after has passed. It is
also stale if it has not been read for a long time, or if it contains a certificate that expires soon. PATH is a
mount, folder or secret. Without PATH, the command checks all KV mounts.

    $ {cmd}
    $ {cmd} -unread-days=30 secret/apps`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var mount string
			var expiresWithin cli.TTL
			cli.MountFlag(f, &mount)
			unreadDays := f.Int("unread-days", 90, "List secrets that have not been read for this many days. Pass 0 to disable this check.")
			limit := f.Int("limit", 1000, "Maximum number of rows, up to 10000. A secret has one row for each reason why it is stale.")
			f.Var(&expiresWithin, "expires-within",
				"List secrets and certificates that expire within this time. The default is 7d for secrets, and 30d for certificates.")

			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				query := url.Values{"unread_days": {strconv.Itoa(*unreadDays)}, "limit": {strconv.Itoa(*limit)}}
				if path := cli.CleanPath(cli.CleanPath(mount) + "/" + cli.CleanPath(strings.Join(c.Args, ""))); path != "" {
					query.Set("path", path)
				}
				if c.Given("expires-within") {
					query.Set("expires_within", expiresWithin.Duration.String())
				}

				secret, err := client.Logical().ReadWithDataWithContext(ctx, "sys/kv/stale", query)
				if err != nil {
					return cli.APIError("Error listing stale secrets", err)
				}
				if secret == nil {
					return cli.Responsef("No value found at sys/kv/stale: check the namespace. %s", notInVault)
				}
				if secret.WrapInfo != nil {
					return c.PrintSecret(secret)
				}

				c.Warnings(secret.Warnings)
				return c.Print(secret, func() string { return staleTable(secret.Data, c.OutName) })
			}).Action()
		},
	}
}

func staleTable(data map[string]any, format cli.NameFormat) string {
	entries, _ := data["secrets"].([]any)
	if len(entries) == 0 {
		return fmt.Sprintf("No stale secrets (%v checked).", data["checked"])
	}

	rows := []string{cli.Row("Path", "Reason", "Date", "Details")}
	for _, entry := range entries {
		e, _ := entry.(map[string]any)
		rows = append(rows, cli.Row(format(fmt.Sprint(e["path"])), e["reason"], e["date"], e["message"]))
	}

	if data["truncated"] == true {
		return fmt.Sprintf("%s\n\nShowing %d of %v. To see the rest, raise -limit or check one folder at a time.",
			cli.Table(rows), len(entries), data["total"])
	}
	return cli.Table(rows)
}
