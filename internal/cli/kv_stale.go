package cli

import (
	"context"
	"flag"
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"github.com/hashicorp/vault/api"
)

func kvStaleCommand() *command {
	return &command{
		name: "stale", synopsis: "List secrets that are unused or due for rotation", activity: "Checking secrets",
		usage: "[options] [PATH]", max: 1, output: formatted,
		help: `
Lists stale secrets. A secret is stale if its rotate_after or expires_at has passed. It is also stale if it has not
been read for a long time, or if it contains a certificate that expires soon. PATH is a mount, folder or secret.
Without PATH, the command checks all KV mounts.

    $ {cmd}
    $ {cmd} -unread-days=30 secret/apps`,
		setup: func(f *flag.FlagSet) action {
			var mount string
			var expiresWithin ttl
			mountFlag(f, &mount)
			unreadDays := f.Int("unread-days", 90, "List secrets that have not been read for this many days. Pass 0 to disable this check.")
			limit := f.Int("limit", 1000, "Maximum number of rows, up to 10000. A secret has one row for each reason why it is stale.")
			f.Var(&expiresWithin, "expires-within",
				"List a secret if it contains a certificate that expires within this time. The default is 30d.")

			return request(func(ctx context.Context, c *call, client *api.Client) error {
				query := url.Values{"unread_days": {strconv.Itoa(*unreadDays)}, "limit": {strconv.Itoa(*limit)}}
				if path := cleanPath(cleanPath(mount) + "/" + cleanPath(strings.Join(c.args, ""))); path != "" {
					query.Set("path", path)
				}
				if c.given("expires-within") {
					query.Set("expires_within", expiresWithin.Duration.String())
				}

				secret, err := client.Logical().ReadWithDataWithContext(ctx, "sys/kv/stale", query)
				if err != nil {
					return apiError("Error listing stale secrets", err)
				}
				if secret == nil {
					return answerf("No value found at sys/kv/stale: check the namespace, or upgrade the server")
				}
				if secret.WrapInfo != nil {
					return c.printSecret(secret)
				}

				c.warnings(secret.Warnings)
				return c.print(secret, func() string { return staleTable(secret.Data, c.outName) })
			}).action()
		},
	}
}

func staleTable(data map[string]any, format nameFormat) string {
	entries, _ := data["secrets"].([]any)
	if len(entries) == 0 {
		return fmt.Sprintf("No stale secrets (%v checked).", data["checked"])
	}

	rows := []string{row("Path", "Reason", "Date", "Details")}
	for _, entry := range entries {
		e, _ := entry.(map[string]any)
		rows = append(rows, row(format(fmt.Sprint(e["path"])), e["reason"], e["date"], e["message"]))
	}

	if data["truncated"] == true {
		return fmt.Sprintf("%s\n\nShowing %d of %v. To see the rest, raise -limit or check one folder at a time.",
			table(rows), len(entries), data["total"])
	}
	return table(rows)
}
