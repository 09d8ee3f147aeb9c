package engines

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"strings"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/commands/engines/pkihealth"
	"github.com/strongroom/strongroom/internal/usertext"
)

type healthOptions struct {
	file, indicator       string
	list, defaultDisabled bool
}

func pkiHealthCommand() *cli.Command {
	return &cli.Command{
		Name: "health-check", Synopsis: "Check a PKI mount for expiring CAs and risky settings", Activity: "Checking the engine",
		Usage: "[options] MOUNT", Max: 1, Output: cli.Formatted,
		Help: `
Checks the issuers, CRLs, roles and settings of a PKI mount, and changes nothing.

    $ {cmd} pki_int

The exit code reflects the worst finding: 0 for no finding, 2 for informational, 3 for warning and 4 for critical.
The exit code is 5 if the server is too old for a check, 6 if the token lacks a permission, and 1 on an error.`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var o healthOptions
			f.StringVar(&o.file, "health-config", "",
				"JSON `file` that enables checks and sets their thresholds, in the format that -list prints.")
			f.BoolVar(&o.list, "list", false, "Print the checks and their default settings without running them.")
			f.BoolVar(&o.defaultDisabled, "default-disabled", false, "Run only the checks that the -health-config file enables.")
			f.StringVar(&o.indicator, "return-indicator", "default", "Lowest `severity` that affects the exit code: "+
				"informational (the default), warning, critical or permission. "+
				"With \"permission\", only checks that could not run affect the exit code.")
			cli.Offer(f, "return-indicator", "default", "informational", "warning", "critical", "permission")
			return o.run
		},
	}
}

func (o *healthOptions) run(ctx context.Context, c *cli.Call) error {
	severities := map[string]pkihealth.Status{
		"default":       pkihealth.Informational,
		"informational": pkihealth.Informational,
		"warning":       pkihealth.Warning,
		"critical":      pkihealth.Critical,
		"permission":    pkihealth.InvalidVersion,
	}
	lowest, known := severities[o.indicator]
	switch {
	case !known:
		return cli.Usagef("-return-indicator must be default, informational, warning, critical or permission")
	case o.list:
		return c.Print(pkihealth.Defaults(), func() string {
			text, _ := json.MarshalIndent(pkihealth.Defaults(), "", "  ") // strings and numbers always encode
			return "Default health check config:\n" + string(text)
		})
	case len(c.Args) == 0:
		return cli.Usagef("Name the mount to check, such as pki")
	}

	config, err := o.config(c)
	if err != nil {
		return cli.Usagef("Error reading %s: %w", o.file, err)
	}
	client, err := c.Client()
	if err != nil {
		return err
	}
	results, err := config.Run(ctx, client, cli.CleanPath(c.Args[0]))
	if err != nil {
		return cli.Usagef("Error checking the mount: %w", err)
	}

	byCheck := map[string][]pkihealth.Finding{}
	worst := pkihealth.OK
	for _, r := range results {
		byCheck[r.Check] = r.Findings
		for _, f := range r.Findings {
			worst = max(worst, f.Code)
		}
	}

	if err := c.Print(byCheck, func() string { return healthTables(results) }); err != nil {
		return err
	}
	if worst < lowest {
		return nil
	}
	return cli.Silent(int(worst))
}

func (o *healthOptions) config(c *cli.Call) (pkihealth.Config, error) {
	config := pkihealth.Defaults()
	if o.defaultDisabled {
		config.DisableAll()
	}
	if o.file == "" {
		return config, nil
	}

	content, err := os.ReadFile(o.file)
	if err != nil {
		return nil, err
	}
	text, err := usertext.Decode(content)
	if err != nil {
		return nil, err
	}
	file, err := usertext.Object(text)
	if err != nil {
		return nil, err
	}

	unknown, err := config.Merge(file)
	for _, name := range unknown {
		c.Warn(
			fmt.Sprintf("WARNING! %s: there is no check %q. Run with -list to see the names of all checks.", o.file, name))
	}
	return config, err
}

func healthTables(results []pkihealth.Result) string {
	var tables []string
	for _, r := range results {
		rows := []string{cli.Row("status", "endpoint", "message")}
		for _, f := range r.Findings {
			rows = append(rows, cli.Row(f.Status, f.Endpoint, f.Message))
		}
		tables = append(tables, r.Check+"\n"+strings.Repeat("-", len(r.Check))+"\n"+cli.Table(rows))
	}
	return strings.Join(tables, "\n\n\n")
}
