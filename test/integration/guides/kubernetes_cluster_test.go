//go:build clients

package guides_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
)

// kubeAccountDir is where a pod finds its service account. /var/run is private to the sandbox.
const kubeAccountDir = "/var/run/secrets/kubernetes.io/serviceaccount"

// kubeInstall installs the control plane, kubectl and helm.
func kubeInstall(t *testing.T) {
	_, err := kubetest.Install(t.Context(), t.Output())
	check(t, err)
	_, err = kubetest.InstallHelm(t.Context(), t.Output())
	check(t, err)
}

// kubeStart starts a control plane without nodes, and gives the shell kubectl, helm and the directories of a checkout.
// It restarts the server with the environment of a pod that has the service account vault/vault.
func kubeStart(t *testing.T, s *session) {
	cp := kubetest.New(t)
	helmDir, err := kubetest.InstallHelm(t.Context(), t.Output())
	check(t, err)
	checkout, err := filepath.Abs("../../..")
	check(t, err)
	s.run(t, fmt.Sprintf(`export PATH=%s:%s:$PATH KUBE_URL=%s %s
ln -s %s/{charts,config,examples} .
CHARTS=./charts
kubectl create namespace vault
kubectl create serviceaccount vault -n vault
install -D %[7]s %[6]s/ca.crt
kubectl create token vault -n vault >%[6]s/token`,
		cp.BinDir, helmDir, cp.URL, strings.Join(cp.KubectlEnv(), " "), checkout, kubeAccountDir, cp.CAFile))
	address, err := url.Parse(cp.URL)
	check(t, err)
	t.Setenv("KUBERNETES_SERVICE_HOST", address.Hostname())
	t.Setenv("KUBERNETES_SERVICE_PORT", address.Port())
	kubeRestartServer(t, s)
}

func kubeRestartServer(t *testing.T, s *session) {
	node := s.server.Nodes[0]
	check(t, node.Restart(t.Context()))
	check(t, s.server.Unseal(t.Context(), node))
	_, err := s.server.Leader(t.Context())
	check(t, err)
}

// kubeStartWithAuth also enables the Kubernetes auth method, as Part 4 of the production guide does.
func kubeStartWithAuth(t *testing.T, s *session) {
	kubeStart(t, s)
	s.run(t, `kubectl create clusterrolebinding token-review --clusterrole=system:auth-delegator --serviceaccount=vault:vault
vault auth enable kubernetes
vault write auth/kubernetes/config kubernetes_host="$KUBE_URL"`)
}

// kubeStartOperator also runs the operator as a process, with the permissions in config/rbac.
// A proxy serves the chart's address, http://vault.vault:8200, because the session's server uses TLS.
func kubeStartOperator(t *testing.T, s *session, flags ...string) {
	kubeStartWithAuth(t, s)
	s.run(t, `kubectl create -f config/crd -f config/rbac/role.yaml
kubectl wait --for=condition=Established crd --all
kubectl create serviceaccount operator
kubectl create clusterrolebinding operator --clusterrole=strongroom-operator --serviceaccount=default:operator
kubectl config view --raw --flatten >/run/operator.kubeconfig
kubectl --kubeconfig=/run/operator.kubeconfig config set-credentials operator --token="$(kubectl create token operator)"
kubectl --kubeconfig=/run/operator.kubeconfig config set-context --current --user=operator`)

	target, err := url.Parse(serverAddr)
	check(t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(readFile(t, filepath.Join(s.tlsDir, "tls.crt"))))
	handler := httputil.NewSingleHostReverseProxy(target)
	handler.Transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}
	proxy := httptest.NewServer(handler)
	t.Cleanup(proxy.Close)

	kubeRunOperator(t, s, append(flags, "--resolve=vault.vault:8200="+proxy.Listener.Addr().String())...)
}

// kubeRunOperator runs the operator as a process, with the credentials in /run/operator.kubeconfig.
func kubeRunOperator(t *testing.T, s *session, flags ...string) {
	flags = append(flags, "--kubeconfig=/run/operator.kubeconfig", "--log-format=text",
		"--metrics-bind-address=0", "--health-probe-bind-address=0")
	operator, err := s.server.Run("operator", exec.Command(filepath.Join(s.server.BinDir, "strongroom-operator"), flags...))
	check(t, err)

	t.Cleanup(func() {
		if err := operator.Stop(); err != nil {
			t.Error(err)
		}
		if t.Failed() {
			t.Logf("the end of the operator's log:\n%s", operator.Tail())
		}
	})
}

// kubeAfterPage types commands that check the page's result, after its last block.
func kubeAfterPage(t *testing.T, s *session, commands string) {
	t.Cleanup(func() {
		if !t.Failed() {
			kubeCheck(t, s, commands)
		}
	})
}

// kubeCheck is like session.run, but works in a cleanup function, where the test's context is already canceled.
func kubeCheck(t *testing.T, s *session, commands string) {
	if output, err := s.terminal.Type(context.WithoutCancel(t.Context()), commands); err != nil {
		t.Errorf("after the page: %v\n%s", err, output)
	}
}
