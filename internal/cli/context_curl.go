package cli

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
)

// printTokenCommand names the context, because a printed curl command may run after a switch.
func (c *Call) printTokenCommand() string {
	s := c.Options.Selection
	if s.requested == "" {
		return "vault print token"
	}
	return "vault print token -context=" + cmp.Or(s.Name, NoContext)
}

// curlCAFile returns the value of --cacert, or "". It copies a context's CA to a file, which curl needs.
func (c *Call) curlCAFile() (string, error) {
	tls := c.Options.TLS
	if c.Options.Selection.Name == "" || tls.CACert != "" || len(tls.CACertBytes) == 0 {
		return tls.CACert, nil
	}

	digest := sha256.Sum256(tls.CACertBytes)
	path := filepath.Join(string(c.ContextDir()), fmt.Sprintf("ca-%x.pem", digest[:8]))
	return path, atomicfile.Write(path, tls.CACertBytes, 0o600)
}
