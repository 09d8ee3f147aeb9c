package cli

import (
	"context"
	"strings"
)

// resolvePathArguments decides, before a command runs, whether a space at either end of a path is part of the name.
// Vault's CLI trims it and scripts rely on that, but "db" and "db " can both exist. Arguments that are not named here are exact.
func (c *call) resolvePathArguments(ctx context.Context) error {
	r := &pathResolver{call: c}
	switch command := strings.Join(c.words[1:], " "); command {
	case "delete", "kv delete", "kv destroy", "kv metadata delete", "secrets disable", "auth disable", "audit disable":
		c.warnOfOuterSpace(c.flagText("mount"))
		c.warnOfOuterSpace(c.args[0])
	case "kv mv":
		c.warnOfOuterSpace(c.flagText("mount"))
	case "secrets move", "auth move":
		c.warnOfOuterSpace(c.args[0])
		r.arg(ctx, 1, r.mountEntry(command))

	case "read":
		r.arg(ctx, 0, r.apiEntry)
	case "list", "scan":
		r.arg(ctx, 0, r.apiFolder)
	case "write", "patch", "transit import", "transit import-version":
		r.overwrites = true
		r.arg(ctx, 0, r.apiEntry)

	case "kv get", "kv metadata get":
		r.flag(ctx, "mount", r.mount)
		r.arg(ctx, 0, r.kvEntry)
	case "kv put", "kv patch", "kv rollback", "kv undelete", "kv metadata put", "kv metadata patch":
		r.overwrites = true
		r.flag(ctx, "mount", r.mount)
		r.arg(ctx, 0, r.kvEntry)
	case "kv list":
		r.flag(ctx, "mount", r.mount)
		if c.flagText("recursive") != "true" {
			r.arg(ctx, 0, r.kvFolder)
		}
	case "kv cp", "kv edit", "kv diff":
		r.overwrites = command != "kv diff"
		r.flag(ctx, "mount", r.mount)
	case "kv stale", "policy explain", "policy who":
		r.flag(ctx, "mount", r.mount)
		r.arg(ctx, 0, r.entryOrFolder)
	case "recover":
		r.overwrites = c.flagText("dry-run") != "true"
		r.flag(ctx, "mount", r.mount)
		r.flag(ctx, "from", r.recoverable)
		if c.given("from") {
			r.arg(ctx, 0, r.liveEntry)
		} else {
			r.arg(ctx, 0, r.recoverable)
		}
	case "agent generate-config":
		paths := *c.flags.Lookup("path").Value.(*values)
		for i := range paths {
			paths[i] = r.resolve(ctx, paths[i], r.kvEntry)
		}

	case "secrets enable", "auth enable":
		r.flag(ctx, "path", r.mountEntry(command))
	case "secrets tune", "auth tune", "kv enable-versioning":
		r.overwrites = true
		r.arg(ctx, 0, r.mountEntry(command))
	case "ssh":
		r.flag(ctx, "mount-point", r.mount)
		r.flag(ctx, "host-key-mount-point", r.mount)
	case "pki health-check", "pki verify-sign", "pki list-intermediates", "pki issue", "pki reissue":
		for i, arg := range c.args {
			if isData := strings.ContainsAny(arg, "=@"); !isData {
				r.arg(ctx, i, r.apiEntry)
			}
		}

	case "login", "audit enable": // there is no token to check with, or no existing entry to reach
		return c.flags.Lookup("path").Value.Set(strings.TrimSpace(c.flagText("path")))
	case "path-help", "token capabilities": // the response would be the same
		last := len(c.args) - 1
		c.args[last] = strings.TrimSpace(c.args[last])
	}
	return r.err
}

// flagText returns a flag's value, or "" if the command has no such flag.
func (c *call) flagText(name string) string {
	if f := c.flags.Lookup(name); f != nil {
		return f.Value.String()
	}
	return ""
}

// A pathLookup reports whether a path is meant exactly, which is usually whether it exists. It has no side effects.
// An error means that it cannot tell.
type pathLookup func(ctx context.Context, path string) (bool, error)

// pathResolver chooses between the exact and the trimmed spelling of a command's paths.
type pathResolver struct {
	*call
	pathProbe
	overwrites bool  // a wrong guess could replace data
	err        error // ends the command
}

func (r *pathResolver) arg(ctx context.Context, i int, isExact pathLookup) {
	if i < len(r.args) {
		r.args[i] = r.resolve(ctx, r.args[i], isExact)
	}
}

func (r *pathResolver) flag(ctx context.Context, name string, isExact pathLookup) {
	given := r.flagText(name)
	if path := r.resolve(ctx, given, isExact); path != given {
		r.err = r.flags.Set(name, path)
	}
}

// resolve returns arg, or arg without white space at its ends. It sends requests only if those are different paths.
func (r *pathResolver) resolve(ctx context.Context, arg string, isExact pathLookup) string {
	trimmed := strings.TrimSpace(arg)
	if r.err != nil || cleanPath(arg) == cleanPath(trimmed) {
		return arg
	}
	if r.err = r.connect(r.call); r.err != nil {
		return arg
	}

	exact, err := isExact(ctx, cleanPath(arg))
	if exact {
		r.warnOfOuterSpace(arg)
		return arg
	}

	spellings := "Write " + shellWord(trimmed) + " for the name without the space, or " + shellWord(exactSpelling(arg)) + " for the name with it."
	if err != nil && r.overwrites && !r.options.policy {
		r.err = answerf("Nothing was written, because it is unclear whether the space at an end of %q is part of the name. %s\n\n%w", arg, spellings, err)
		return arg
	}
	r.complain(ansiYellow, "WARNING! Ignoring the space at an end of a path. "+spellings)
	return trimmed
}

// exactSpelling returns a spelling of path that no command trims. A final slash alone would make it a folder for some commands.
func exactSpelling(path string) string {
	path = strings.Trim(path, lineSpace)
	if strings.HasPrefix(path, " ") {
		path = "/" + path
	}
	if strings.HasSuffix(path, " ") {
		path += "/."
	}
	return path
}

// resolveSecretPath is for the paths of "run", which are parts of flags and of files.
func (c *call) resolveSecretPath(ctx context.Context, path string) (string, error) {
	r := &pathResolver{call: c}
	path = r.resolve(ctx, path, r.entry)
	return cleanPath(path), r.err
}
