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

	"github.com/strongroom/strongroom/usertext/spelling"
)

// command is one row of the command table: a group (sub), a command (setup), the name of a Program, or of something
// Vault has and this release has not (absent).
type command struct {
	name     string
	synopsis string // one line, shown in the group's list
	heading  string // starts a section of that list
	usage    string // what follows the name, such as "[options] PATH"
	help     string // paragraphs and examples; "{cmd}" stands for the full name, "{program}" for the binary
	activity string // what the status line says, if the command can take long
	status   statusMode
	min, max int    // how many positional arguments; max < 0 is any number
	output   output // which of the standard flags it has
	setup    func(f *flag.FlagSet) action
	sub      []*command
	absent   bool
	program  bool
	verbatim bool // the arguments are the command line of another program
	manifest bool // stdout is a Kubernetes manifest
	compares bool // exits as diff(1) does
}

// action is the body of a command; the flags its setup declared are parsed by then.
type action func(ctx context.Context, c *call) error

// output says which standard flags a command takes.
type output int

const (
	local        output = iota // nothing is sent, so the HTTP flags have no effect
	plain                      // the HTTP flags
	formatted                  // and -format
	fielded                    // and -field
	envFormatted               // and -format=env
)

// call is one command under way.
type call struct {
	screen
	words []string // the names of the program and the command
	args  []string
	flags *flag.FlagSet

	anonymous     bool         // a client was created without a token
	authenticated bool         // all requests carry the user's token
	laterRules    []policyRule // see alsoNeeds
	upload        string       // the file that is the request's body, for -output-curl-string
}

// given tells whether one of the flags stood on the command line, rather than having its default.
func (c *call) given(names ...string) bool {
	found := false
	c.flags.Visit(func(f *flag.Flag) { found = found || slices.Contains(names, f.Name) })
	return found
}

// request is an action that needs the client.
type request func(ctx context.Context, c *call, client *api.Client) error

func (r request) action() action {
	return func(ctx context.Context, c *call) error {
		client, err := c.client()
		if err != nil {
			return err
		}
		return r(ctx, c, client)
	}
}

// noFlags is the setup of a command that sends something and has no flags of its own.
func noFlags(r request) func(*flag.FlagSet) action {
	return func(*flag.FlagSet) action { return r.action() }
}

// find follows words down the table as far as they are names, and returns the rest.
func (c *command) find(args []string) (found *command, words, rest []string) {
	if len(args) > 0 {
		for _, sub := range c.sub {
			if sub.name == args[0] {
				found, words, rest = sub.find(args[1:])
				return found, append([]string{sub.name}, words...), rest
			}
		}
	}
	return c, nil, args
}

// rewriteHelp turns "help kv put" into "kv put -h". It drops a command's arguments, so that asking for help never runs the command.
func (c *command) rewriteHelp(args []string) []string {
	if len(args) == 0 || args[0] != "help" {
		return args
	}
	found, words, rest := c.find(args[1:])
	if found.setup != nil || found.program {
		rest = nil
	}
	return slices.Concat(words, rest, []string{"-h"})
}

func isHelp(arg string) bool {
	return arg == "-h" || arg == "-help" || arg == "--help"
}

// group answers for a word that only holds commands: its help, on stdout if it was asked for.
func (c *command) group(sys IO, path string, args []string) int {
	top := c.name == ""
	code, out := exitUsage, sys.Stderr
	switch {
	case slices.ContainsFunc(args, isHelp) || top && slices.Contains(args, "help"):
		code, out = exitOK, sys.Stdout
	case top:
		code = exitUnknown
	}
	if len(args) == 0 || args[0] == "help" || code == exitOK && strings.HasPrefix(args[0], "-") {
		fmt.Fprintln(out, c.groupHelp(path))
	} else {
		sys.complain(ansiRed, c.unknownCommand(path, args))
	}
	return code
}

func (c *command) groupHelp(path string) string {
	var b strings.Builder
	if c.name == "" {
		fmt.Fprintf(&b, "Usage: %s <command> [args]\n", path)
	} else {
		fmt.Fprintf(&b, "Usage: %s <subcommand> [options] [args]\n", path)
	}
	if c.help != "" {
		fmt.Fprintf(&b, "\n%s\n", indent(expand(c.help, path)))
	}
	if c.name != "" {
		b.WriteString("\nSubcommands:\n")
	}
	width := 0
	for _, sub := range c.sub {
		width = max(width, len(sub.name))
	}
	for _, sub := range c.sub {
		if sub.heading != "" {
			fmt.Fprintf(&b, "\n%s:\n", sub.heading)
		}
		if !sub.absent {
			fmt.Fprintf(&b, "    %-*s    %s\n", width, sub.name, sub.synopsis)
		}
	}
	return strings.TrimSuffix(b.String(), "\n")
}

