package vaultclient

import (
	"net/url"
	"strings"
)

// ServiceNamespace returns the namespace of the Service that a URL names, or "".
func ServiceNamespace(address, operatorNamespace string) string {
	parsed, err := url.Parse(address)
	if err != nil || strings.Contains(parsed.Hostname(), ":") {
		return ""
	}

	name, _, qualified := strings.Cut(strings.ToLower(parsed.Hostname())+".", ".svc.")
	labels := strings.Split(strings.TrimSuffix(name, "."), ".")
	switch {
	case len(labels) == 1:
		return operatorNamespace
	case qualified || len(labels) == 2:
		return labels[len(labels)-1]
	}
	return ""
}
