package cli

import (
	"context"
	"slices"
	"strings"
	"unicode"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/lazyregexp"
)

// removalPath matches the writes that may delete or revoke what their path names. It needs no lookup, which could fail.
var removalPath = lazyregexp.New(`/(delete|destroy|revoke-prefix|revoke-force)/`)

// resolvePathArguments decides, before a command runs, whether a space at either end of a path is part of the name.
// Vault's CLI trims it and scripts rely on that, but "db" and "db " can both exist. Arguments that are not named here are exact.
func (c *Call) resolvePathArguments(ctx context.Context) {
	switch strings.Join(c.Words[1:], " ") {
	case "delete", "kv delete", "kv destroy", "kv metadata delete", "kv mv", "recover", "secrets disable", "auth disable", "audit disable":
		c.WarnOfOuterSpace(c.flagText("mount"))
		c.WarnOfOuterSpace(c.Args[0])
	case "secrets move", "auth move":
		c.WarnOfOuterSpace(c.Args[0])
		c.Args[1] = c.trimPath(c.Args[1])

	case "read", "write", "patch", "list", "scan":
		if c.Words[1] == "write" && removalPath().MatchString(c.Args[0]) {
			c.WarnOfOuterSpace(c.Args[0])
			return
		}
		c.Args[0] = c.ResolveSecretPath(ctx, c.Args[0])
	case "kv get", "kv put", "kv patch", "kv rollback", "kv undelete", "kv metadata get", "kv metadata put", "kv metadata patch",
		"kv history", "kv uses", "policy explain", "policy who":
		c.resolveMountFlag(ctx)
		c.Args[0] = c.ResolveSecretPath(ctx, c.Args[0])
	case "token capabilities":
		last := len(c.Args) - 1
		c.Args[last] = c.ResolveSecretPath(ctx, c.Args[last])

	case "kv list", "kv stale":
		c.resolveMountFlag(ctx)
		if len(c.Args) > 0 && c.flagText("recursive") != "true" {
			c.Args[0] = c.ResolveSecretPath(ctx, c.Args[0])
		}
	case "kv cp", "kv edit", "kv diff":
		c.resolveMountFlag(ctx)
	case "secrets enable", "auth enable", "audit enable", "login":
		c.trimFlags("path")
	case "ssh":
		c.trimFlags("mount-point", "host-key-mount-point")
	case "path-help", "secrets tune", "auth tune", "kv enable-versioning", "transit import", "transit import-version":
		c.Args[0] = c.trimPath(c.Args[0])
	case "pki health-check", "pki verify-sign", "pki list-intermediates", "pki issue", "pki reissue":
		for i, arg := range c.Args {
			if isData := strings.ContainsAny(arg, "=@"); !isData {
				c.Args[i] = c.trimPath(arg)
			}
		}
	case "agent generate-config":
		paths := *declaredValue(c.Flags.Lookup("path")).(*Values)
		for i := range paths {
			paths[i] = c.ResolveSecretPath(ctx, paths[i])
		}
	}
}

// flagText returns a flag's value, or "" if the command has no such flag.
func (c *Call) flagText(name string) string {
	if f := c.Flags.Lookup(name); f != nil {
		return f.Value.String()
	}
	return ""
}

func (c *Call) trimFlags(names ...string) {
	for _, name := range names {
		if c.Given(name) {
			_ = c.Flags.Set(name, c.trimPath(c.flagText(name))) // any text is valid
		}
	}
}

func hasTrimmableSpace(path string) bool {
	return CleanPath(path) != CleanPath(strings.TrimSpace(path))
}

func (c *Call) trimPath(path string) string {
	if !hasTrimmableSpace(path) {
		return path
	}

	c.Warn("WARNING! Ignoring the space at an end of a path. If it is part of the name, write " + ShellWord(exactSpelling(path)))
	return strings.TrimSpace(path)
}

// resolveMountFlag trims -mount, unless a mount has exactly that name.
func (c *Call) resolveMountFlag(ctx context.Context) {
	path := c.flagText("mount")
	if !hasTrimmableSpace(path) {
		return
	}

	if _, mount := c.findMount(ctx, CleanPath(path)); StringField(mount, "path") == MountPath(path) {
		c.WarnOfOuterSpace(path)
		return
	}
	c.trimFlags("mount")
}

// ResolveSecretPath is trimPath, unless a KV secret or folder has exactly that name. Only a path with such a space costs requests.
func (c *Call) ResolveSecretPath(ctx context.Context, path string) string {
	if hasTrimmableSpace(path) && c.existsInKV(ctx, CleanPath(c.flagText("mount")+"/"+CleanPath(path))) {
		c.WarnOfOuterSpace(path)
		return path
	}
	return c.trimPath(path)
}

// findMount returns the mount of path, without data if it is unknown. Its client neither wraps nor only prints a request.
func (c *Call) findMount(ctx context.Context, path string) (*api.Client, *api.Secret) {
	client, err := c.Client()
	if err != nil {
		return nil, &api.Secret{} // the command reports it
	}
	client.SetOutputCurlString(false)
	client.SetOutputPolicy(false)
	client.SetWrappingLookupFunc(func(_, _ string) string { return "" })
	client.SetMFACreds(nil) // a passcode works only once

	mount, err := preflight(ctx, client, path)
	if err != nil || mount == nil {
		return nil, &api.Secret{}
	}
	return client, mount
}

// existsInKV reports whether the token can see path in a KV engine. It reads from no other engine, where that could create credentials.
func (c *Call) existsInKV(ctx context.Context, path string) bool {
	client, mount := c.findMount(ctx, path)
	if strings.HasPrefix(StringField(mount, "path"), " ") && !c.Given("mount") {
		return true // the space belongs to the mount
	}
	if !slices.Contains([]string{"kv", "generic", "cubbyhole", "ns_cubbyhole"}, StringField(mount, "type")) {
		return false
	}

	candidates := []string{path}
	if target := MountOf(mount.Data); target.V2 {
		target.Key = strings.TrimPrefix(path, target.Mount)
		candidates = []string{target.APIPath("metadata"), target.APIPath("data")}
		if c.Words[1] != "kv" { // the path may already have a section
			candidates = append(candidates, path)
		}
	}

	read := client.Logical().ReadWithContext
	if takesFolder := slices.Contains([]string{"list", "scan", "stale"}, c.Words[len(c.Words)-1]); takesFolder {
		read = client.Logical().ListWithContext
	}
	return slices.ContainsFunc(candidates, func(candidate string) bool {
		secret, err := read(ctx, candidate)
		return err == nil && secret != nil && len(secret.Data) > 0
	})
}

// exactSpelling returns a spelling of path that no command trims. A final slash alone would make it a folder for some commands.
func exactSpelling(path string) string {
	path = strings.Trim(path, LineSpace)
	if path != strings.TrimLeftFunc(path, unicode.IsSpace) {
		path = "/" + path
	}
	if path != strings.TrimRightFunc(path, unicode.IsSpace) {
		path += "/."
	}
	return path
}
