package cli

import (
	"cmp"
	"regexp"
	"strings"
)

// contextAdvice adds -context to the commands that a message suggests. Without it, they would go to the current context's server.
type contextAdvice struct {
	root    *command
	program string
	context string // "" unless the user selected one for this command
}

func newContextAdvice(c *call) contextAdvice {
	name := c.options.context
	if c.env(envContext) != "" { // it may be set for only this command
		name = cmp.Or(name, c.options.selection.name)
	}
	return contextAdvice{c.root, c.words[0], name}
}

// rewrite is for messages, never for secrets or other data.
func (a contextAdvice) rewrite(message string) string {
	if a.context == "" {
		return message
	}

	// A command follows a quote, an indent, "run", a colon, a pipe or a variable. That excludes "kubectl exec POD -- vault".
	suggestion := regexp.MustCompile(`((?:["']|  |run |[:|=] )(?:vault|` + regexp.QuoteMeta(a.program) + `))((?: [a-z][a-z-]*)+)`)

	return suggestion.ReplaceAllStringFunc(message, func(text string) string {
		parts := suggestion.FindStringSubmatch(text)
		found, words, _ := a.root.find(strings.Fields(parts[2]))
		if found.output == local {
			return text
		}

		command := parts[1] + " " + strings.Join(words, " ")
		return command + " -context=" + a.context + strings.TrimPrefix(text, command)
	})
}
