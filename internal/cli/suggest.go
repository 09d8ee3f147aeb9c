package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/usertext/spelling"
)

// synonyms are the commands and types that a word may stand for, although they are spelled differently.
func synonyms(word string) []string {
	meanings := map[string]string{
		"ls": "list", "rm": "delete", "remove": "delete disable", "delete": "disable revoke",
		"get": "read lookup", "read": "get lookup", "show": "get read lookup",
		"set": "put write", "put": "write", "write": "put", "create": "put write enable save", "add": "put write enable create",
		"mount": "enable", "unmount": "disable", "policies": "policy",
		"kv1": "kv", "kv2": "kv-v2", "k8s": "kubernetes", "k3s": "kubernetes", "password": "userpass", "tls": "cert pki", "stdout": "file",
		"db": "database", "postgres": "database", "postgresql": "database", "mysql": "database", "redis": "database",
		"kvv1": "kv", "kv-v1": "kv", "kv_v1": "kv", "kv-1": "kv",
	}
	return strings.Fields(meanings[strings.ToLower(word)])
}

// similarNames returns the names that typed may stand for.
func similarNames(typed string, names []string) []string {
	existing := slices.DeleteFunc(synonyms(typed), func(s string) bool { return !slices.Contains(names, s) })
	if len(existing) > 0 {
		return existing
	}
	return spelling.Closest(typed, names)
}

// unknownCommand describes args, which name none of the group's commands. It repeats only words that look like names.
func (c *Command) unknownCommand(path string, args []string) string {
	typed, _, _ := strings.Cut(args[0], "=")
	text := "Unknown command: " + path + " " + typed + "\n"
	if !spelling.IsName(typed) {
		text = "Unknown command (not shown, because it may be a secret).\n"
	}

	name := strings.TrimLeft(typed, "-")
	isTopLevel := c.Name == ""
	if isTopLevel && spelling.Closest(name, []string{"help", "version"}) != nil {
		typed = name
	}
	if strings.HasPrefix(typed, "-") {
		text += "Flags go after the command's name. "
	} else if meant := c.similarCommands(typed, args[1:]); len(meant) > 0 {
		return text + "\nDid you mean:\n" + strings.Join(Prefixed("    "+path+" ", meant), "\n")
	}
	return text + fmt.Sprintf("%q lists the commands.", path+" -h")
}

// similarCommands prefers the exact name in a subgroup, then a similar name in the group itself, then a similar name in a subgroup.
func (c *Command) similarCommands(typed string, rest []string) (meant []string) {
	if spelling.Closest(typed, []string{"help"}) != nil {
		return []string{"-h"}
	}

	paths := map[string][][]string{}
	c.indexByName(paths, nil)
	candidates := paths[typed]
	if candidates == nil {
		for _, name := range similarNames(typed, c.subNames()) {
			candidates = append(candidates, []string{name})
		}
	}
	if candidates == nil {
		for _, name := range similarNames(typed, SortedKeys(paths)) {
			candidates = append(candidates, paths[name]...)
		}
	}

	slices.SortStableFunc(candidates, func(a, b []string) int { return len(a) - len(b) })
	for _, path := range candidates {
		_, words, _ := c.Find(slices.Concat(path, rest)) // keeps subcommands, and drops arguments
		meant = append(meant, strings.Join(words, " "))
	}
	return meant[:min(len(meant), 4)]
}

// indexByName adds the path of every command below c to paths.
func (c *Command) indexByName(paths map[string][][]string, parent []string) {
	for _, sub := range c.Sub {
		if !sub.Absent {
			path := append(slices.Clone(parent), sub.Name)
			paths[sub.Name] = append(paths[sub.Name], path)
			sub.indexByName(paths, path)
		}
	}
}

func (c *Command) subNames() (names []string) {
	for _, sub := range c.Sub {
		if !sub.Absent {
			names = append(names, sub.Name)
		}
	}
	return names
}

// The built-in types are only for suggestions: the server decides what exists, because it may have plugins.
const (
	EngineTypes = "database, kubernetes, kv, kv-v2, ldap, pki, ssh, totp, transit"
	AuthTypes   = "approle, cert, github, jwt, kubernetes, ldap, oidc, userpass"
	AuditTypes  = "file, http, socket, syslog"
)

// LoginMethods returns the built-in values of "login -method".
func LoginMethods() []string { return strings.Split(AuthTypes+", token", ", ") }

// SuggestMethod adds a suggestion to a refused login. The server does not tell an anonymous client whether the method exists.
func SuggestMethod(err error, typed string) error {
	if _, refused := errors.AsType[*api.ResponseError](err); !refused {
		return err
	}

	meant := similarNames(typed, LoginMethods())
	if meant == nil || slices.Contains(meant, typed) {
		return err
	}
	return fmt.Errorf("%w\n\nDid you mean -method=%s?", err, strings.Join(meant, " or "))
}

// SuggestType adds a suggestion to err, if err says that the server does not know the type.
func SuggestType(err error, typed, types string) error {
	names := strings.Split(types, ", ")
	text := err.Error()
	cause, _, _ := strings.Cut(text, "; add it") // the server's advice to register a plugin
	unknownPlugin := strings.HasSuffix(strings.TrimSpace(cause), "not found in the catalog: "+typed) && !slices.Contains(names, typed)
	// By default, a server refuses every audit type except file with the same error, whether or not the type exists.
	unknownDevice := types == AuditTypes && strings.Contains(text, "audit device") && !slices.Contains(names, typed)
	if !unknownPlugin && !unknownDevice {
		return err
	}

	if meant := similarNames(typed, names); meant != nil {
		if cause != text {
			err = errors.New(cause)
		}
		return fmt.Errorf("%w\n\nDid you mean %s?", err, strings.Join(meant, " or "))
	}
	return fmt.Errorf("%w\n\nBuilt-in types: %s", err, types)
}
