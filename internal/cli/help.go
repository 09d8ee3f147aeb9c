package cli

import (
	"flag"
	"fmt"
	"slices"
	"strings"
)

// optionsTopic is the argument of "help" that lists the common options.
const optionsTopic = "options"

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
	hasHelpCommand := top && slices.Contains(args, "help")
	asksForHelp := hasHelpCommand || slices.ContainsFunc(args, isHelp)

	code, out := ExitUsage, sys.Stderr
	switch {
	case asksForHelp:
		code, out = ExitOK, sys.Stdout
	case top:
		code = ExitUnknown
	}

	namesNoCommand := len(args) == 0 || args[0] == "help"
	startsWithFlag := len(args) > 0 && strings.HasPrefix(args[0], "-")
	isGroupHelp := asksForHelp && startsWithFlag
	if namesNoCommand || isGroupHelp {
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

func (c *Command) commandHelp(path string) string {
	own, output := newFlagSet(), newFlagSet()
	c.Setup(own)
	new(Options).declareOutput(output, c.Output)

	var b strings.Builder
	fmt.Fprintf(&b, "Usage: %s\n\n%s\n", strings.TrimSpace(path+" "+c.Usage), indent(expand(c.Help, path)))
	helpFlags(&b, "Command Options", own)
	helpFlags(&b, "Output Options", output)
	if c.Output != Local {
		const pointer = `For the common options, such as -address, -namespace and -wrap-ttl, run "{program} help ` + optionsTopic + `".`
		fmt.Fprintf(&b, "\n%s\n", expand(pointer, path))
	}
	return strings.TrimSuffix(b.String(), "\n")
}

const optionsIntro = `
Every command that sends a request takes these options.

Options may come before or after a command's arguments. After "--", everything is an argument.
If a command takes key=value data, -context, the addresses and the TLS options must come first.
"{program} run" and "{program} ssh" pass their arguments to another program, so their options must come first.`

func optionsHelp(program string) string {
	common := newFlagSet()
	new(Options).declare(common, Plain)

	var b strings.Builder
	fmt.Fprintf(&b, "Usage: %s <command> [options] [args]\n\n%s\n", program, indent(expand(optionsIntro, program)))
	helpFlags(&b, "Common Options", common)
	return strings.TrimSuffix(b.String(), "\n")
}

func helpFlags(b *strings.Builder, title string, flags *flag.FlagSet) {
	for i, f := range visibleFlags(flags) {
		if i == 0 {
			fmt.Fprintf(b, "\n%s:\n", title)
		}

		kind, usage := describeFlag(f)
		if kind != "" {
			kind = "=<" + kind + ">"
		}
		fmt.Fprintf(b, "\n  -%s%s\n", f.Name, kind)
		for line := range strings.Lines(Wrap(usage, 72)) {
			fmt.Fprintf(b, "      %s", line)
		}
		b.WriteString("\n")
	}
}

// describeFlag returns the placeholder for a flag's value, which is empty for a boolean flag, and its help text.
func describeFlag(f *flag.Flag) (kind, usage string) {
	value := declaredValue(f)
	kind, usage = flag.UnquoteUsage(&flag.Flag{Usage: f.Usage, Value: value})
	switch value.(type) {
	case *TTL, *LeaseTTL:
		kind = "duration"
	}
	return strings.ToLower(kind), usage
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
	for word := range strings.FieldsSeq(text) {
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
