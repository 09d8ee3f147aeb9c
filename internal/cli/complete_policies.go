package cli

import (
	"context"
	"slices"
	"strings"

	"github.com/hashicorp/vault/api"
)

// keysInPolicies returns the segments that follow one of the folders in the token's rules. As in a list, a subfolder ends in a slash.
func keysInPolicies(ctx context.Context, client *api.Client, folders []string) []string {
	acl, err := DataOf(client.Logical().ReadWithContext(ctx, "sys/internal/ui/resultant-acl"))
	if err != nil {
		return nil
	}
	if namespace := CleanPath(client.Namespace()); namespace != "" { // Vault's rules start with the namespace
		folders = slices.Concat(folders, Prefixed(namespace+"/", folders))
	}

	keys := map[string]bool{}
	for _, rule := range grantedPaths(acl) {
		for _, folder := range folders {
			if key, ok := keyBelow(rule, folder); ok {
				keys[key] = true
			}
		}
	}

	// Beside team/*, a rule for team usually only allows listing that folder.
	return slices.DeleteFunc(SortedKeys(keys), func(key string) bool { return keys[key+"/"] })
}

// grantedPaths returns the paths of the rules that do not deny, as a policy spells them.
func grantedPaths(acl map[string]any) (paths []string) {
	for _, kind := range []string{"exact_paths", "glob_paths"} {
		rules, _ := acl[kind].(map[string]any)
		for path, value := range rules {
			rule, _ := value.(map[string]any)
			if slices.Contains(Strings(rule["capabilities"]), "deny") {
				continue
			}

			// The server drops a final "*". A rule with a "+" is a glob even without one.
			if kind == "glob_paths" && !slices.Contains(strings.Split(path, "/"), "+") {
				path += "*"
			}
			paths = append(paths, path)
		}
	}
	return paths
}

// keyBelow returns the segment that follows folder in a rule's path, unless that has a wildcard.
func keyBelow(rule, folder string) (key string, ok bool) {
	for want := range strings.SplitSeq(folder, "/") {
		segment, rest, _ := strings.Cut(rule, "/")
		if segment != want && segment != "+" {
			return "", false
		}
		rule = rest
	}

	key, _, isFolder := strings.Cut(rule, "/")
	if slices.Contains([]string{"", "+", ".", ".."}, key) || strings.HasSuffix(key, "*") {
		return "", false
	}
	if isFolder {
		key += "/"
	}
	return key, true
}
