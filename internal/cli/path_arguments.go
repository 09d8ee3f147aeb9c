package cli

import (
	"context"
	"slices"
	"strings"
	"unicode"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli/lazyregexp"
)

// removalPath matches the writes that may delete or revoke what their path names. It needs no lookup, which could fail.
var removalPath = lazyregexp.New(`/(delete|destroy|revoke-prefix|revoke-force)/`)

// resolvePathArguments decides, before a command runs, whether a space at either end of a path is part of the name.
// Vault's CLI trims it and scripts rely on that, but "db" and "db " can both exist. Arguments that are not named here are exact.
func (c *call) resolvePathArguments(ctx context.Context) {
	switch strings.Join(c.words[1:], " ") {
	case "delete", "kv delete", "kv destroy", "kv metadata delete", "kv mv", "recover", "secrets disable", "auth disable", "audit disable":
		c.warnOfOuterSpace(c.flagText("mount"))
		c.warnOfOuterSpace(c.args[0])
	case "secrets move", "auth move":
		c.warnOfOuterSpace(c.args[0])
		c.args[1] = c.trimPath(c.args[1])

	case "read", "write", "patch", "list", "scan":
		if c.words[1] == "write" && removalPath().MatchString(c.args[0]) {
			c.warnOfOuterSpace(c.args[0])
			return
		}
		c.args[0] = c.resolveSecretPath(ctx, c.args[0])
	case "kv get", "kv put", "kv patch", "kv rollback", "kv undelete", "kv metadata get", "kv metadata put", "kv metadata patch",
		"policy explain", "policy who":
		c.resolveMountFlag(ctx)
		c.args[0] = c.resolveSecretPath(ctx, c.args[0])
	case "token capabilities":
		last := len(c.args) - 1
		c.args[last] = c.resolveSecretPath(ctx, c.args[last])

	case "kv list", "kv stale":
		c.resolveMountFlag(ctx)
		if len(c.args) > 0 && c.flagText("recursive") != "true" {
			c.args[0] = c.resolveSecretPath(ctx, c.args[0])
		}
	case "kv cp", "kv edit", "kv diff":
		c.resolveMountFlag(ctx)
	case "secrets enable", "auth enable", "audit enable", "login":
		c.trimFlags("path")
	case "ssh":
		c.trimFlags("mount-point", "host-key-mount-point")
	case "path-help", "secrets tune", "auth tune", "kv enable-versioning", "transit import", "transit import-version":
		c.args[0] = c.trimPath(c.args[0])
	case "pki health-check", "pki verify-sign", "pki list-intermediates", "pki issue", "pki reissue":
		for i, arg := range c.args {
			if isData := strings.ContainsAny(arg, "=@"); !isData {
				c.args[i] = c.trimPath(arg)
			}
		}
	case "agent generate-config":
		paths := *c.flags.Lookup("path").Value.(*values)
		for i := range paths {
			paths[i] = c.resolveSecretPath(ctx, paths[i])
		}
	}
}

// flagText returns a flag's value, or "" if the command has no such flag.
func (c *call) flagText(name string) string {
	if f := c.flags.Lookup(name); f != nil {
		return f.Value.String()
	}
	return ""
}

func (c *call) trimFlags(names ...string) {
	for _, name := range names {
		if c.given(name) {
			_ = c.flags.Set(name, c.trimPath(c.flagText(name))) // any text is valid
		}
	}
}

func hasTrimmableSpace(path string) bool {
	return cleanPath(path) != cleanPath(strings.TrimSpace(path))
}

func (c *call) trimPath(path string) string {
	if !hasTrimmableSpace(path) {
		return path
	}

	c.complain(ansiYellow, "WARNING! Ignoring the space at an end of a path. If it is part of the name, write "+shellWord(exactSpelling(path)))
	return strings.TrimSpace(path)
}

// resolveMountFlag trims -mount, unless a mount has exactly that name.
func (c *call) resolveMountFlag(ctx context.Context) {
	path := c.flagText("mount")
	if !hasTrimmableSpace(path) {
		return
	}

	if _, mount := c.findMount(ctx, cleanPath(path)); stringField(mount, "path") == mountPath(path) {
		c.warnOfOuterSpace(path)
		return
	}
	c.trimFlags("mount")
}

// resolveSecretPath is trimPath, unless a KV secret or folder has exactly that name. Only a path with such a space costs requests.
func (c *call) resolveSecretPath(ctx context.Context, path string) string {
	if hasTrimmableSpace(path) && c.existsInKV(ctx, cleanPath(c.flagText("mount")+"/"+cleanPath(path))) {
		c.warnOfOuterSpace(path)
		return path
	}
	return c.trimPath(path)
}

// findMount returns the mount of path, without data if it is unknown. Its client neither wraps nor only prints a request.
func (c *call) findMount(ctx context.Context, path string) (*api.Client, *api.Secret) {
	client, err := c.client()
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
func (c *call) existsInKV(ctx context.Context, path string) bool {
	client, mount := c.findMount(ctx, path)
	if strings.HasPrefix(stringField(mount, "path"), " ") && !c.given("mount") {
		return true // the space belongs to the mount
	}
	if !slices.Contains([]string{"kv", "generic", "cubbyhole", "ns_cubbyhole"}, stringField(mount, "type")) {
		return false
	}

	candidates := []string{path}
	options, _ := mount.Data["options"].(map[string]any)
	if options["version"] == "2" {
		target := kvTarget{mount: stringField(mount, "path"), v2: true}
		target.key = strings.TrimPrefix(path, target.mount)
		candidates = []string{target.path("metadata"), target.path("data")}
		if c.words[1] != "kv" { // the path may already have a section
			candidates = append(candidates, path)
		}
	}

	read := client.Logical().ReadWithContext
	if takesFolder := slices.Contains([]string{"list", "scan", "stale"}, c.words[len(c.words)-1]); takesFolder {
		read = client.Logical().ListWithContext
	}
	return slices.ContainsFunc(candidates, func(candidate string) bool {
		secret, err := read(ctx, candidate)
		return err == nil && secret != nil && len(secret.Data) > 0
	})
}

// exactSpelling returns a spelling of path that no command trims. A final slash alone would make it a folder for some commands.
func exactSpelling(path string) string {
	path = strings.Trim(path, lineSpace)
	if path != strings.TrimLeftFunc(path, unicode.IsSpace) {
		path = "/" + path
	}
	if path != strings.TrimRightFunc(path, unicode.IsSpace) {
		path += "/."
	}
	return path
}
