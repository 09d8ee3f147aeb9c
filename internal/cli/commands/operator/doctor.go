package operator

import (
	"context"
	"slices"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/sysapi"
	"github.com/strongroom/strongroom/internal/doctor"
)

func doctorCommand() *cli.Command {
	return &cli.Command{
		Name: "doctor", Synopsis: "Check whether the cluster is safe", Activity: "Checking the cluster",
		Usage: "[options]", Output: cli.Formatted,
		Help: `
Checks whether the cluster would survive a lost node, a power cut and the loss of every disk. It also checks the key
holders, audit devices, revocations, rotations, disks, certificates and clocks, and says how to fix each problem.
The token needs read on sys/doctor. A node that is sealed or has no quorum reports only its own state.

Exit codes: 0 no problem, 1 a critical problem or wrong usage, 2 only warnings, 3 something could not be checked.`,
		Setup: cli.NoFlags(func(ctx context.Context, c *cli.Call, client *api.Client) error {
			client.SetMaxRetries(0) // an outage is a result
			report, err := sysapi.FetchReport(ctx, client.WithNamespace(""))
			if err != nil {
				return err
			}

			if err := c.Print(report, func() string { return sysapi.FormatReport(report, c.OutPainter()) }); err != nil {
				return err
			}

			// The fixes are shell scripts from the server, so they are not rewritten.
			hasFindings := slices.ContainsFunc(report.Checks, func(check doctor.Check) bool { return len(check.Findings) > 0 })
			if export := exportForFixes(c, client); hasFindings && export != "" && c.IsTable() {
				c.Warn("\nBefore you run a command from this report, run: export " + export)
			}
			return sysapi.DoctorExitError(report)
		}),
	}
}

// exportForFixes returns the variables that send a pasted command to the server of this report, or "" if it goes there already.
func exportForFixes(c *cli.Call, client *api.Client) string {
	if c.Advice.Context != "" {
		return cli.EnvContext + "=" + c.Advice.Context
	}

	if c.Given("address") && client.Address() != c.Env(api.EnvVaultAddress) {
		return api.EnvVaultAddress + "=" + client.Address()
	}
	return ""
}
