package kv

import (
	"context"
	"flag"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cli"
)

const (
	usesPollInterval = 2 * time.Second
	// firstReportDelay is how long an operator may take to report a new resource.
	firstReportDelay = 30 * time.Second
)

func usesCommand() *cli.Command {
	return &cli.Command{
		Name: "uses", Synopsis: "List the Kubernetes workloads that use a secret", Activity: "Checking workloads",
		Usage: "[options] KEY", Min: 1, Max: 1, Output: cli.Formatted,
		Help: `
Lists the workloads that get a secret through the Kubernetes operator, and the version that their pods have.
The list comes from the operators' reports, which the server cannot verify. It omits pods that use the injector or
the CSI driver, and applications that read the secret themselves. The token needs read on the secret's metadata.

    $ {cmd} secret/apps/shop/db
    $ {program} kv patch secret/apps/shop/db password=- && {cmd} -wait secret/apps/shop/db`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var mount string
			cli.MountFlag(f, &mount)
			wait := f.Bool("wait", false, "Wait until every workload has the current version, and its pods are ready. "+
				"After -timeout, list the others and exit with 2.")
			timeout := f.Duration("timeout", 10*time.Minute, "How long -wait waits.")

			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				if c.Given("timeout") && !*wait {
					return cli.Usagef("-timeout applies only to -wait: add -wait, or leave out -timeout")
				}
				if *timeout <= 0 {
					return cli.Usagef("-timeout must be positive, such as 5m")
				}

				k, err := newClient(c, client)
				if err != nil {
					return err
				}
				target, err := k.locate(ctx, mount, c.Args[0])
				if err != nil {
					return err
				}
				if target.Key == "" {
					return cli.Usagef("%s is a secrets engine: name a secret in it, such as %[1]sapp", target.Mount)
				}

				if *wait {
					return waitForUses(ctx, c, k, target, *timeout)
				}
				return listUses(ctx, c, k, target)
			}).Action()
		},
	}
}

func listUses(ctx context.Context, c *cli.Call, k *kvClient, target cli.KVPath) error {
	report, err := k.readUses(ctx, target)
	if err != nil {
		return err
	}

	uses := report.uses(time.Now())
	if !report.Complete || len(uses) == 0 {
		c.Warn(explainMissingUses(report, target))
	}
	return c.Print(uses, func() string { return usesTable(uses) })
}

func waitForUses(ctx context.Context, c *cli.Call, k *kvClient, target cli.KVPath, timeout time.Duration) error {
	if err := target.RequireV2("-wait"); err != nil {
		return err
	}

	began := time.Now()
	waiting, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	var report *usesReport
	var lastErr error
	for delay := time.Duration(0); timing.Sleep(waiting, delay); delay = usesPollInterval {
		next, err := k.readUses(waiting, target)
		if waiting.Err() != nil {
			break
		}

		// A failover must not end the wait, but a wrong address or token must.
		lastErr = err
		isPermanent := report == nil || cli.IsStatus(err, http.StatusForbidden)
		if err != nil && isPermanent {
			return err
		}
		if err != nil {
			continue
		}
		report = next
		if report.current.version == "" {
			return cli.Responsef("Cannot wait for %s, because this token cannot read its metadata, or it has no current version", target)
		}

		uses := report.uses(time.Now())
		pending := pendingUses(uses)
		if len(uses) == 0 && report.Complete && time.Since(began) > firstReportDelay {
			return cli.Responsef("%s", explainMissingUses(report, target))
		}
		if len(uses) > 0 && len(pending) == 0 && report.Complete {
			return c.Print(uses, func() string { return usesTable(uses) })
		}
		c.StatusLine.Set(describeWait(report, pending))
	}

	if err := ctx.Err(); err != nil {
		return err
	}
	if lastErr != nil {
		return lastErr
	}
	if report == nil {
		return cli.Responsef("The server did not respond within %s", timeout)
	}
	return reportTimeout(c, report, target, timeout)
}

func pendingUses(uses []use) []use {
	return slices.DeleteFunc(slices.Clone(uses), func(u use) bool { return u.Status == statusCurrent })
}

func describeWait(report *usesReport, pending []use) string {
	switch {
	case len(pending) == 0 && !report.Complete:
		return "Waiting for all reports, up to seven minutes after the failover"
	case len(pending) == 0:
		return "Waiting for a report"
	case len(pending) == 1:
		return "Waiting for " + pending[0].fullName()
	}
	return fmt.Sprintf("Waiting for %s and %d more", pending[0].fullName(), len(pending)-1)
}

func reportTimeout(c *cli.Call, report *usesReport, target cli.KVPath, timeout time.Duration) error {
	uses := report.uses(time.Now())
	if err := c.Print(uses, func() string { return usesTable(uses) }); err != nil {
		return err
	}

	pending := pendingUses(uses)
	if len(pending) == 0 {
		return cli.Responsef("Stopped waiting after %s. %s", timeout, explainMissingUses(report, target))
	}

	failure := &cli.Error{Code: cli.ExitAPI}
	var names []string
	for _, u := range pending {
		names = append(names, u.fullName())
		if u.Status == statusBehind {
			failure.Advice = "Restart the workloads that are behind. " +
				"With restartPolicy.auto, the operator does so when a watched key changes."
		}
	}
	failure.Err = cli.Responsef("After %s, these are not known to have version %s of %s: %s",
		timeout, report.current.version, target, strings.Join(slices.Compact(names), ", "))
	return failure
}

func explainMissingUses(report *usesReport, target cli.KVPath) string {
	if !report.Complete {
		return fmt.Sprintf("Reports may be missing, because the active node took over at %s. All operators report within seven minutes.",
			cli.FormatTime(report.Since))
	}
	return fmt.Sprintf("No operator reports a use of %s. An operator reports only if its chart sets recommended or reportAs.", target)
}

func usesTable(uses []use) string {
	hasManyClusters := slices.ContainsFunc(uses, func(u use) bool { return u.Cluster != uses[0].Cluster })

	rows := make([]string, len(uses))
	for i, u := range uses {
		cells := []any{u.fullName(), cli.Printable(u.Message)}
		if hasManyClusters {
			cells = slices.Insert(cells, 1, any("cluster "+cli.Printable(u.Cluster)))
		}
		rows[i] = cli.Row(cells...)
	}
	return cli.Columns(rows)
}
