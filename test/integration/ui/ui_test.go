//go:build ui

package ui_test

import (
	"debug/buildinfo"
	"fmt"
	"maps"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/oidctest"
)

// TestUI runs the steps in browser/suite.mjs in four parts, each on servers of its own: a page waits more than it works.
func TestUI(t *testing.T) {
	b := newBrowser(t)
	install(t, "openssl", "openssl")

	// Only the full browser can present a client certificate, which certutil stores.
	chromium := install(t, "chromium", "chromium")
	install(t, "libnss3-tools", "certutil")

	// browser/sshd.mjs runs these.
	install(t, "openssh-server", "/usr/sbin/sshd")
	install(t, "openssh-client", "ssh-keygen")
	install(t, "curl", "curl")

	s3 := newBuckets(t)
	b.env = append(b.env, "CHROMIUM="+chromium, startAllServices(t, s3, b.binDir).variable(t))

	// Each of these is initialized, joined or restored by a step of its own.
	for name, config := range map[string]string{"PGP_NODE": "", "JOINING_NODE": "", "EMPTY_NODE": "", "NEW_NODE": "", "AUTO_NODE": staticSeal()} {
		one := cluster.NewWith(t, cluster.Options{Config: "ui = true\n" + config, Env: []string{"VAULT_RAFT_NODE_ID=" + name}})
		b.env = append(b.env, name+"="+one.Nodes[0].Addr)
	}

	for _, part := range []string{"secrets", "administration", "everybody", "walk"} {
		t.Run(part, func(t *testing.T) {
			t.Parallel()
			audit := withAuditLog(t)
			if part == "everybody" { // it tests the first day
				audit = withAuditDirectories(t)
			}
			c := newCluster(t, 3, audit, s3.Good.Environ()...)

			env := []string{"DEV_ADDRESS=" + freeport.Addr(t), fmt.Sprint("SSHD_PORT=", freeport.Port(t))}
			for i, n := range c.Nodes {
				env = append(env, fmt.Sprintf("KILL_NODE_%d=%s", i, killURL(t, n)), fmt.Sprintf("PID_OF_NODE_%d=%d", i, n.PID()))
			}
			b.runPart(t, "suite.mjs", part, c, env...)
		})
	}
}

// withAuditDirectories returns a configuration without an audit device, in which the API may enable one.
func withAuditDirectories(t *testing.T) func(int) string {
	directories := fmt.Sprintf("audit_directories = [%q, %q]", filepath.Join(t.TempDir(), "not", "there"), t.TempDir())
	return func(int) string { return directories }
}

// startAllServices starts the common services, and the services and nodes that only the suite needs.
func startAllServices(t *testing.T, s3 buckets, binDir string) setting {
	common := startCommonServices(t)
	common.postgres.Query(t, "CREATE ROLE billing WITH LOGIN PASSWORD 'first'")
	provider := oidctest.Start(t)

	all := common.setting(t)
	maps.Copy(all, setting{
		"services":  services(t, common.directory),
		"buckets":   s3,
		"owners":    newOwners(t, 5),
		"reporter":  reporter(t, common.appToken),
		"operator":  operatorURL(t),
		"moving":    moving(t),
		"multiseal": map[string]any{"withShares": multiseal(t, `seal "shamir" {}`), "withoutShares": multiseal(t, "")},
		"inPlace":   onVaultVolume(t),
		"tls":       secure(t),
		"modules":   modules(t, filepath.Join(binDir, "strongroom")),
		"oidc": map[string]string{
			"oidc_discovery_url":    provider.URL,
			"oidc_discovery_ca_pem": provider.CA,
			"oidc_client_id":        oidctest.Client,
			"oidc_client_secret":    oidctest.Secret,
		},
	})
	return all
}

// modules are those that the linker says are in a program, and their versions.
func modules(t *testing.T, program string) map[string]string {
	info, err := buildinfo.ReadFile(program)
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]string{"Go": info.GoVersion}
	for _, m := range info.Deps {
		all[m.Path] = m.Version
		if m.Replace != nil {
			all[m.Path] = m.Replace.Version
		}
	}
	return all
}
