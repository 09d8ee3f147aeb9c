// Package templatelimit bounds the memory and time of templates that users write. One tenant's template runs in a
// process that serves all tenants, and a few bytes of it can ask for any amount of output.
package templatelimit

import (
	"errors"
	"fmt"
	"strings"
	"text/template"
)

// ErrTooLong matches the error for a string that exceeds a Limit.
var ErrTooLong = errors.New("the result is longer")

// Limit is the length in bytes of the longest string that a template, or a function that it calls, may produce.
type Limit int

func (l Limit) exceeded() error { return fmt.Errorf("%w than %d KiB", ErrTooLong, l>>10) }

func (l Limit) Check(length int) error {
	if length > int(l) {
		return l.exceeded()
	}
	return nil
}

// Replace is strings.ReplaceAll with the string last, as in a pipeline. It checks the length before it allocates.
func (l Limit) Replace(old, replacement, s string) (string, error) {
	return l.Expand(s, old, replacement)
}

// Expand replaces placeholders in one pass. pairs is as for strings.NewReplacer.
func (l Limit) Expand(s string, pairs ...string) (string, error) {
	length := len(s)
	for i := 0; i < len(pairs); i += 2 {
		length += strings.Count(s, pairs[i]) * (len(pairs[i+1]) - len(pairs[i]))
	}
	if err := l.Check(length); err != nil {
		return "", err
	}

	if len(pairs) == 2 { // a Replacer would split runes at an empty placeholder
		return strings.ReplaceAll(s, pairs[0], pairs[1]), nil
	}
	return strings.NewReplacer(pairs...).Replace(s), nil
}

// CheckGrowth fails if expand would add more than the limit to all templates together. expand may be nil.
func (l Limit) CheckGrowth(templates []string, expand func(string) (string, bool)) error {
	growth := 0
	for _, text := range templates {
		if expand == nil || !strings.Contains(text, "{{") {
			continue
		}

		expanded, _ := expand(text)
		growth += max(0, len(expanded)-len(text))
		if growth > int(l) {
			return l.exceeded()
		}
	}
	return nil
}

// Execute returns the output of t, whose functions must come from Funcs. It does not bound loops or calls of templates.
func (l Limit) Execute(t *template.Template, data any) (string, error) {
	out := &output{limit: l}
	if err := t.Execute(out, data); err != nil {
		return "", err
	}
	return out.text.String(), nil
}

type output struct {
	limit Limit
	text  strings.Builder
}

func (o *output) Write(p []byte) (int, error) {
	if err := o.limit.Check(o.text.Len() + len(p)); err != nil {
		return 0, err
	}
	return o.text.Write(p)
}
