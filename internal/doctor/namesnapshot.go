package doctor

import "strings"

// NameSnapshotCommand returns the Helm command that makes the empty servers in a Kubernetes namespace restore the snapshot at url.
func NameSnapshotCommand(namespace, url string) string {
	value := strings.NewReplacer(`\`, `\\`, ",", `\,`).Replace(url) // --set splits at commas
	return commands{namespace: namespace}.configure(Member{}, "--set server.restore.url=", "") + quoteURL(value)
}
