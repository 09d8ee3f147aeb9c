package kubectl

import (
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// plural returns a kind's resource name in the Kubernetes API.
func plural(kind string) string {
	if kind == "VaultPolicy" {
		return "vaultpolicies"
	}
	return strings.ToLower(kind) + "s"
}

// isConfigKind reports whether a kind manages the server's configuration instead of a Secret.
func isConfigKind(kind string) bool {
	return kind == "VaultPolicy" || kind == "VaultAuthRole" || kind == "VaultConfig"
}

// unservedHint names the reasons why the operator may ignore a resource.
func unservedHint(object *unstructured.Unstructured) string {
	hint := fmt.Sprintf("is the operator running, and does it watch namespace %s (watchNamespaces)?", object.GetNamespace())
	if isConfigKind(object.GetKind()) {
		hint += " A " + object.GetKind() + " also needs the chart value configResources.enabled."
	}
	return hint
}
