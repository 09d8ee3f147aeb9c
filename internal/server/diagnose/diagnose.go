// Package diagnose implements "vault operator diagnose", which checks a server's configuration, machine and peers.
//
// To be safe next to a running server, the command writes no file, takes no lock, binds no server port, and never opens the database.
package diagnose

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/internal/server"
	"github.com/strongroom/strongroom/internal/settings"
	"github.com/strongroom/strongroom/internal/usertext/spelling"
)

// Vault's exit codes.
const (
	exitOK       = 0
	exitFailure  = 1
	exitWarning  = 2
	exitUsage    = 3
	exitNoConfig = 4 // the configuration cannot be loaded, so no other check ran
)

const usage = `Usage: vault operator diagnose [options]

  Checks a server's configuration, TLS, disk, clock, seal and peers, and explains how to fix each problem.
  It changes nothing, so it is safe while the server runs. Run it as the server's user, with the server's environment:

      $ vault operator diagnose -config=/etc/strongroom/

  Exit codes: 0 no problem, 1 a failure, 2 only warnings, 3 wrong usage, 4 the configuration cannot be loaded.

Options:

`

// group is a set of checks that -skip can name.
type group struct {
	skipName, title string
	check           func(context.Context, *server.Config) []result
}

func groups() []group {
	return []group{
		{"system", "Operating system", checkSystem},
		{"clock", "Clock", checkClock},
		{"storage", "Storage", checkStorage},
		{"logs", "Logs", checkLogs},
		{"listener", "Listeners", checkListeners},
		{"autounseal", "Seal", checkSeals},
		{"peers", "Peers", checkPeers},
	}
}

type options struct {
	paths, skip []string
	format      string
	debug       bool
}

func parseOptions(args []string, help io.Writer) (options, error) {
	var o options
	var names []string
	for _, g := range groups() {
		names = append(names, g.skipName)
	}

	flags := flag.NewFlagSet("diagnose", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	const configHelp = "`path` of a configuration file, or of a directory of *.hcl and *.json files; may be repeated"
	flags.Func("config", configHelp, func(s string) error {
		o.paths = append(o.paths, s)
		return nil
	})
	flags.Func("format", "`format` of the report: table or json", func(s string) (err error) {
		o.format, err = settings.Word(s, "table", "json")
		return err
	})
	flags.Func("skip", "`checks` to skip, separated by commas: "+strings.Join(names, ", ")+"; may be repeated", func(s string) error {
		for name := range strings.SplitSeq(s, ",") {
			name, err := settings.Word(strings.TrimSpace(name), names...)
			if err != nil {
				return err
			}
			o.skip = append(o.skip, name)
		}
		return nil
	})
	flags.BoolVar(&o.debug, "debug", false, "also print the effective configuration, without secrets, to standard error")

	err := spelling.ParseFlags(flags, args)
	if errors.Is(err, flag.ErrHelp) {
		fmt.Fprint(help, usage)
		flags.SetOutput(help)
		flags.PrintDefaults()
		return o, err
	}
	if err != nil {
		return o, fmt.Errorf("%w; \"operator diagnose -h\" lists the options", err)
	}

	if flags.NArg() > 0 || len(o.paths) == 0 {
		return o, errors.New("specify the server's configuration with -config=PATH; positional arguments are not accepted")
	}
	return o, nil
}

// Main runs the command and returns its exit code.
func Main(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	o, err := parseOptions(args, stdout)
	if errors.Is(err, flag.ErrHelp) {
		return exitOK
	}
	if err != nil {
		fmt.Fprintln(stderr, "Error:", err)
		return exitUsage
	}

	config, warnings, err := server.LoadConfig(o.paths...)
	sections := []result{section("Configuration", checkConfig(o.paths, warnings, err)...)}
	if err != nil {
		section("Diagnose", sections...).print(stdout, o.format)
		return exitNoConfig
	}

	if o.debug {
		text, _ := json.MarshalIndent(config.Sanitized(), "", "  ") // only strings, numbers and booleans
		fmt.Fprintf(stderr, "%s\n", text)
	}

	for _, g := range groups() {
		if slices.Contains(o.skip, g.skipName) {
			sections = append(sections, skipped(g.title, "skipped by -skip=%s", g.skipName))
		} else {
			sections = append(sections, section(g.title, g.check(ctx, config)...))
		}
	}

	report := section("Diagnose", sections...)
	report.print(stdout, o.format)

	switch report.Status {
	case statusFail:
		return exitFailure
	case statusWarn:
		return exitWarning
	}
	return exitOK
}

// checkConfig reports load errors, warnings and world-writable configuration files.
func checkConfig(paths, warnings []string, loadErr error) (out []result) {
	if loadErr != nil {
		for line := range strings.Lines(loadErr.Error()) {
			out = append(out, failure("Settings", "%s", strings.TrimSpace(line)))
		}
	} else {
		out = append(out, success("Settings", "loaded from %s", strings.Join(paths, ", ")))
	}

	for _, w := range warnings {
		out = append(out, warning("Settings", "%s", w))
	}

	files, _ := settings.AllFiles(paths) // loadErr already covers this error
	for _, file := range files {
		out = append(out, checkMode(file, 0o002, "change", "o-w")...)
	}
	return out
}

// fromReading converts the result of a check that the doctor shares.
func fromReading(name string, r doctor.Reading, advice string) result {
	switch r.Status {
	case doctor.OK:
		return success(name, "%s", r.Text)
	case doctor.Warning:
		return warning(name, "%s", r.Text).advise("%s", advice)
	}
	return failure(name, "%s", r.Text).advise("%s", advice)
}