// run parses the flags and arguments of one command and carries it out.
func (c *command) run(ctx context.Context, sys IO, path string, args []string) int {
	flags := flag.NewFlagSet(c.name, flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	own := flag.NewFlagSet(c.name, flag.ContinueOnError)
	body := c.setup(own)
	opts := newOptions(sys)
	standard := flag.NewFlagSet(c.name, flag.ContinueOnError)
	opts.declare(standard, c.output)
	own.VisitAll(func(f *flag.Flag) { flags.Var(f.Value, f.Name, f.Usage) })
	standard.VisitAll(func(f *flag.Flag) {
		if flags.Lookup(f.Name) == nil {
			flags.Var(f.Value, f.Name, f.Usage)
		}
	})

	err := spelling.ParseFlags(flags, args)
	if err == nil && !c.verbatim {
		err = c.readLateFlags(sys, flags, args, opts)
	}
	if errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(sys.Stdout, c.commandHelp(path, own, standard))
		return exitOK
	} else if err != nil {
		return report(sys, usagef("%w", err))
	}
	if err := checkRefused(flags); err != nil {
		return report(sys, err)
	}
	if err := c.checkArgs(flags.NArg(), path); err != nil {
		return report(sys, err)
	}
	if c.verbatim {
		args = args[:len(args)-flags.NArg()]
	}
	if err := checkText(args); err != nil {
		return report(sys, err)
	}
	if err := opts.check(c.output); err != nil {
		return report(sys, err)
	}
	carried := &call{screen: screen{sys, opts}, words: strings.Fields(path), args: flags.Args(), flags: flags}
	stopStatus := showStatus(carried, c.activity, c.status)
	carried.resolvePathArguments(ctx)
	err = printInterceptedRequest(ctx, carried, body(ctx, carried))
	stopStatus()
	sys.advice = carried.advice
	return report(sys, adviseOnDenial(carried, err))
}

func (c *command) checkArgs(n int, path string) error {
	usage := strings.TrimSpace(path + " " + c.usage)
	switch {
	case n < c.min:
		return usagef("An argument is missing. Usage: %s", usage)
	case c.max >= 0 && n > c.max:
		return usagef("Too many arguments. Usage: %s", usage)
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
			return usagef("The value of %s is not UTF-8: set your terminal to UTF-8, or save your script as UTF-8", name)
		}
		return usagef("The argument %q is not UTF-8: set your terminal to UTF-8, or save your script as UTF-8", arg)
	}
	return nil
}

// readLateFlags handles flags after the first argument. Like Vault, it applies only -h and -format=FORMAT, up to a "--", and leaves
// all of them among the arguments, because a secret may have a key named "-format".
func (c *command) readLateFlags(sys IO, flags *flag.FlagSet, args []string, opts *options) error {
	late, first := lateFlags(flags, flags.Args()), len(args)-flags.NArg()
	oneValue := false // scripts rely on getting it without quotes
	flags.Visit(func(f *flag.Flag) { oneValue = oneValue || f.Name == "field" || f.Name == "token-only" })
	for i, arg := range args {
		if arg == "--" || c.name == "ssh" { // the rest is for ssh
			break
		}
		format, isFormat := lateFormat(arg)
		switch {
		case i < first:
		case isHelp(arg):
			return flag.ErrHelp
		case isContextFlag(arg) && len(contextNames(sys)) > 0: // the command would run on the wrong server
			return usagef("Put -context before the first argument")
		case isFormat && c.output >= formatted && !oneValue && !strings.EqualFold(format, "raw"):
			opts.format = format
		}
	}
	if len(late) > 0 {
		sys.complain(ansiYellow, fmt.Sprintf("WARNING! Flags go before the first argument. These flags are read as arguments: %s", strings.Join(late, " ")))
	}
	return nil
}

// lateFormat returns the format if arg is -format= with a valid one.
func lateFormat(arg string) (string, bool) {
	name, format, _ := strings.Cut(arg, "=")
	return format, (name == "-format" || name == "--format") && isOutputFormat(format)
}

// lateFlags lists the arguments that look like one of the command's flags but stand behind a positional
// argument, where they are taken as data. It names only flags the command knows: "-5" or a lone "-" is data.
func lateFlags(flags *flag.FlagSet, args []string) []string {
	var late []string
	for _, arg := range args {
		name, isFlag := strings.CutPrefix(arg, "-")
		name = strings.TrimPrefix(name, "-")
		name, _, _ = strings.Cut(name, "=")
		if isFlag && flags.Lookup(name) != nil {
			late = append(late, "-"+name) // without its value, which may be a secret
		}
	}
	return late
}

func (c *command) commandHelp(path string, own, standard *flag.FlagSet) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Usage: %s\n\n%s\n", strings.TrimSpace(path+" "+c.usage), indent(expand(c.help, path)))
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
		case *ttl, *leaseTTL:
			kind = "duration"
		}
		if kind != "" {
			kind = "=<" + strings.ToLower(kind) + ">"
		}
		fmt.Fprintf(b, "\n  -%s%s\n", f.Name, kind)
		for line := range strings.Lines(wrap(usage, 72)) {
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

// wrap breaks text at spaces so that no line is longer than width, unless one word is.
func wrap(text string, width int) string {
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

// absent is a command of Vault's that a later release brings: it is named, so that a script that uses it
// learns why it failed.
func absent(name string) *command { return &command{name: name, absent: true} }
