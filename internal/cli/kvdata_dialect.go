package cli

import (
	"flag"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/cli/dotenv"
)

// DialectFlag declares -dialect, for a command that reads or writes .env files.
func DialectFlag(f *flag.FlagSet) {
	f.Var(new(dotenv.Dialect), "dialect", "`Syntax` of the .env file: compose (Docker Compose), node (Node.js and dotenv), shell, "+
		"or literal (kubectl and docker run, which keep quotes).")
	Offer(f, "dialect", dotenv.DialectNames()...)
}

// Dialect returns the value of the flag that DialectFlag declared.
func (c *Call) Dialect() dotenv.Dialect {
	return *declaredValue(c.Flags.Lookup("dialect")).(*dotenv.Dialect)
}

// EnvWarnings returns the lines to print for a .env file's warnings. Those below the given risk are left out.
func EnvWarnings(content []byte, warnings []dotenv.Warning, least dotenv.Risk) []string {
	warnings = slices.DeleteFunc(warnings, func(warning dotenv.Warning) bool { return warning.Risk < least })

	lines := dotenv.Summarize(warnings)
	if slices.ContainsFunc(warnings, func(warning dotenv.Warning) bool { return len(warning.Differing) > 0 }) {
		lines = append(lines, dialectAdvice(content))
	}
	return lines
}

// dialectAdvice offers every dialect, because one that merely accepts the file would hide a wrong value.
func dialectAdvice(content []byte) string {
	var choices []string
	for _, name := range dotenv.DialectNames() {
		choice := "-dialect=" + name
		if line := dotenv.FirstRefusedLine(content, dotenv.Dialect(name)); line > 0 {
			choice += fmt.Sprintf(" (edit line %d first)", line)
		}
		choices = append(choices, choice)
	}

	return "This command uses the values as it read them, without a dialect. " +
		"If one is wrong, repeat the command with the dialect that the file is written for: " + strings.Join(choices, ", ") + "."
}
