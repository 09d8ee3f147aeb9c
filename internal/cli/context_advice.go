package cli

import (
	"cmp"
	"strings"
)

// contextAdvice adds -context to the commands that a message suggests. Without it, they would go to the current context's server.
type contextAdvice struct {
	root    *Command
	program string
	Context string // "" unless the user selected one for this command
}

func newContextAdvice(c *Call) contextAdvice {
	name := c.Options.Context
	if c.Env(EnvContext) != "" { // it may be set for only this command
		name = cmp.Or(name, c.Options.Selection.Name)
	}
	return contextAdvice{c.root, c.Words[0], name}
}

// Rewrite is for prose, never for secrets or other data. The server suggests commands in its errors and warnings too, as plain text.
func (a contextAdvice) Rewrite(prose string) string {
	if a.Context == "" {
		return prose
	}

	words := strings.Split(prose, " ")
	for i := range words {
		if !a.startsCommand(words[:i], words[i]) {
			continue
		}

		command := a.root
		last, name := i, ""
		for _, word := range words[i+1:] {
			sub, path, _ := command.Find([]string{commandName(word)})
			if path == nil {
				break
			}

			command = sub
			last, name = last+1, sub.Name
			if word != name { // punctuation ends the command
				break
			}
		}
		if command.Output != Local {
			words[last] = name + " -context=" + a.Context + words[last][len(name):]
		}
	}
	return strings.Join(words, " ")
}

// startsCommand reports whether word is the program's name after a quote, an indent, "run", a colon, a pipe or a variable.
// That excludes "kubectl exec POD -- vault".
func (a contextAdvice) startsCommand(before []string, word string) bool {
	name := word[strings.LastIndexAny(word, `"'`)+1:]
	if name != "vault" && name != a.program {
		return false
	}
	if isQuoted := name != word; isQuoted || len(before) == 0 {
		return isQuoted
	}

	previous := before[len(before)-1]
	isIndented := previous == "" && len(before) > 1
	return isIndented || strings.HasSuffix(previous, "run") || strings.TrimRight(previous, ":|=") != previous
}

// commandName returns the start of word that could be a command's name.
func commandName(word string) string {
	return strings.TrimSuffix(word, strings.TrimLeft(word, "abcdefghijklmnopqrstuvwxyz-"))
}
