package main

import (
	"bytes"
	"cmp"
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent"
	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/commands"
	"github.com/strongroom/strongroom/internal/cli/kubectl"
	"github.com/strongroom/strongroom/internal/csi"
	"github.com/strongroom/strongroom/internal/injector"
	"github.com/strongroom/strongroom/internal/kube/tlssecret"
	"github.com/strongroom/strongroom/internal/server"
	"github.com/strongroom/strongroom/internal/server/diagnose"
)

var update = flag.Bool("update", false, "write the tables of docs/reference/commands.md again")

// help is what a command prints for -h.
func help(t *testing.T, command ...string) string {
	t.Helper()
	return run(t, append(slices.Clone(command), "-h")...)
}

func run(t *testing.T, args ...string) string {
	t.Helper()
	var out bytes.Buffer
	none := func(string) (string, bool) { return "", false }
	cli.Run(t.Context(), append([]string{"vault"}, args...), cli.IO{Stdin: &out, Stdout: &out, Stderr: &out, LookupEnv: none}, commands.Table(cli.Build{}), map[string]cli.Program{
		"injector": func(ctx context.Context, args []string) int { return injector.Main(ctx, args, none, &out, &out) },
		"agent":    func(ctx context.Context, args []string) int { return agent.Main(ctx, args, &out, &out) },
		"proxy":    func(ctx context.Context, args []string) int { return agent.Proxy(ctx, args, &out, &out) },
		"csi-driver": func(ctx context.Context, args []string) int {
			return csi.Driver(ctx, args, csi.Process{Stdout: &out, Stderr: &out})
		},
		"csi-provider": func(ctx context.Context, args []string) int {
			return csi.Provider(ctx, args, csi.Process{Stdout: &out, Stderr: &out})
		},
		"server":   func(ctx context.Context, args []string) int { return server.Main(ctx, args, &out, &out) },
		"diagnose": func(ctx context.Context, args []string) int { return diagnose.Main(ctx, args, &out, &out) },
		"tls":      func(ctx context.Context, args []string) int { return tlssecret.Main(ctx, "", args, &out, &out) },
		"kubectl": func(ctx context.Context, args []string) int {
			return kubectl.Main(ctx, args, kubectl.IO{Stdin: &out, Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" }})
		},
	})
	return out.String()
}

// outputHelp describes -field and -format as most commands have them.
func outputHelp(t *testing.T) string {
	_, text, _ := strings.Cut(help(t, "write"), "\nOutput Options:")
	return text
}

// option is a flag of one or more commands.
type option struct{ flag, text, of string }

var (
	subcommand = regexp.MustCompile(`(?m)^ {2,4}([a-z][a-z-]*)(?: NAME)? {2,}(\S.*)$`)
	flagLines  = regexp.MustCompile(`(?m)^  (-[\w-]+(?:[= ][^\n]+)?)\n((?:(?: {6}| {4}\t)[^\n]*(?:\n|$))+)`)
	space      = regexp.MustCompile(`\s+`)
)

// options are the flags in the text of a help.
func options(text, of string) (found []option) {
	for _, m := range flagLines.FindAllStringSubmatch(text, -1) {
		found = append(found, option{m[1], strings.TrimSpace(space.ReplaceAllString(m[2], " ")), of})
	}
	return found
}

// cell is text for a cell of a table.
func cell(text string) string {
	return strings.NewReplacer("|", `\|`, "*", `\*`, "<", `\<`).Replace(text)
}

// table writes options, those of several commands once.
func table(w io.Writer, all []option) {
	if len(all) == 0 {
		return
	}
	slices.SortStableFunc(all, func(a, b option) int { return cmp.Or(cmp.Compare(a.flag, b.flag), cmp.Compare(a.text, b.text)) })
	fmt.Fprint(w, "\n| option | of | meaning |\n|---|---|---|\n")
	for i := 0; i < len(all); {
		last := i
		var of []string
		for ; last < len(all) && all[last].flag == all[i].flag && all[last].text == all[i].text; last++ {
			of = append(of, all[last].of)
		}
		fmt.Fprintf(w, "| `%s` | %s | %s |\n", all[i].flag, strings.Join(of, ", "), cell(all[i].text))
		i = last
	}
}

// command writes the row of a command, and those of its subcommands, and returns their own flags.
func command(t *testing.T, w io.Writer, synopsis string, words ...string) []option {
	text := help(t, words...)
	_, list, group := strings.Cut(text, "Subcommands:\n")
	if words[len(words)-1] == "kubectl" {
		list, group = text, true
	}
	if !group {
		usage, _, _ := strings.Cut(strings.Replace(text, "Usage: strongroom", "Usage: vault", 1), "\n")
		if words[0] == "kubectl" {
			usage = "kubectl strongroom " + words[1] + " [options]"
		}
		fmt.Fprintf(w, "| `%s` | %s |\n", strings.ReplaceAll(strings.TrimPrefix(usage, "Usage: "), "|", `\|`), cell(synopsis))
		name := strings.Join(words[min(1, len(words)-1):], " ")
		common := options(outputHelp(t), name)
		return slices.DeleteFunc(options(text, name), func(o option) bool { return slices.Contains(common, o) })
	}
	var all []option
	for _, m := range subcommand.FindAllStringSubmatch(list, -1) {
		all = append(all, command(t, w, m[2], append(slices.Clone(words), m[1])...)...)
	}
	return all
}

// Every command and flag has its line in the reference, in the words of the program's own help.
func TestCommandsAreDocumented(t *testing.T) {
	const path, mark = "../../docs/reference/commands.md", "<!-- generated by: go test ./cmd/strongroom -run TestCommandsAreDocumented -update -->\n"
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	intro, tables, found := strings.Cut(string(page), mark)
	if !found {
		t.Fatalf("%s lacks the line %s", path, mark)
	}
	var shared, single, groups bytes.Buffer
	standard := run(t, "help", "options") + outputHelp(t)
	fmt.Fprint(&shared, "\n## Common options\n\nCommands that send a request take these. Those that print data take `-field` and `-format`.\n\n| option | meaning |\n|---|---|\n")
	for _, o := range options(standard, "") {
		fmt.Fprintf(&shared, "| `%s` | %s |\n", o.flag, cell(o.text))
	}
	fmt.Fprint(&single, "\n## Single commands\n\n| command | |\n|---|---|\n")
	var flags []option
	for _, m := range subcommand.FindAllStringSubmatch(help(t), -1) {
		if name := m[1]; name != "kubectl" && !strings.Contains(help(t, name), "Subcommands:\n") {
			flags = append(flags, command(t, &single, m[2], name)...)
			continue
		}
		fmt.Fprintf(&groups, "\n## `vault %s`\n\n%s.\n\n| command | |\n|---|---|\n", m[1], cell(m[2]))
		table(&groups, command(t, &groups, m[2], m[1]))
	}
	table(&single, flags)
	want := shared.String() + single.String() + groups.String()
	if strings.Count(want, "\n") < 200 {
		t.Fatalf("the help has %d lines only: this test no longer reads what it should", strings.Count(want, "\n"))
	}
	if *update {
		if err := os.WriteFile(path, []byte(intro+mark+want), 0o600); err != nil {
			t.Fatal(err)
		}
	} else if tables != want {
		t.Errorf("%s is not what the program's help says: run go test ./cmd/strongroom -run TestCommandsAreDocumented -update", path)
	}
}
