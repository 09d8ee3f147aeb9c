package cli

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/hashicorp/vault/api"
)

// Command is one row of the command table: a group (Sub), a command (Setup), the name of a Program, or of something
// Vault has and this release has not (Absent).
type Command struct {
	Name     string
	Synopsis string // one line, shown in the group's list
	Heading  string // starts a section of that list
	Usage    string // what follows the name, such as "[options] PATH"
	Help     string // paragraphs and examples; "{cmd}" stands for the full name, "{program}" for the binary
	Activity string // what the status line says, if the command can take long
	Status   StatusMode
	Min, Max int    // how many positional arguments; Max < 0 is any number
	Output   output // which of the standard flags it has
	Setup    func(f *flag.FlagSet) Action
	Sub      []*Command
	Absent   bool
	Program  bool
	Verbatim bool // the arguments are the command line of another program
	Manifest bool // stdout is a Kubernetes manifest
	Compares bool // exits as diff(1) does
}

// Action is the body of a command; the flags its Setup declared are parsed by then.
type Action func(ctx context.Context, c *Call) error

// output says which standard flags a command takes.
type output int

const (
	Local        output = iota // nothing is sent, so the HTTP flags have no effect
	Plain                      // the HTTP flags
	Formatted                  // and -format
	Fielded                    // and -field
	EnvFormatted               // and -format=env
)

// Call is one command under way.
type Call struct {
	Screen
	Words []string // the names of the program and the command
	Args  []string
	Flags *flag.FlagSet

	Anonymous     bool         // a client was created without a token
	Authenticated bool         // all requests carry the user's token
	laterRules    []PolicyRule // see AlsoNeeds
	Upload        string       // the file that is the request's body, for -output-curl-string
}

// Given tells whether one of the flags stood on the command line, rather than having its default.
func (c *Call) Given(names ...string) bool { return isGiven(c.Flags, names...) }

// Request is an action that needs the client.
type Request func(ctx context.Context, c *Call, client *api.Client) error

func (r Request) Action() Action {
	return func(ctx context.Context, c *Call) error {
		client, err := c.Client()
		if err != nil {
			return err
		}
		return r(ctx, c, client)
	}
}

// NoFlags is the Setup of a command that sends something and has no flags of its own.
func NoFlags(r Request) func(*flag.FlagSet) Action {
	return func(*flag.FlagSet) Action { return r.Action() }
}

// Find follows words down the table as far as they are names, and returns the rest.
func (c *Command) Find(args []string) (found *Command, words, rest []string) {
	if len(args) > 0 {
		for _, sub := range c.Sub {
			if sub.Name == args[0] {
				found, words, rest = sub.Find(args[1:])
				return found, append([]string{sub.Name}, words...), rest
			}
		}
	}
	return c, nil, args
}

// rewriteHelp turns "help kv put" into "kv put -h". It drops a command's arguments, so that asking for help never runs the command.
func (c *Command) rewriteHelp(args []string) []string {
	if len(args) == 0 || args[0] != "help" {
		return args
	}
	found, words, rest := c.Find(args[1:])
	if found.Setup != nil || found.Program {
		rest = nil
	}
	return slices.Concat(words, rest, []string{"-h"})
}

func isHelp(arg string) bool {
	return arg == "-h" || arg == "-help" || arg == "--help"
}

// group answers for a word that only holds commands: its help, on stdout if it was asked for.
func (c *Command) group(sys IO, path string, args []string) int {
	top := c.Name == ""
	code, out := ExitUsage, sys.Stderr
	switch {
	case slices.ContainsFunc(args, isHelp) || top && slices.Contains(args, "help"):
		code, out = ExitOK, sys.Stdout
	case top:
		code = ExitUnknown
	}
	if len(args) == 0 || args[0] == "help" || code == ExitOK && strings.HasPrefix(args[0], "-") {
		fmt.Fprintln(out, c.groupHelp(path))
	} else {
		sys.Complain(c.unknownCommand(path, args))
	}
	return code
}

func (c *Command) groupHelp(path string) string {
	var b strings.Builder
	if c.Name == "" {
		fmt.Fprintf(&b, "Usage: %s <command> [args]\n", path)
	} else {
		fmt.Fprintf(&b, "Usage: %s <subcommand> [options] [args]\n", path)
	}
	if c.Help != "" {
		fmt.Fprintf(&b, "\n%s\n", indent(expand(c.Help, path)))
	}
	if c.Name != "" {
		b.WriteString("\nSubcommands:\n")
	}
	width := 0
	for _, sub := range c.Sub {
		width = max(width, len(sub.Name))
	}
	for _, sub := range c.Sub {
		if sub.Heading != "" {
			fmt.Fprintf(&b, "\n%s:\n", sub.Heading)
		}
		if !sub.Absent {
			fmt.Fprintf(&b, "    %-*s    %s\n", width, sub.Name, sub.Synopsis)
		}
	}
	return strings.TrimSuffix(b.String(), "\n")
}

