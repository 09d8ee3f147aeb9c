package cli

import (
	"context"
	"flag"
	"io"
	"slices"
	"strings"
	"time"
)

// completeTimeout limits how long a person who has pressed Tab waits for a server.
const completeTimeout = 2 * time.Second

// A candidate is a word that may stand at the cursor.
type candidate struct{ word, description string }

// A completion has the candidates, or leaves it to the shell to list files.
type completion struct {
	candidates []candidate
	files      bool
}

func completionOf(words []string) (c completion) {
	for _, word := range words {
		c.candidates = append(c.candidates, candidate{word: word})
	}
	return c
}

// complete prints what the last word of a command line may become. It prints no errors, which would appear in the line being typed.
func complete(ctx context.Context, sys IO, root *Command, text string, shellArgs []string) int {
	ctx, cancel := context.WithTimeout(ctx, completeTimeout)
	defer cancel()

	sys.Stderr = io.Discard
	line := readShellLine(sys, text)
	if len(line.words) == 0 {
		return ExitOK
	}

	result := root.completeWord(ctx, sys, line.words[1:], line.last)
	if len(result.candidates) == 0 && endsInFilePath(line.last) {
		result.files = true
	}
	if result.files && isBash(shellArgs) {
		result = completeAtFile(line.last)
	}
	result.candidates = slices.DeleteFunc(result.candidates, func(c candidate) bool {
		// No quoting keeps a tab or a newline intact in every shell.
		hasControl := strings.ContainsAny(c.word, "\t\n") || strings.ContainsFunc(c.word, IsInvisible)
		return hasControl || !strings.HasPrefix(c.word, line.last)
	})
	printCompletion(sys, line, shellArgs, result)
	return ExitOK
}

// endsInFilePath reports whether a word, or its value after "=", can only be the path of a file.
func endsInFilePath(word string) bool {
	value := word[strings.LastIndex(word, "=")+1:]
	return slices.ContainsFunc([]string{"./", "../", "/", "~/"}, func(prefix string) bool { return strings.HasPrefix(value, prefix) })
}

// completeWord returns the candidates for last, which follows words. They need not start with it.
func (c *Command) completeWord(ctx context.Context, sys IO, words []string, last string) completion {
	if len(words) > 0 && words[0] == "help" {
		return c.completeHelpTopic(words[1:])
	}

	found, path, rest := c.Find(words)
	switch {
	case found.Setup != nil:
		return found.completeCall(ctx, sys, path, rest, last)
	case len(rest) == 0 && !strings.HasPrefix(last, "-"):
		return found.completeSubcommand()
	}
	return completion{files: found.Program} // its flags are not known here
}

func (c *Command) completeHelpTopic(words []string) completion {
	found, _, rest := c.Find(words)
	if len(rest) > 0 {
		return completion{}
	}

	result := found.completeSubcommand()
	if found == c {
		result.candidates = append(result.candidates, candidate{optionsTopic, "List the options that commands share"})
	}
	return result
}

func (c *Command) completeSubcommand() (result completion) {
	for _, sub := range c.Sub {
		if !sub.Absent {
			result.candidates = append(result.candidates, candidate{sub.Name, sub.Synopsis})
		}
	}
	return result
}

// completeCall completes a flag, a flag's value or an argument.
func (c *Command) completeCall(ctx context.Context, sys IO, path, before []string, last string) completion {
	opts := NewOptions(sys)
	flags, _ := c.declare(opts)
	line := c.split(flags, before)
	call := &Call{Screen: Screen{sys, opts}, Words: append([]string{"vault"}, path...), Args: line.arguments(), Flags: flags}

	var needsValue *flag.Flag
	for _, words := range slices.Concat(line.early, line.late) {
		f := lookupFlag(flags, words[0])
		if len(words) == 1 && needsNextWord(f, words[0]) {
			needsValue = f
		} else if f != nil && selectsNames(f.Name) {
			_ = flags.Parse(words) // the command reports a bad value
		}
	}

	switch {
	case needsValue != nil:
		return completeValue(ctx, call, needsValue, last)
	case line.endsFlags:
		return c.completeArgument(ctx, call, last)
	case strings.HasPrefix(last, "-"):
		return completeFlag(ctx, call, last)
	}

	result := c.completeArgument(ctx, call, last)
	// The command would read a name such as "-address=x" as a flag.
	result.candidates = slices.DeleteFunc(result.candidates, func(c candidate) bool { return strings.HasPrefix(c.word, "-") })
	return result
}

