// Package admin has the commands that configure a server: audit, auth, lease, namespace, plugin, policy and secrets.
package admin
