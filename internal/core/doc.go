// Package core groups the packages that implement and store Vault's concepts: tokens, policies, leases, identities, mounts
// and namespaces. They serve no routes: internal/request does.
package core