// selectsNames reports whether a flag says where to look for names.
func selectsNames(flag string) bool {
	return slices.Contains(append(serverFlags(), "context", "header", "mount"), flag)
}

// completeFlag completes "-name" or "-name=value", with one dash or two.
func completeFlag(ctx context.Context, call *Call, last string) (result completion) {
	if name, value, hasValue := strings.Cut(last, "="); hasValue {
		f := lookupFlag(call.Flags, name)
		if f == nil {
			return completion{}
		}

		result = completeValue(ctx, call, f, value)
		for i := range result.candidates {
			result.candidates[i].word = name + "=" + result.candidates[i].word
		}
		return result
	}

	dashes := "-"
	if strings.HasPrefix(last, "--") {
		dashes = "--"
	}
	for _, f := range visibleFlags(call.Flags) {
		_, usage := describeFlag(f)
		sentence, _, _ := strings.Cut(usage, ". ")
		result.candidates = append(result.candidates, candidate{dashes + f.Name, strings.TrimSuffix(sentence, ".")})
	}
	result.candidates = append(result.candidates, candidate{dashes + "help", "Explain this command"})
	return result
}

func completeValue(ctx context.Context, call *Call, f *flag.Flag, typed string) completion {
	if f.Usage == "" {
		return completion{}
	}
	if value, ok := f.Value.(offeringValue); ok {
		return completionOf(value.source(ctx, call, typed))
	}
	if isBoolFlag(f) {
		return completionOf([]string{"true", "false"})
	}

	kind, _ := describeFlag(f)
	isFile := slices.Contains([]string{"file", "files", "directory", "path", "command"}, kind)
	return completion{files: isFile || strings.HasPrefix(typed, "@")}
}

func (c *Command) completeArgument(ctx context.Context, call *Call, typed string) completion {
	index := len(call.Args)
	if c.Max >= 0 && index >= c.Max {
		return completion{}
	}

	sources := argumentSources(strings.Join(call.Words[1:], " "))
	switch {
	case index < len(sources):
		return completionOf(sources[index](ctx, call, typed))
	case len(sources) > 0 && c.Max < 0: // the rest is data, such as key=@file
		return completion{files: strings.HasPrefix(typed, "@") || strings.Contains(typed, "=@")}
	}
	return completion{files: true}
}

// argumentSources returns a source for each of a command's first arguments.
func argumentSources(command string) []Source {
	switch command {
	case "completion":
		return []Source{fixed(SortedKeys(completionScripts())...)}
	case "context use":
		return []Source{selectableContexts}
	case "context delete":
		return []Source{savedContexts}
	case "policy read", "policy delete", "policy write":
		return []Source{Policies}
	case "plugin list", "plugin info", "plugin register", "plugin deregister":
		return []Source{fixed("auth", "database", "secret"), fixed()}

	case "secrets enable":
		return []Source{fixed(strings.Split(EngineTypes, ", ")...)}
	case "auth enable":
		return []Source{fixed(strings.Split(AuthTypes, ", ")...)}
	case "audit enable":
		return []Source{fixed(strings.Split(AuditTypes, ", ")...)}
	case "secrets disable", "secrets tune", "secrets move":
		return []Source{engineMounts, fixed()}
	case "auth disable", "auth tune", "auth move", "auth help":
		return []Source{authMounts, fixed()}

	case "read", "write", "list", "delete", "patch", "scan", "path-help":
		return []Source{apiPaths}
	case "recover", "policy who", "policy explain":
		return []Source{KVPaths}
	case "kv leaks":
		return nil
	case "kv enable-versioning":
		return []Source{KVMounts}
	case "kv cp", "kv mv", "kv diff":
		return []Source{KVPaths, KVPaths}
	case "kv search":
		return []Source{fixed(), KVPaths}
	}

	if strings.HasPrefix(command, "kv ") {
		return []Source{KVPaths}
	}
	return nil
}
