// Package kvstale tests read tracking and "vault kv stale" on real servers.
package kvstale
