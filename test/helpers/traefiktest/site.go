// Package traefiktest runs the chart's server.expose for real: an API server with the chart's objects, Traefik, and servers with
// the chart's public listener. No pod runs, so it does the work of the certificate job, the kubelet and the endpoints controller.
package traefiktest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/gobuild"
	"github.com/strongroom/strongroom/test/helpers/kubetest"
)

// Host is the value of server.expose.host.
const Host = "vault.example.com"

// Site is an uninitialized cluster behind Traefik.
type Site struct {
	*cluster.Cluster
	Kube      *kubetest.ControlPlane
	CAFile    string   // the CA of Host's certificate
	Listeners []string // each node's public listener, as host:port
	Web       string   // Traefik's entry point without TLS, as host:port

	helm, chart, strongroom string
	volume                  string // the servers' copy of the Secret vault-tls
	websecure               string // Traefik's entry point with TLS
}

// Start installs the chart with recommended=true and server.expose.host, and routes Traefik to the first node.
// options.Node must be nil.
func Start(t *testing.T, options cluster.Options) *Site {
	t.Helper()
	root, err := gobuild.Root()
	check(t, err)
	helmDir, err := kubetest.InstallHelm(t.Context(), t.Output())
	check(t, err)
	binDir, err := cluster.Build(t.Context(), t.Output())
	check(t, err)

	s := &Site{
		Kube:       kubetest.New(t),
		helm:       filepath.Join(helmDir, "helm"),
		chart:      filepath.Join(root, "charts", "vault"),
		strongroom: filepath.Join(binDir, "strongroom"),
		volume:     t.TempDir(),
	}
	s.defineKinds(t)
	s.Kubectl(t, "create", "namespace", "vault")
	s.Upgrade(t)

	s.RunCertificateJob(t)
	s.UpdateVolume(t)
	s.createPublicCertificate(t)

	listener := s.publicListener(t)
	options.Node = func(int) string {
		address := freeport.Addr(t)
		s.Listeners = append(s.Listeners, address)
		return strings.NewReplacer("[::]:8443", address, "/vault/tls", s.volume).Replace(listener)
	}
	s.Cluster = cluster.NewWith(t, options)

	s.RouteTo(t, 0)
	s.startTraefik(t)
	return s
}

// Helm prepares helm upgrade --install, with flags after the site's values.
func (s *Site) Helm(t *testing.T, flags ...string) *exec.Cmd {
	args := []string{"upgrade", "--install", "vault", s.chart, "--namespace=vault", "--no-hooks", "--kubeconfig=" + s.Kube.Kubeconfig,
		"--set=recommended=true", "--set=server.expose.host=" + Host, "--set=global.skipImageCheck=true"}
	cmd := exec.CommandContext(t.Context(), s.helm, append(args, flags...)...)
	cmd.Env = []string{"HOME=" + t.TempDir()}
	return cmd
}

// Upgrade runs Helm.
func (s *Site) Upgrade(t *testing.T, flags ...string) {
	t.Helper()
	output(t, s.Helm(t, flags...))
}

// Kubectl runs kubectl in the namespace vault, unless args name another.
func (s *Site) Kubectl(t *testing.T, args ...string) string {
	t.Helper()
	return output(t, s.Kube.Kubectl(t.Context(), append([]string{"--namespace=vault"}, args...)...))
}

// Apply applies manifests.
func (s *Site) Apply(t *testing.T, manifests string) {
	t.Helper()
	cmd := s.Kube.Kubectl(t.Context(), "apply", "--server-side", "-f", "-")
	cmd.Stdin = strings.NewReader("---\n" + manifests)
	output(t, cmd)
}

// RunCertificateJob runs the command of the chart's CronJob.
func (s *Site) RunCertificateJob(t *testing.T) {
	t.Helper()
	command := s.Kubectl(t, "get", "cronjob/vault-tls", "-o", "jsonpath={.spec.jobTemplate.spec.template.spec.containers[0].command[*]}")
	s.runStrongroom(t, strings.Fields(command)[1:]...)
}

// UpdateVolume gives the servers the current content of the Secret vault-tls.
func (s *Site) UpdateVolume(t *testing.T) {
	t.Helper()
	s.writeSecret(t, "vault-tls", s.volume)
}

// RouteTo makes one node the only endpoint of the public Service.
func (s *Site) RouteTo(t *testing.T, node int) {
	t.Helper()
	host, port, err := net.SplitHostPort(s.Listeners[node])
	check(t, err)

	// The address type IPv4 excludes loopback addresses.
	s.Apply(t, fmt.Sprintf(`{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice,
  metadata: {name: vault-public, namespace: vault, labels: {kubernetes.io/service-name: vault-public}},
  addressType: FQDN, ports: [{name: https, port: %s}], endpoints: [{addresses: [%q], conditions: {ready: true, serving: true}}]}`,
		port, host))
}

func (s *Site) createPublicCertificate(t *testing.T) {
	t.Helper()
	s.runStrongroom(t, "tls", "ensure", "-namespace=vault", "-secret=vault-public-tls", "-dns-name="+Host)

	dir := t.TempDir()
	s.writeSecret(t, "vault-public-tls", dir)
	s.CAFile = filepath.Join(dir, "ca.crt")
}

// publicListener returns that block of the chart's configuration.
func (s *Site) publicListener(t *testing.T) string {
	t.Helper()
	config := s.Kubectl(t, "get", "configmap/vault-config", "-o", `jsonpath={.data.extraconfig-from-values\.hcl}`)
	block := regexp.MustCompile(`(?ms)^listener "public" \{.*?^\}`).FindString(config)
	if block == "" {
		t.Fatalf("no public listener in:\n%s", config)
	}
	return block
}

func (s *Site) runStrongroom(t *testing.T, args ...string) {
	t.Helper()
	output(t, exec.CommandContext(t.Context(), s.strongroom, append(args, "-kubeconfig="+s.Kube.Kubeconfig)...))
}

func (s *Site) writeSecret(t *testing.T, name, dir string) {
	t.Helper()
	var secret struct{ Data map[string][]byte }
	check(t, json.Unmarshal([]byte(s.Kubectl(t, "get", "secret/"+name, "-o", "json")), &secret))

	for key, value := range secret.Data {
		check(t, os.WriteFile(filepath.Join(dir, key), value, 0o600))
	}
}

func output(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	var stderr bytes.Buffer
	cmd.Stderr = &stderr

	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, &stderr)
	}
	return string(out)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
