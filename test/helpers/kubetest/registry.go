package kubetest

import (
	"fmt"
	"os"
	"path/filepath"
)

// RedirectRegistry makes the nodes pull the images of host from the registry at url. containerd needs no restart for that.
func (c *Cluster) RedirectRegistry(host, url string) error {
	config := fmt.Appendf(nil, "server = %[1]q\n[host.%[1]q]\n", url)

	for _, n := range c.nodes {
		dir := filepath.Join(n.file("registries"), host)
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(dir, "hosts.toml"), config, 0o644); err != nil {
			return err
		}
	}
	return nil
}
