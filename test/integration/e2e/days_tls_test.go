//go:build pods

package e2e_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/test/helpers/conda"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// tlsSpace has a second release, of servers that speak TLS and unseal each other.
const tlsSpace = "vault-tls"

// peersUnseal installs it, kills the leader, and wants it to be unsealed without
// anybody's share; and so an upgrade to roll by itself.
func peersUnseal(t *testing.T, d *days) {
	d.restricted(t, tlsSpace)
	helm := installWithWait(t, d)
	names := []string{"open-vault-0", "open-vault-1", "open-vault-2"}
	for _, name := range names {
		d.replaced(t, tlsSpace, name, "")
	}
	var out string
	poll.Within(t, soonPods, func() error {
		var err error
		if out, err = d.inPod(t, tlsSpace, names[0], "vault", "operator", "init"); err != nil {
			return fmt.Errorf("initialize: %v\n%s", err, out)
		}
		return nil
	})
	for _, name := range names {
		for _, m := range regexp.MustCompile(`(?m)^Unseal Key [123]: (\S+)$`).FindAllStringSubmatch(out, -1) {
			if out, err := d.inPod(t, tlsSpace, name, "vault", "operator", "unseal", m[1]); err != nil {
				t.Fatalf("unseal %s: %v\n%s", name, err, out)
			}
		}
	}
	d.allReady(t, names)
	for name, one := range d.servers(t, tlsSpace) {
		if !one.active() {
			continue
		}
		began := time.Now()
		d.kubectl(t, "delete", "pod", name, "-n", tlsSpace, "--wait=false")
		d.replaced(t, tlsSpace, name, one.Metadata.UID)
		d.allReady(t, names)
		t.Logf("%s is unsealed and ready %v after it was deleted", name, time.Since(began).Round(time.Second))
	}
	began := time.Now()
	rollWithQuorum(t, d, helm)
	d.allReady(t, names)
	t.Logf("an upgrade of all three rolled by itself in %v", time.Since(began).Round(time.Second))
	if out := d.helm(t, "test", "open", "-n", tlsSpace, "--timeout", "90s"); !strings.Contains(out, "Succeeded") {
		t.Errorf("helm test:\n%s", out)
	}
}

// installWithWait installs the second release with --wait, which must return although no server is ready.
// It uses Helm 3, and then again Helm 4 if there is one. It returns the helm that it used last.
func installWithWait(t *testing.T, d *days) (helm string) {
	t.Helper()
	install := []string{"install", "open", "./charts/vault", "-n", tlsSpace, "--wait", "--timeout", "180s",
		"--set", "server.ha.enabled=true,server.ha.raft.enabled=true,server.tls.enabled=true,server.peerUnseal.enabled=true"}
	d.helm(t, install...)
	helmDir, err := conda.Install(t.Context(), t.Output(), "kubernetes-helm=4")
	if conda.MaySkip(err) {
		t.Log("Helm 4 is left out:", err)
		return "helm"
	}
	if err != nil {
		t.Fatal(err)
	}
	helm = filepath.Join(helmDir, "helm")
	d.helm(t, "uninstall", "open", "-n", tlsSpace, "--cascade=foreground", "--wait")
	if out, err := d.tool(t.Context(), helm, install...).CombinedOutput(); err != nil {
		t.Fatalf("Helm 4: %v\n%s", err, out)
	}
	return helm
}

// rollWithQuorum upgrades the second release with --wait. Two servers must be ready throughout, and all must be replaced when it returns.
func rollWithQuorum(t *testing.T, d *days, helm string) {
	t.Helper()
	before := d.servers(t, tlsSpace)
	var out []byte
	done := make(chan error, 1)
	go func() {
		var err error
		out, err = d.tool(t.Context(), helm, "upgrade", "open", "./charts/vault", "-n", tlsSpace, "--reuse-values",
			"--set", "server.annotations.rolled=yes", "--wait", "--timeout", "300s").CombinedOutput()
		done <- err
	}()
	for ; len(done) == 0; time.Sleep(250 * time.Millisecond) {
		servers := d.servers(t, tlsSpace)
		maps.DeleteFunc(servers, func(_ string, one pod) bool { return !one.ready() })
		if len(servers) < 2 {
			t.Fatalf("the rollout left no quorum; ready are: %+v", servers)
		}
	}
	if err := <-done; err != nil {
		t.Fatalf("helm upgrade: %v\n%s", err, out)
	}
	for name, one := range d.servers(t, tlsSpace) {
		if one.Metadata.UID == before[name].Metadata.UID {
			t.Errorf("helm upgrade --wait returned before %s was replaced", name)
		}
	}
}

