package traefiktest

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/conda"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// defineKinds defines Traefik's kinds, with any fields. Traefik starts only if it can watch them all.
func (s *Site) defineKinds(t *testing.T) {
	t.Helper()
	const kinds = "IngressRoute IngressRouteTCP IngressRouteUDP Middleware MiddlewareTCP " +
		"ServersTransport ServersTransportTCP TLSOption TLSStore TraefikService"

	var definitions strings.Builder
	for kind := range strings.FieldsSeq(kinds) {
		fmt.Fprintf(&definitions, `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: %[1]s.traefik.io},
  spec: {group: traefik.io, scope: Namespaced, names: {plural: %[1]s, kind: %[2]s}, versions: [{name: v1alpha1, served: true, storage: true,
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}
---
`, strings.ToLower(kind)+"s", kind)
	}
	s.Apply(t, definitions.String())
	s.Kubectl(t, "wait", "--for=condition=Established", "--timeout=3m", "crd", "--all")
}

// startTraefik starts Traefik with the settings that it has in K3s, and waits until it serves the site.
func (s *Site) startTraefik(t *testing.T) {
	t.Helper()
	s.Web = freeport.Addr(t)
	s.websecure = freeport.Addr(t)

	cmd := exec.CommandContext(t.Context(), filepath.Join(conda.Require(t, "traefik=3.7"), "traefik"),
		"--global.checkNewVersion=false", "--global.sendAnonymousUsage=false",
		"--providers.providersThrottleDuration=100ms", "--providers.kubernetesCRD.allowEmptyServices",
		"--entryPoints.web.address="+s.Web, "--entryPoints.websecure.address="+s.websecure)
	cmd.Env = []string{"HOME=" + t.TempDir(), "KUBECONFIG=" + s.Kube.Kubeconfig}
	cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	check(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // the test's context has killed it

	Await(t, s.Client(t, "127.0.0.1"), http.StatusOK)
}

// Proxy returns the URL of an HTTP proxy that stands in for DNS. It connects only Host to Traefik, from the loopback address source.
func (s *Site) Proxy(t *testing.T, source string) string {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(source)}}

	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodConnect || r.Host != Host+":443" {
			http.Error(w, "unknown host", http.StatusBadGateway)
			return
		}

		traefik, err := dialer.DialContext(r.Context(), "tcp", s.websecure)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		tunnel(w, traefik)
	}))
	t.Cleanup(proxy.Close)
	return proxy.URL
}

// tunnel accepts a CONNECT request, and copies until either side closes.
func tunnel(w http.ResponseWriter, server net.Conn) {
	defer server.Close()
	client, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer client.Close()

	fmt.Fprint(client, "HTTP/1.1 200 OK\r\n\r\n")
	go func() {
		_, _ = io.Copy(server, client) // an error ends the tunnel too
		server.Close()
	}()
	_, _ = io.Copy(client, server)
}

// Client returns a client at the loopback address source, which trusts only CAFile.
func (s *Site) Client(t *testing.T, source string) *http.Client {
	t.Helper()
	ca, err := os.ReadFile(s.CAFile)
	check(t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)

	proxy, err := url.Parse(s.Proxy(t, source))
	check(t, err)

	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, Proxy: http.ProxyURL(proxy)}
	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Timeout: 30 * time.Second, Transport: transport}
}

// Await waits until sys/seal-status responds with status, because Traefik takes a moment to load a change.
func Await(t *testing.T, client *http.Client, status int) {
	t.Helper()
	poll.Within(t, poll.Timeout, func() error {
		response, err := client.Get("https://" + Host + "/v1/sys/seal-status")
		if err != nil {
			return err
		}
		defer response.Body.Close()

		if response.StatusCode != status {
			return fmt.Errorf("got %s, want %d", response.Status, status)
		}
		return nil
	})
}
