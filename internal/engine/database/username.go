package database

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"text/template"
	"uuid"

	"github.com/strongroom/strongroom/internal/engine/nametemplate"
)

const (
	// defaultTemplate is Vault's for PostgreSQL.
	defaultTemplate = `{{ printf "v-%s-%s-%s-%s" (.DisplayName | truncate 8) (.RoleName | truncate 8) (random 20) (unix_time) | truncate 63 }}`
	minRandom       = 8   // characters that keep a truncated name unique
	maxName         = 63  // bytes: PostgreSQL cuts longer names off, and knows the user by another
	maxProbe        = 256 // characters: the most that the real "random" returns
)

// parseTemplate reads a username_template; "" is the default.
func parseTemplate(text string) (*template.Template, error) {
	return nametemplate.Parse(cmp.Or(text, defaultTemplate))
}

// username generates a name for a caller and a role, by the template of c or else that of its kind.
func (c *connection) username(k kind, displayName, role string) (string, error) {
	limit := cmp.Or(k.maxName, maxName)
	t, err := parseTemplate(cmp.Or(c.Template, k.template))
	if err != nil {
		return "", fmt.Errorf("username_template: %w", err)
	}
	data := struct{ DisplayName, RoleName string }{plain(displayName), plain(role)}
	name, err := nametemplate.Execute(t, data)
	if err == nil && k.keepUnique && len(name) > minRandom && lostRandomPart(t, data, len(name)) {
		name = name[:len(name)-minRandom] + strings.ToLower(rand.Text()[:minRandom])
	}
	switch {
	case err != nil:
		return "", fmt.Errorf("username_template cannot be executed: %.500s", err)
	case name == "":
		return "", errors.New("username_template generates an empty name: every branch, including else, must generate one")
	case len(name) > limit:
		return "", fmt.Errorf("username_template generates a name of %d bytes, but the length must be 1 to %d: add \"| truncate %[2]d\" to the template to shorten the name", len(name), limit)
	case unquotable(name):
		return "", errors.New("username_template: " + quotable)
	}
	return name, nil
}

// lostRandomPart reports whether t truncates the whole name, which has that length, and keeps fewer than minRandom
// random characters. It counts them by rendering t with two different constants in their place, so it changes t.
func lostRandomPart(t *template.Template, data any, length int) bool {
	truncated := false
	probe := func(digit string) string {
		// A condition can take a branch that the real name did not, so n is unchecked. An error counts as no random part.
		name, _ := nametemplate.Execute(t.Funcs(template.FuncMap{
			"random": func(n int) string { return strings.Repeat(digit, min(n, maxProbe)) },
			"uuid":   func() string { return strings.Repeat(digit, len(uuid.Nil().String())) },
			"truncate": func(n int, s string) string {
				truncated = truncated || len(s) > n && n >= length
				return s[:min(n, len(s))]
			},
		}), data)
		return name
	}
	a, b, random := probe("1"), probe("2"), 0
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			random++
		}
	}
	return truncated && random < minRandom
}

// plain is text with what a name of a user should not hold replaced: callers choose
// what they are called, and it must not end the quotes that it stands in.
func plain(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9', strings.ContainsRune("-_.@+", r):
			return r
		}
		return '_'
	}, text)
}
