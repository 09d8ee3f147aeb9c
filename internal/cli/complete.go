package cli

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/vault/api"
)

// completePatience bounds what a person who has pressed the tabulator waits for a server.
const completePatience = 2 * time.Second

// complete prints what the last word of a command line may become, one a line, as shells ask by COMP_LINE. It never complains: a shell would
// print that into what is being typed.
func complete(ctx context.Context, sys IO, root *Command, line string, asked []string) int {
	if at, err := strconv.Atoi(sys.Env("COMP_POINT")); err == nil && at >= 0 && at < len(line) {
		line = line[:at]
	}
	words := strings.Fields(line)
	if len(words) == 0 {
		return ExitOK
	}
	last := ""
	if !strings.HasSuffix(line, " ") {
		words, last = words[:len(words)-1], words[len(words)-1]
	}
	if len(words) == 0 {
		return ExitOK
	}
	if len(words) > 1 && words[1] == "help" {
		words = words[1:]
	}
	found, path, rest := root.Find(words[1:])
	there := "" // what of last the shell leaves alone: bash parts words at = too, and says by its second argument which part it means
	if len(asked) == 3 && strings.HasSuffix(last, asked[1]) {
		there = strings.TrimSuffix(last, asked[1])
	}
	for _, candidate := range found.candidates(ctx, sys, path, rest, last) {
		if strings.HasPrefix(candidate, last) {
			fmt.Fprintln(sys.Stdout, strings.TrimPrefix(candidate, there))
		}
	}
	return ExitOK
}

// candidates are what may stand at the place of last: commands, flags, values of a flag, or names that the server knows.
func (c *Command) candidates(ctx context.Context, sys IO, path, before []string, last string) []string {
	if c.Setup == nil {
		if len(before) > 0 {
			return nil
		}
		return c.subNames()
	}
	flags := flag.NewFlagSet(c.Name, flag.ContinueOnError)
	c.Setup(flags)
	standard := flag.NewFlagSet(c.Name, flag.ContinueOnError)
	opts := NewOptions(sys)
	opts.declare(standard, c.Output)
	if strings.HasPrefix(last, "-") {
		if name, _, ok := strings.Cut(last, "="); ok {
			return Prefixed(name+"=", flagValues(sys, strings.TrimLeft(name, "-")))
		}
		var names []string
		note := func(f *flag.Flag) { names = append(names, "-"+f.Name) }
		flags.VisitAll(note)
		standard.VisitAll(note)
		slices.Sort(names)
		return slices.Compact(names)
	}
	if len(before) > 0 {
		if name := strings.TrimLeft(before[len(before)-1], "-"); name != before[len(before)-1] {
			if values := flagValues(sys, name); values != nil {
				return values
			}
		}
	}
	switch command := strings.Join(path, " "); {
	case command == "completion":
		return SortedKeys(completionScripts("", ""))
	case command == "context use":
		return flagValues(sys, "context")
	case command == "context delete":
		return contextNames(sys)
	case command == "policy write" && len(before) > 0 && !strings.HasPrefix(before[len(before)-1], "-"):
		return nil // the shell completes the file name
	case command == "kv leaks" && !endsWith(before, "-path"):
		return nil // likewise
	}
	ctx, cancel := context.WithTimeout(ctx, completePatience)
	defer cancel()
	quiet := sys
	quiet.Stderr = io.Discard
	opts.Context = typedContext(before)
	client, err := (&Call{Screen: Screen{quiet, opts}, Words: []string{"vault"}, Flags: standard}).Client()
	if err != nil || opts.Address == "" {
		return nil
	}
	client.SetMaxRetries(0)
	return known(ctx, client, strings.Join(path, " "), last)
}

// typedContext returns the value of the last -context among words.
func typedContext(words []string) (name string) {
	for i, word := range words {
		if !isContextFlag(word) {
			continue
		}

		_, value, hasValue := strings.Cut(word, "=")
		if !hasValue && i+1 < len(words) {
			value = words[i+1]
		}
		name = strings.Trim(value, `"'`)
	}
	return name
}

