package cli

import (
	"context"
	"flag"
	"net/http"
	"slices"
	"strings"

	"github.com/hashicorp/vault/api"
)

// A Source lists the values that may complete typed. It returns nil if it fails.
type Source func(ctx context.Context, c *Call, typed string) []string

// offeringValue is a flag's value, with what completion offers for it.
type offeringValue struct {
	flag.Value
	source Source
}

// Offer names the values that complete a declared flag. It does not restrict what the flag accepts.
// Without an offer, a flag completes file names if its help calls the value a `file`, `directory` or `path`.
func Offer(f *flag.FlagSet, name string, values ...string) { OfferFrom(f, name, fixed(values...)) }

// OfferFrom is Offer for values that must be looked up.
func OfferFrom(f *flag.FlagSet, name string, source Source) {
	declared := f.Lookup(name)
	declared.Value = offeringValue{declared.Value, source}
}

// declaredValue returns the value that a flag was declared with.
func declaredValue(f *flag.Flag) flag.Value {
	if offering, ok := f.Value.(offeringValue); ok {
		return offering.Value
	}
	return f.Value
}

func fixed(values ...string) Source {
	return func(context.Context, *Call, string) []string { return values }
}

func savedContexts(_ context.Context, c *Call, _ string) []string {
	file, err := c.ContextDir().Load()
	if err != nil {
		return nil
	}
	return SortedKeys(file.Contexts)
}

func selectableContexts(ctx context.Context, c *Call, typed string) []string {
	return append(savedContexts(ctx, c, typed), NoContext)
}

// completionClient returns nil unless the user has selected a server.
func completionClient(c *Call) *api.Client {
	c.Options.WrapTTL = TTL{}
	client, err := c.Client()
	if err != nil {
		return nil
	}
	if c.Options.Address == "" && c.Options.AgentAddress == "" {
		return nil
	}

	client.SetMaxRetries(0)
	client.SetMFACreds(nil) // a passcode works only once
	return client
}

// Policies is the Source of policy names.
func Policies(ctx context.Context, c *Call, _ string) []string {
	client := completionClient(c)
	if client == nil {
		return nil
	}

	names, _ := client.Sys().ListPoliciesWithContext(ctx)
	return names
}

// mountTable has the paths of the mounts that the token may see.
type mountTable struct{ engines, kv, auth []string }

func readMounts(ctx context.Context, client *api.Client) (table mountTable) {
	if client == nil {
		return table
	}

	response, err := client.Logical().ReadWithContext(ctx, "sys/internal/ui/mounts")
	if err != nil || response == nil {
		return table
	}

	engines, _ := response.Data["secret"].(map[string]any)
	methods, _ := response.Data["auth"].(map[string]any)
	table.engines, table.auth = SortedKeys(engines), SortedKeys(methods)
	for _, path := range table.engines {
		mount, _ := engines[path].(map[string]any)
		if mount["type"] == "kv" || mount["type"] == "generic" {
			table.kv = append(table.kv, path)
		}
	}
	return table
}

func engineMounts(ctx context.Context, c *Call, _ string) []string {
	return readMounts(ctx, completionClient(c)).engines
}

func authMounts(ctx context.Context, c *Call, _ string) []string {
	return readMounts(ctx, completionClient(c)).auth
}

// KVMounts is the Source of the paths of KV engines.
func KVMounts(ctx context.Context, c *Call, _ string) []string {
	return readMounts(ctx, completionClient(c)).kv
}

// KVPaths is the Source of secrets and folders, within -mount if that was typed.
func KVPaths(ctx context.Context, c *Call, typed string) []string {
	client := completionClient(c)
	if client == nil {
		return nil
	}

	mount, folder := c.flagText("mount"), folderOf(typed)
	if mount == "" {
		if mounts := mountsBelow(readMounts(ctx, client).kv, folder); len(mounts) > 0 {
			return mounts
		}
	}

	target, err := ResolveKV(ctx, c, client, mount, folder)
	if err != nil {
		return nil
	}
	return Prefixed(folder, listKeys(ctx, client, target.APIPath("metadata"), target.APIPath("data")))
}

// apiPaths is the Source of paths as the API has them.
func apiPaths(ctx context.Context, c *Call, typed string) []string {
	client := completionClient(c)
	if client == nil {
		return nil
	}

	table, folder := readMounts(ctx, client), folderOf(typed)
	mounts := mountsBelow(slices.Concat(table.engines, Prefixed("auth/", table.auth)), folder)
	if len(mounts) > 0 || folder == "" {
		return mounts
	}
	return Prefixed(folder, listKeys(ctx, client, CleanPath(folder)))
}

func folderOf(typed string) string { return typed[:strings.LastIndex(typed, "/")+1] }

// mountsBelow returns the mounts that folder leads to, such as team/kv/ for team/.
func mountsBelow(mounts []string, folder string) []string {
	return slices.DeleteFunc(mounts, func(mount string) bool { return mount == folder || !strings.HasPrefix(mount, folder) })
}

// listKeys lists path. If that is denied, it returns what the token's policies name below path, or below its aliases.
func listKeys(ctx context.Context, client *api.Client, path string, aliases ...string) []string {
	response, err := client.Logical().ListWithContext(ctx, path)
	if IsStatus(err, http.StatusForbidden) {
		return keysInPolicies(ctx, client, append(aliases, path))
	}
	if err != nil || response == nil {
		return nil
	}
	return Strings(response.Data["keys"])
}
