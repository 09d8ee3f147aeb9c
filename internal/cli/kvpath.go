package cli

import (
	"context"
	"flag"
	"strings"

	"github.com/hashicorp/vault/api"
)

func mountFlag(f *flag.FlagSet, mount *string) {
	f.StringVar(mount, "mount", "", "`Path` where the engine is mounted. The argument is then the secret's path within that mount. "+
		"Without this flag, the argument is the mount path followed by the secret's path.")
}

// kvTarget is a secret, or a folder of them, in a KV engine.
type kvTarget struct {
	mount string // with a slash at the end; empty if the server did not tell
	key   string
	v2    bool
}

// path is where the API has a section of the target. Version 1 has no sections.
func (t kvTarget) path(section string) string {
	if !t.v2 {
		return cleanPath(t.mount + t.key)
	}
	return cleanPath(t.mount + section + "/" + t.key)
}

// requireV2 refuses what only version 2 can do.
func (t kvTarget) requireV2(what string) error {
	if t.v2 {
		return nil
	}
	return usagef("%s needs KV version 2, but %s is version 1. To upgrade the engine, run \"vault kv enable-versioning %s\"",
		what, cleanPath(t.mount), shellWord(exactSpelling(cleanPath(t.mount))))
}

func (t kvTarget) child(name string) kvTarget {
	t.key = strings.TrimPrefix(t.key+"/"+name, "/")
	return t
}

// resolveKV asks the server which engine the argument lies in, and splits it there.
func resolveKV(ctx context.Context, c *call, client *api.Client, mount, arg string) (kvTarget, error) {
	full := cleanPath(arg)
	ask := full
	if mount != "" {
		ask = cleanPath(mount)
		full = cleanPath(ask + "/" + full)
	}
	if full == "" {
		return kvTarget{}, usagef("The path is empty: name a secret, such as secret/app")
	}
	answer, err := preflight(ctx, client, ask)
	if err != nil {
		return kvTarget{}, err
	}
	if answer == nil {
		return kvTarget{key: full}, nil // a server that does not tell has no version 2
	}
	target := kvTarget{key: full}
	target.mount, _ = answer.Data["path"].(string)
	if options, ok := answer.Data["options"].(map[string]any); ok {
		target.v2 = options["version"] == "2"
	}
	target.key = strings.TrimPrefix(strings.TrimPrefix(full+"/", target.mount), "/")
	target.key = strings.TrimSuffix(target.key, "/")
	return target, nil
}

// preflight reads what is mounted at path. It is sent plainly even where the command's own request is to be
// wrapped or described.
func preflight(ctx context.Context, client *api.Client, path string) (*api.Secret, error) {
	curl, policy, wrap := client.OutputCurlString(), client.OutputPolicy(), client.CurrentWrappingLookupFunc()
	client.SetOutputCurlString(false)
	client.SetOutputPolicy(false)
	client.SetWrappingLookupFunc(func(_, _ string) string { return "" })
	defer func() {
		client.SetOutputCurlString(curl)
		client.SetOutputPolicy(policy)
		client.SetWrappingLookupFunc(wrap)
	}()
	secret, err := client.Logical().ReadWithContext(ctx, "sys/internal/ui/mounts/"+path)
	return secret, err // the error is the API's own text: nothing was attempted yet that could be named
}
