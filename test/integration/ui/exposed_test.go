//go:build ui

package ui_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/traefiktest"
)

// TestThroughTraefik runs the steps in browser/exposed.mjs, on the chart's server.expose.
func TestThroughTraefik(t *testing.T) {
	b := newBrowser(t)
	chromium := install(t, "chromium", "chromium")
	install(t, "libnss3-tools", "certutil")
	install(t, "bsdutils", "script")
	site := traefiktest.Start(t, cluster.Options{Config: "ui = true\n"})

	// The laptop trusts the CA of the public certificate, and no other.
	home := t.TempDir()
	store := filepath.Join(home, ".pki", "nssdb")
	if err := os.MkdirAll(store, 0o700); err != nil {
		t.Fatal(err)
	}
	run(t, store, "certutil", "-N", "-d", "sql:.", "--empty-password")
	run(t, store, "certutil", "-A", "-d", "sql:.", "-n", "public", "-t", "C,,", "-i", site.CAFile)

	laptop := map[string]string{"home": home, "ca": site.CAFile, "proxy": site.Proxy(t, "127.0.0.2")}
	given := setting{"address": "https://" + traefiktest.Host, "laptop": laptop}
	b.runPart(t, "exposed.mjs", "", site.Cluster, "CHROMIUM="+chromium, given.variable(t))
}