func isContextFlag(arg string) bool {
	name, _, _ := strings.Cut(arg, "=")
	return name == "-context" || name == "--context"
}

func contextNames(sys IO) []string {
	file, err := sys.ContextDir().Load()
	if err != nil {
		return nil
	}
	return SortedKeys(file.Contexts)
}

func flagValues(sys IO, name string) []string {
	switch name {
	case "context":
		return append(contextNames(sys), NoContext)
	case "format":
		return []string{"json", "pretty", "table", "yaml"}
	case "method":
		return []string{"approle", "cert", "jwt", "kubernetes", "oidc", "patch", "rw", "token", "userpass"}
	case "log-level":
		return []string{"trace", "debug", "info", "warn", "error"}
	case "type":
		return []string{"batch", "service"}
	case "target":
		return DebugTargets()
	}
	return nil
}

// known are names of the server's that complete last in a command.
func known(ctx context.Context, client *api.Client, command, last string) []string {
	folder := last[:strings.LastIndex(last, "/")+1]
	switch first, second, _ := strings.Cut(command, " "); first {
	case "policy":
		if second == "read" || second == "delete" || second == "write" {
			names, _ := client.Sys().ListPoliciesWithContext(ctx)
			return names
		}
	case "secrets":
		if second == "disable" || second == "tune" || second == "move" {
			return mountNames(ctx, client, "secret", "")
		}
	case "auth":
		if second == "disable" || second == "tune" || second == "move" || second == "help" {
			return mountNames(ctx, client, "auth", "")
		}
	case "kv", "read", "write", "list", "delete", "patch", "scan", "path-help":
		if folder == "" || folder == "auth/" {
			return append(mountNames(ctx, client, "secret", ""), mountNames(ctx, client, "auth", "auth/")...)
		}
		path := CleanPath(folder)
		if first == "kv" {
			target, err := ResolveKV(ctx, &Call{}, client, "", path)
			if err != nil {
				return nil
			}
			path = target.APIPath("metadata")
		}
		secret, err := client.Logical().ListWithContext(ctx, path)
		if err != nil || secret == nil {
			return nil
		}
		return Prefixed(folder, Strings(secret.Data["keys"]))
	}
	return nil
}

// mountNames are the paths of the mounts of a kind that the token may know of.
func mountNames(ctx context.Context, client *api.Client, kind, prefix string) []string {
	secret, err := client.Logical().ReadWithContext(ctx, "sys/internal/ui/mounts")
	if err != nil || secret == nil {
		return nil
	}
	mounts, _ := secret.Data[kind].(map[string]any)
	return Prefixed(prefix, SortedKeys(mounts))
}

func CompletionCommand() *Command {
	return &Command{
		Name: "completion", Synopsis: "Print a shell's tab completion script",
		Usage: "bash|zsh|fish", Min: 1, Max: 1, Output: Local,
		Help: `
Prints a script that completes commands, flags and paths. Load it in your shell's startup file:

    source <({cmd} bash)    # ~/.bashrc
    source <({cmd} zsh)     # ~/.zshrc
    {cmd} fish | source     # ~/.config/fish/config.fish`,
		Setup: func(*flag.FlagSet) Action {
			return func(_ context.Context, c *Call) error {
				program := c.Words[0]

				// The shell finds the binary in PATH, so a saved script still works after the binary has moved.
				script, ok := completionScripts(program, program)[c.Args[0]]
				if !ok {
					return Usagef("Unsupported shell: use bash, zsh or fish")
				}
				switch c.Args[0] {
				case "bash":
					script = fmt.Sprintf(bashCompletion, program)
				case "zsh":
					script = strings.Replace(script, " -C ", " -o default -C ", 1) // falls back to file names
					c.Println("(( $+functions[compdef] )) || { autoload -U compinit && compinit -i }")
				}
				c.Println(script)
				return nil
			}
		},
	}
}

