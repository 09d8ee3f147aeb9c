//go:build charts

package gitops

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/conda"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

const publicName = "vault.example.com"

// testTraefik runs Traefik on the page's Ingress, in front of a server with the chart's certificate.
func testTraefik(t *testing.T, k kube, servers release) {
	binDir := conda.Require(t, "traefik=3.7")
	serverDir, err := cluster.BuildServer(t.Context(), t.Output())
	if err != nil {
		t.Fatal(err)
	}
	strongroom := filepath.Join(serverDir, "strongroom")
	ensureCertificate := func(args ...string) {
		mustOutput(t, exec.CommandContext(t.Context(), strongroom, append(args, "-kubeconfig="+k.Kubeconfig)...))
	}
	ensureCertificate("tls", "ensure", "-namespace=vault", "-secret=vault-ingress-tls", "-dns-name="+publicName)
	k.apply(t, "{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: traefik}, spec: {controller: traefik.io/ingress-controller}}")
	client := startTraefik(t, k, filepath.Join(binDir, "traefik"), k.secretFiles(t, "vault-ingress-tls"))
	const health = "https://" + publicName + "/v1/sys/health"

	// No pod runs, so the test runs the command of the chart's certificate job.
	k.apply(t, k.render(t, servers, "--show-only", "templates/server-tls-job.yaml"))
	command := k.kubectl(t, "get", "cronjob", "-n", "vault", "-o", "jsonpath={.items[0].spec.jobTemplate.spec.template.spec.containers[0].command[*]}")
	ensureCertificate(strings.Fields(command)[1:]...)
	encrypted := cluster.NewWith(t, cluster.Options{TLSDir: k.secretFiles(t, "vault-tls")})
	k.publish(t, servers, encrypted.Nodes[0].Addr)
	awaitResponse(t, client, health, http.StatusNotImplemented, `"initialized":false`)
	awaitResponse(t, client, "http://"+publicName+"/v1/sys/health", http.StatusNotFound, "404 page not found")

	// The certificate has the test server's address, but not that of a real pod. So check that a name is set, and verified.
	k.kubectl(t, "patch", "serverstransport/vault", "-n", "vault", "--type=json", "-p",
		`[{"op": "test", "path": "/spec/serverName", "value": "vault-active.vault.svc"}, {"op": "replace", "path": "/spec/serverName", "value": "other.example.com"}]`)
	awaitResponse(t, client, health, http.StatusInternalServerError, "Internal Server Error")
}

// secretFiles writes the keys of a Secret to a directory, as a volume would.
func (k kube) secretFiles(t *testing.T, name string) (dir string) {
	t.Helper()
	var secret struct{ Data map[string][]byte }
	k.get(t, &secret, "-n", "vault", "secret/"+name)
	dir = t.TempDir()
	for key, value := range secret.Data {
		writeFile(t, filepath.Join(dir, key), string(value))
	}
	return dir
}

// publish applies the chart's Ingress and active Service, and makes a local server the Service's only endpoint.
func (k kube) publish(t *testing.T, servers release, address string) {
	t.Helper()
	k.apply(t, k.render(t, servers, "--show-only", "templates/server-ingress.yaml", "--show-only", "templates/server-ha-active-service.yaml"))
	server, err := url.Parse(address)
	if err != nil {
		t.Fatal(err)
	}
	// The address type IPv4 excludes loopback addresses.
	k.apply(t, fmt.Sprintf(`{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice,
  metadata: {name: vault-active, namespace: vault, labels: {kubernetes.io/service-name: vault-active}},
  addressType: FQDN, ports: [{name: %s, port: %s}], endpoints: [{addresses: [%q], conditions: {ready: true, serving: true}}]}`,
		server.Scheme, server.Port(), server.Hostname()))
}

// startTraefik starts Traefik with the providers and entry points that it has in K3s.
// The client connects to it for every URL, and trusts ca.crt in certDir.
func startTraefik(t *testing.T, k kube, binary, certDir string) *http.Client {
	t.Helper()
	args := []string{"--global.checkNewVersion=false", "--global.sendAnonymousUsage=false", "--providers.providersThrottleDuration=100ms",
		"--providers.kubernetesIngress", "--providers.kubernetesCRD"}
	addresses := map[string]string{}
	for port, entryPoint := range map[string]string{"80": "web", "443": "websecure"} {
		address := freeport.Addr(t)
		addresses[publicName+":"+port] = address
		args = append(args, "--entryPoints."+entryPoint+".address="+address)
	}
	cmd := exec.CommandContext(t.Context(), binary, args...)
	cmd.Env = []string{"HOME=" + t.TempDir(), "KUBECONFIG=" + k.Kubeconfig}
	cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the test's context has killed it
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(readFile(t, filepath.Join(certDir, "ca.crt"))))
	return &http.Client{Timeout: 30 * time.Second, Transport: &http.Transport{
		TLSClientConfig: &tls.Config{RootCAs: roots},
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, addresses[address])
		},
	}}
}

// awaitResponse polls until Traefik has loaded a change.
func awaitResponse(t *testing.T, client *http.Client, address string, status int, text string) {
	t.Helper()
	poll.Within(t, poll.Timeout, func() error {
		response, err := client.Get(address)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		if err == nil && (response.StatusCode != status || !strings.Contains(string(body), text)) {
			return fmt.Errorf("GET %s: %s %s; want %d with %s", address, response.Status, body, status, text)
		}
		return err
	})
}
