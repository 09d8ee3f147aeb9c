package cli

import (
	"flag"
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

// EnvWarning returns a warning about a line of a .env file, with the flags that cure it.
func EnvWarning(warning dotenv.Warning) string {
	if len(warning.Cures) == 0 {
		return warning.String()
	}

	var flags []string
	for _, dialect := range warning.Cures {
		flags = append(flags, "-dialect="+string(dialect))
	}
	return warning.String() + " To name the file's syntax, pass " + strings.Join(flags, " or ") + "."
}