// allReady waits until all servers of the second release are unsealed and ready, and one of them active.
func (d *days) allReady(t *testing.T, names []string) {
	t.Helper()
	poll.Within(t, 2*soonPods, func() error {
		active := 0
		servers := d.servers(t, tlsSpace)
		for _, name := range names {
			if one := servers[name]; one.sealed() || !one.ready() {
				return fmt.Errorf("%s is not ready: %v", name, one.Metadata.Labels)
			} else if one.active() {
				active++
			}
		}
		if active != 1 {
			return fmt.Errorf("%d servers are active", active)
		}
		return nil
	})
}

// followCertificateAdvice runs the doctor's fix for an expiring certificate that the chart issued.
func followCertificateAdvice(t *testing.T, d *days) {
	t.Helper()
	local := &doctor.Local{TLSIssuer: doctor.IssuedByChart, Certificates: []doctor.Reading{{Status: doctor.Warning}}}
	member := doctor.Member{Active: true, Responds: true, Address: "open-vault-0.open-vault-internal:8201", Local: local}
	report := doctor.Evaluate(doctor.Facts{Namespace: tlsSpace, Members: []doctor.Member{member}, SecretExpiry: new(doctor.SecretExpiry)})

	for line := range strings.Lines(report.Check(doctor.Resources).Findings[0].Fix) {
		command, _, _ := strings.Cut(line, ";  #")
		d.kubectl(t, strings.Fields(command)[1:]...)
	}
}

// certificateRenewed deletes the certificate and has the chart's job make a new
// one, by the same authority. Every server shows it to clients without a restart.
func certificateRenewed(t *testing.T, d *days) {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(d.secret(t, tlsSpace, "open-vault-tls")["ca.crt"]))
	var addresses []string
	before := d.servers(t, tlsSpace)
	for name := range before {
		addresses = append(addresses, d.forward(t, tlsSpace, "pod/"+name))
	}
	shown := func(address string) string {
		conn, err := tls.Dial("tcp", address, &tls.Config{RootCAs: roots, ServerName: "open-vault." + tlsSpace + ".svc"})
		if err != nil {
			t.Fatalf("a client that trusts the authority says: %v", err)
		}
		defer conn.Close()
		return conn.ConnectionState().PeerCertificates[0].SerialNumber.String()
	}
	old := shown(addresses[0])
	d.kubectl(t, "delete", "secret", "open-vault-tls", "-n", tlsSpace)
	followCertificateAdvice(t, d)
	d.kubectl(t, "wait", "--for=condition=Complete", "job/renew-tls", "-n", tlsSpace, "--timeout=60s")
	began := time.Now()
	var renewed []string
	poll.Within(t, 3*time.Minute, func() error {
		renewed = nil
		for _, address := range addresses {
			renewed = append(renewed, shown(address))
		}
		if slices.Contains(renewed, old) || len(slices.Compact(slices.Sorted(slices.Values(renewed)))) != 1 {
			return fmt.Errorf("the servers show %v, the old one was %s", renewed, old)
		}
		return nil
	})
	t.Logf("all servers show the new certificate after %v", time.Since(began).Round(time.Second))
	for name, one := range d.servers(t, tlsSpace) {
		if was := before[name]; one.Metadata.UID != was.Metadata.UID || one.Status.ContainerStatuses[0].RestartCount != was.Status.ContainerStatuses[0].RestartCount {
			t.Errorf("%s was restarted", name)
		}
	}
}
