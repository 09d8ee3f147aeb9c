package cli

import (
	"context"
	"flag"
	"strings"

	"github.com/hashicorp/vault/api"
)

func MountFlag(f *flag.FlagSet, mount *string) {
	f.StringVar(mount, "mount", "", "`Path` where the engine is mounted. The argument is then the secret's path within that mount. "+
		"Without this flag, the argument is the mount path followed by the secret's path.")
}

// KVTarget is a secret, or a folder of them, in a KV engine.
type KVTarget struct {
	Mount string // with a slash at the end; empty if the server did not tell
	Key   string
	V2    bool
}

// Path is where the API has a section of the target. Version 1 has no sections.
func (t KVTarget) Path(section string) string {
	if !t.V2 {
		return CleanPath(t.Mount + t.Key)
	}
	return CleanPath(t.Mount + section + "/" + t.Key)
}

// RequireV2 refuses what only version 2 can do.
func (t KVTarget) RequireV2(what string) error {
	if t.V2 {
		return nil
	}
	return Usagef("%s needs KV version 2, but %s is version 1. To upgrade the engine, run \"vault kv enable-versioning %s\"",
		what, CleanPath(t.Mount), ShellWord(exactSpelling(CleanPath(t.Mount))))
}

func (t KVTarget) Child(name string) KVTarget {
	t.Key = strings.TrimPrefix(t.Key+"/"+name, "/")
	return t
}

// ResolveKV asks the server which engine the argument lies in, and splits it there.
func ResolveKV(ctx context.Context, c *Call, client *api.Client, mount, arg string) (KVTarget, error) {
	full := CleanPath(arg)
	ask := full
	if mount != "" {
		ask = CleanPath(mount)
		full = CleanPath(ask + "/" + full)
	}
	if full == "" {
		return KVTarget{}, Usagef("The path is empty: name a secret, such as secret/app")
	}
	answer, err := preflight(ctx, client, ask)
	if err != nil {
		return KVTarget{}, err
	}
	if answer == nil {
		return KVTarget{Key: full}, nil // a server that does not tell has no version 2
	}
	target := KVTarget{Key: full}
	target.Mount, _ = answer.Data["path"].(string)
	if options, ok := answer.Data["options"].(map[string]any); ok {
		target.V2 = options["version"] == "2"
	}
	target.Key = strings.TrimPrefix(strings.TrimPrefix(full+"/", target.Mount), "/")
	target.Key = strings.TrimSuffix(target.Key, "/")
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