// run parses the flags and arguments of one command and carries it out.
func (c *Command) run(ctx context.Context, sys IO, path string, args []string) int {
	flags := flag.NewFlagSet(c.Name, flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	own := flag.NewFlagSet(c.Name, flag.ContinueOnError)
	body := c.Setup(own)
	opts := NewOptions(sys)
	standard := flag.NewFlagSet(c.Name, flag.ContinueOnError)
	opts.declare(standard, c.Output)
	own.VisitAll(func(f *flag.Flag) { flags.Var(f.Value, f.Name, f.Usage) })
	standard.VisitAll(func(f *flag.Flag) {
		if flags.Lookup(f.Name) == nil {
			flags.Var(f.Value, f.Name, f.Usage)
		}
	})

	line := c.split(flags, args)
	arguments, err := c.parse(sys, flags, line)
	if errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(sys.Stdout, c.commandHelp(path, own, standard))
		return ExitOK
	} else if err != nil {
		return Report(sys, Usagef("%w", err))
	}
	if err := checkRefused(flags); err != nil {
		return Report(sys, err)
	}
	if err := c.checkArgs(len(arguments), path); err != nil {
		return Report(sys, err)
	}
	if c.Verbatim {
		args = args[:len(args)-len(arguments)]
	}
	if err := checkText(args); err != nil {
		return Report(sys, err)
	}
	if err := opts.Check(c.Output); err != nil {
		return Report(sys, err)
	}
	carried := &Call{Screen: Screen{sys, opts}, Words: strings.Fields(path), Args: arguments, Flags: flags}
	stopStatus := ShowStatus(carried, c.Activity, c.Status)
	carried.resolvePathArguments(ctx)
	err = printInterceptedRequest(ctx, carried, body(ctx, carried))
	stopStatus()
	sys.Advice = carried.Advice
	return Report(sys, AdviseOnDenial(carried, err))
}

func (c *Command) checkArgs(n int, path string) error {
	usage := strings.TrimSpace(path + " " + c.Usage)
	switch {
	case n < c.Min:
		return Usagef("An argument is missing. Usage: %s", usage)
	case c.Max >= 0 && n > c.Max:
		return Usagef("Too many arguments. Usage: %s", usage)
	}
	return nil
}

// checkText refuses arguments that are not UTF-8, as JSON would carry other characters than were typed. Names of files may
// be anything, and data arguments are checked where they are read.
func checkText(args []string) error {
	for _, arg := range args {
		if utf8.ValidString(arg) {
			continue
		}
		name, value, named := strings.Cut(arg, "=")
		isFlag := strings.HasPrefix(arg, "-")
		if named && !isFlag {
			continue
		}
		if !named {
			value = arg
		}
		if _, err := os.Stat(strings.TrimPrefix(value, "@")); err == nil {
			continue
		}
		if isFlag && named {
			return Usagef("The value of %s is not UTF-8: set your terminal to UTF-8, or save your script as UTF-8", name)
		}
		return Usagef("The argument %q is not UTF-8: set your terminal to UTF-8, or save your script as UTF-8", arg)
	}
	return nil
}

func (c *Command) commandHelp(path string, own, standard *flag.FlagSet) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Usage: %s\n\n%s\n", strings.TrimSpace(path+" "+c.Usage), indent(expand(c.Help, path)))
	helpFlags(&b, "Command Options", own, func(string) bool { return true })
	helpFlags(&b, "HTTP Options", standard, func(name string) bool { return name != "format" && name != "field" })
	helpFlags(&b, "Output Options", standard, func(name string) bool { return name == "format" || name == "field" })
	return strings.TrimSuffix(b.String(), "\n")
}

func helpFlags(b *strings.Builder, title string, flags *flag.FlagSet, include func(name string) bool) {
	flags.VisitAll(func(f *flag.Flag) {
		if f.Usage == "" || !include(f.Name) { // an alias has no text of its own
			return
		}
		if title != "" {
			fmt.Fprintf(b, "\n%s:\n", title)
			title = ""
		}
		kind, usage := flag.UnquoteUsage(f)
		switch f.Value.(type) {
		case *TTL, *LeaseTTL:
			kind = "duration"
		}
		if kind != "" {
			kind = "=<" + strings.ToLower(kind) + ">"
		}
		fmt.Fprintf(b, "\n  -%s%s\n", f.Name, kind)
		for line := range strings.Lines(Wrap(usage, 72)) {
			fmt.Fprintf(b, "      %s", line)
		}
		b.WriteString("\n")
	})
}

func expand(text, path string) string {
	program, _, _ := strings.Cut(path, " ")
	return strings.NewReplacer("{cmd}", path, "{program}", program).Replace(strings.TrimSpace(text))
}

func indent(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if line != "" {
			lines[i] = "  " + line
		}
	}
	return strings.Join(lines, "\n")
}

// Wrap breaks text at spaces so that no line is longer than width, unless one word is.
func Wrap(text string, width int) string {
	var b strings.Builder
	column := 0
	for _, word := range strings.Fields(text) {
		switch {
		case column == 0:
		case column+1+len(word) > width:
			b.WriteString("\n")
			column = 0
		default:
			b.WriteString(" ")
			column++
		}
		b.WriteString(word)
		column += len(word)
	}
	return b.String()
}

// Absent is a command of Vault's that a later release brings: it is named, so that a script that uses it
// learns why it failed.
func Absent(name string) *Command { return &Command{Name: name, Absent: true} }
