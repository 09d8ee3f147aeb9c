package kubectl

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

// checkGenerate checks the capabilities that generate needs for a source. It needs none once all keys exist.
func (w *walk) checkGenerate(ctx context.Context, client *vault.Client, at *account, source, path string) {
	if generatesKeys := len(missingKeys(w.object, source, nil)) > 0; !generatesKeys {
		return
	}

	data, err := read(ctx, client, w.object, source)
	if err != nil {
		return // the read check reports it
	}

	write := "update"
	if data == nil {
		write = "create"
	}
	for _, missing := range missingKeys(w.object, source, data) {
		w.checkGenerateCapability(ctx, client, at, missing.key, missing.policyPath, "read")
		w.checkGenerateCapability(ctx, client, at, missing.key, path, write)
	}
}

// checkGenerateCapability halts the walk if the token lacks a capability that it needs to generate key.
func (w *walk) checkGenerateCapability(ctx context.Context, client *vault.Client, at *account, key, path, capability string) {
	granted, err := client.Sys().CapabilitiesSelfWithContext(ctx, path)
	if err != nil {
		w.note(fmt.Sprintf("cannot check the token's capabilities on %s: %s", path, says(err)))
		return
	}
	if slices.Contains(granted, capability) || slices.Contains(granted, "root") {
		return
	}

	w.haltDenied(ctx, client, at, path, capability,
		fmt.Sprintf("to generate key %s, role %s needs a policy with path %q { capabilities = [%q] }", key, at.role, path, capability))
}
