package cli

import (
	"context"
	"slices"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/doctor"
)

func doctorCommand() *command {
	return &command{
		name: "doctor", synopsis: "Check whether the cluster is safe", activity: "Checking the cluster",
		usage: "[options]", output: formatted,
		help: `
Checks whether the cluster would survive a lost node, a power cut and the loss of every disk. It also checks the key
holders, audit devices, revocations, rotations, disks, certificates and clocks, and says how to fix each problem.
The token needs read on sys/doctor. A node that is sealed or has no quorum reports only its own state.

Exit codes: 0 no problem, 1 a critical problem or wrong usage, 2 only warnings, 3 something could not be checked.`,
		setup: noFlags(func(ctx context.Context, c *call, client *api.Client) error {
			client.SetMaxRetries(0) // an outage is a result
			report, err := fetchReport(ctx, client.WithNamespace(""))
			if err != nil {
				return err
			}

			if err := c.print(report, func() string { return formatReport(report) }); err != nil {
				return err
			}

			// The fixes are shell scripts from the server, so they are not rewritten.
			hasFindings := slices.ContainsFunc(report.Checks, func(check doctor.Check) bool { return len(check.Findings) > 0 })
			if export := exportForFixes(c, client); hasFindings && export != "" && c.isTable() {
				c.complain(ansiYellow, "\nBefore you run a command from this report, run: export "+export)
			}
			return doctorExitError(report)
		}),
	}
}

// exportForFixes returns the variables that send a pasted command to the server of this report, or "" if it goes there already.
func exportForFixes(c *call, client *api.Client) string {
	if c.advice.context != "" {
		return envContext + "=" + c.advice.context
	}

	if c.given("address") && client.Address() != c.env(api.EnvVaultAddress) {
		return api.EnvVaultAddress + "=" + client.Address()
	}
	return ""
}
