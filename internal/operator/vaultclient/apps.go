package vaultclient

import "slices"

// "vault operator setup" creates this role. It lets each Kubernetes namespace read secret/apps/NAMESPACE/.
const (
	AppsRole     = "apps"
	AppsAudience = "strongroom-apps"
)

// UsesAppsRole reports whether l uses the role that all namespaces share. No message may advise widening that role.
func (l Login) UsesAppsRole() bool {
	return l.Role == AppsRole && slices.Contains(l.Audiences, AppsAudience)
}