// bashCompletion falls back to file names, and adds no space after a folder, which "complete -C" cannot do.
const bashCompletion = `__complete_%[1]s() {
    mapfile -t COMPREPLY < <(COMP_LINE=${COMP_LINE:0:COMP_POINT} %[1]s "$@")
    [[ ${COMPREPLY-} != */ ]] || compopt -o nospace
}
complete -o default -F __complete_%[1]s %[1]s`

// completionScripts make each shell run binary to complete program. -autocomplete-uninstall must find the lines that earlier releases installed.
func completionScripts(binary, program string) map[string]string {
	return map[string]string{
		"bash": "complete -C " + ShellQuote(binary) + " " + program,
		"zsh":  "autoload -U +X bashcompinit && bashcompinit && complete -o nospace -C " + ShellQuote(binary) + " " + program,
		"fish": "function __complete_" + program + "\n    set -lx COMP_LINE (commandline -cp)\n    test -z (commandline -ct)\n    and set COMP_LINE \"$COMP_LINE \"\n    " +
			ShellQuote(binary) + " | string match '*'\n    or __fish_complete_path (commandline -ct)\nend\ncomplete -f -c " + program + " -a \"(__complete_" + program + ")\"",
	}
}

// installCompletion adds the lines that make shells ask this program to their start-up files, or takes them out again. A shell that has no
// such file is not used here.
func installCompletion(sys IO, program string, install bool) error {
	home := sys.Env("HOME")
	if home == "" {
		return Usagef("Error finding the shell startup files: HOME is not set")
	}
	self, err := os.Executable()
	if err != nil {
		return Usagef("Error finding the path of this binary: %w", err)
	}
	done, scripts := 0, completionScripts(self, program)
	for _, shell := range []struct{ file, line string }{{".bashrc", scripts["bash"]}, {".bash_profile", scripts["bash"]}, {".zshrc", scripts["zsh"]}} {
		changed, err := editLine(filepath.Join(home, shell.file), shell.line, install)
		if err != nil {
			return Usagef("Error changing %s: %w", shell.file, err)
		}
		if changed {
			done++
		}
	}
	changed, err := fishCompletion(home, scripts["fish"], program, install)
	if err != nil {
		return Usagef("Error changing fish's completions: %w", err)
	}
	if changed {
		done++
	}
	if done == 0 && install {
		return Usagef("Nothing was installed: completion is already set up, or there is no ~/.bashrc, ~/.bash_profile, ~/.zshrc or ~/.config/fish")
	}
	return nil
}

// editLine has line in a file that is there, once, or not at all, and says whether that was news.
func editLine(path, line string, want bool) (changed bool, err error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	lines := strings.Split(string(text), "\n")
	if has := slices.Contains(lines, line); has == want {
		return false, nil
	}
	if !want {
		lines = slices.DeleteFunc(lines, func(l string) bool { return l == line })
		return true, os.WriteFile(path, []byte(strings.Join(lines, "\n")), 0o644) //nolint:gosec // it exists, and keeps its mode
	}
	end := ""
	if len(text) > 0 && text[len(text)-1] != '\n' {
		end = "\n"
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return false, err
	}
	_, err = file.WriteString(end + line + "\n")
	return true, errors.Join(err, file.Close())
}

// fishCompletion is the same for fish, which has a folder of files for it.
func fishCompletion(home, script, program string, install bool) (changed bool, err error) {
	dir := filepath.Join(home, ".config", "fish")
	if _, err := os.Stat(dir); err != nil {
		return false, nil
	}
	dir = filepath.Join(dir, "completions")
	path := filepath.Join(dir, program+".fish")
	if !install {
		err := os.Remove(path)
		if errors.Is(err, fs.ErrNotExist) {
			return false, nil
		}
		return err == nil, err
	}
	if _, err := os.Stat(path); err == nil {
		return false, nil
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return false, err
	}
	return true, os.WriteFile(path, []byte(script+"\n"), 0o644)
}

// DebugTargets are what `debug` can collect.
func DebugTargets() []string {
	return []string{"config", "host", "log", "metrics", "pprof", "replication-status", "requests", "server-status"}
}

func endsWith(words []string, word string) bool { return len(words) > 0 && words[len(words)-1] == word }
