package cli

import (
	"cmp"
	"regexp"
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

// Rewrite is for messages, never for secrets or other data.
func (a contextAdvice) Rewrite(message string) string {
	if a.Context == "" {
		return message
	}

	// A command follows a quote, an indent, "run", a colon, a pipe or a variable. That excludes "kubectl exec POD -- vault".
	suggestion := regexp.MustCompile(`((?:["']|  |run |[:|=] )(?:vault|` + regexp.QuoteMeta(a.program) + `))((?: [a-z][a-z-]*)+)`)

	return suggestion.ReplaceAllStringFunc(message, func(text string) string {
		parts := suggestion.FindStringSubmatch(text)
		found, words, _ := a.root.Find(strings.Fields(parts[2]))
		if found.Output == Local {
			return text
		}

		command := parts[1] + " " + strings.Join(words, " ")
		return command + " -context=" + a.Context + strings.TrimPrefix(text, command)
	})
}
