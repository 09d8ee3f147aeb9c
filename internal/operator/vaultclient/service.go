package vaultclient

import (
	"net/url"
	"strings"
)

// ServiceNamespace returns the namespace of the Service that a URL names, or "".
func ServiceNamespace(address, operatorNamespace string) string {
	parsed, err := url.Parse(address)
	if err != nil || strings.Contains(parsed.Hostname(), ":") { // a colon means an IPv6 address
		return ""
	}

	// The added dot lets ".svc." match at the end of the host too.
	name, _, qualified := strings.Cut(strings.ToLower(parsed.Hostname())+".", ".svc.")
	labels := strings.Split(strings.TrimSuffix(name, "."), ".")
	switch {
	case len(labels) == 1: // SERVICE
		return operatorNamespace
	case qualified || len(labels) == 2: // [POD.]SERVICE.NAMESPACE.svc, or SERVICE.NAMESPACE
		return labels[len(labels)-1]
	}
	return ""
}
