package plugin

import (
	"context"
	"fmt"
	"slices"
	"strings"

	vault "github.com/hashicorp/vault/api"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// generatedKey is one entry in a VaultSecret's generate list.
type generatedKey struct {
	source, key string
	policyPath  string // API path that generates the value
}

func generatedKeys(object *unstructured.Unstructured) []generatedKey {
	parts, _, _ := unstructured.NestedSlice(object.Object, "spec", "sources")
	if one, found, _ := unstructured.NestedMap(object.Object, "spec", "source"); found {
		parts = append(parts, one)
	}

	var keys []generatedKey
	for _, each := range parts {
		part, _ := each.(map[string]any)
		entries, _, _ := unstructured.NestedSlice(part, "generate")
		for _, each := range entries {
			entry, _ := each.(map[string]any)
			keys = append(keys, generatedKey{
				source:     strings.Trim(text(part, "kv", "path"), "/"),
				key:        text(entry, "key"),
				policyPath: "sys/policies/password/" + text(entry, "passwordPolicy") + "/generate",
			})
		}
	}
	return keys
}

// missingKeys returns the generated keys of source that are not in data.
func missingKeys(object *unstructured.Unstructured, source string, data map[string]any) []generatedKey {
	return slices.DeleteFunc(generatedKeys(object), func(g generatedKey) bool {
		_, found := data[g.key]
		return g.source != source || found
	})
}

// tryGenerate checks the capabilities that generate needs for a source. It needs none once all keys exist.
func (w *walk) tryGenerate(ctx context.Context, client *vault.Client, at *account, source, path string) {
	if len(missingKeys(w.object, source, nil)) == 0 {
		return
	}

	data, err := read(ctx, client, w.object, source)
	if err != nil {
		return // the read check reports it
	}

	for _, missing := range missingKeys(w.object, source, data) {
		write := "update"
		if data == nil {
			write = "create"
		}
		for _, need := range [][2]string{{missing.policyPath, "read"}, {path, write}} {
			able, err := client.Sys().CapabilitiesSelfWithContext(ctx, need[0])
			if err != nil {
				w.note(fmt.Sprintf("cannot check the token's capabilities on %s: %s", need[0], says(err)))
			} else if !slices.Contains(able, need[1]) && !slices.Contains(able, "root") {
				w.haltDenied(ctx, client, at, need[0], need[1],
					fmt.Sprintf("to generate key %s, role %s needs a policy with path %q { capabilities = [%q] }", missing.key, at.role, need[0], need[1]))
			}
		}
	}
}
