//go:build release

package clients

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/gobuild"
	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/markdown"
	"github.com/strongroom/strongroom/test/helpers/thirdparty"
)

// certManager is a folder with cert-manager's controllers and, in crds, its resource types: see the module certmanager.
func certManager(t *testing.T) string {
	t.Helper()
	sum := sha256.New()
	for _, name := range []string{"go.mod", "go.sum", "main.go"} {
		sum.Write(must[[]byte](t)(os.ReadFile(filepath.Join("certmanager", name))))
	}
	return thirdparty.Cached(t, filepath.Join("programs", "cert-manager-"+hex.EncodeToString(sum.Sum(nil)[:6])), func(dir string) error {
		t.Log("building cert-manager, this once")
		// With the product's flags, the packages that both import are compiled once.
		if err := thirdparty.Compile(t, "certmanager", "GOFLAGS="+gobuild.Flags, "build", "-o", dir+"/", "."); err != nil {
			return err
		}
		list := exec.CommandContext(t.Context(), "go", "list", "-m", "-f", "{{.Dir}}", "github.com/cert-manager/cert-manager")
		list.Dir = "certmanager"
		module, err := list.Output()
		if err != nil {
			return err
		}
		return os.CopyFS(filepath.Join(dir, "crds"), os.DirFS(filepath.Join(strings.TrimSpace(string(module)), "deploy", "crds")))
	})
}

// controllerAccount sets up the controllers' service account in the file "kubeconfig". It cannot create tokens, so the guide must allow that.
const controllerAccount = `
kubectl create namespace cert-manager
kubectl create serviceaccount cert-manager -n cert-manager
kubectl create -f - <<EOF
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: cert-manager}
rules:
- {apiGroups: [cert-manager.io, acme.cert-manager.io, networking.k8s.io], resources: ["*"], verbs: ["*"]}
- {apiGroups: [""], resources: [secrets, events, pods, services], verbs: ["*"]}
EOF
kubectl create clusterrolebinding cert-manager --clusterrole=cert-manager --serviceaccount=cert-manager:cert-manager

kubectl config view --flatten > kubeconfig
kubectl --kubeconfig=kubeconfig config set-credentials cert-manager --token="$(kubectl create token cert-manager -n cert-manager)"
kubectl --kubeconfig=kubeconfig config set-context --current --user=cert-manager
`

// guidePrerequisites stands in for the installation, because the server is not in a pod.
const guidePrerequisites = `
kubectl create namespace shop
kubectl create namespace vault
kubectl create secret generic vault-tls -n vault --from-file=ca.crt="$VAULT_CACERT"
kubectl create serviceaccount vault -n vault
kubectl create clusterrolebinding vault --clusterrole=system:auth-delegator --serviceaccount=vault:vault

vault auth enable kubernetes
vault write auth/kubernetes/config kubernetes_host="$KUBE_URL" kubernetes_ca_cert="$KUBE_CA" \
    token_reviewer_jwt="$(kubectl create token vault -n vault)"
`

// acmeCertificate saves a certificate for $IP from the server $VAULT_ADDR in acme.pem.
const acmeCertificate = `
kubectl create -f - <<EOF
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: acme}
spec:
  acme:
    server: $VAULT_ADDR/v1/pki/acme/directory
    profile: shortlived
    privateKeySecretRef: {name: account}
    solvers: [{http01: {ingress: {}}}]
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: by-acme}
spec:
  secretName: by-acme
  ipAddresses: ["$IP"]
  duration: 24h
  renewBefore: 8h
  privateKey: {algorithm: ECDSA}
  issuerRef: {name: acme}
EOF
kubectl wait --for=condition=Ready --timeout=2m certificate/by-acme
kubectl get secret by-acme -o jsonpath='{.data.tls\.crt}' | base64 -d > acme.pem
`

func TestCertManager(t *testing.T) {
	dir := certManager(t)
	kube := must[*kubetest.ControlPlane](t)(kubetest.Start(t.Context(), filepath.Join(t.TempDir(), "kube")))
	t.Cleanup(kube.Stop)

	sh := kubeShell{kube, t.TempDir()}
	sh.run(t, `kubectl create -f "$CRDS"`+controllerAccount, "CRDS="+filepath.Join(dir, "crds"))
	run(t, exec.Command(filepath.Join(dir, "certmanager"), "-kubeconfig", filepath.Join(sh.dir, "kubeconfig")))

	t.Run("guide", func(t *testing.T) { followCertManagerGuide(t, sh) })
	t.Run("ACME", func(t *testing.T) { issueWithACME(t, sh) })

	if t.Failed() {
		t.Log(sh.run(t, "kubectl describe -A issuers,certificates,certificaterequests,orders,challenges"))
	}
}

// followCertManagerGuide runs the guide's commands, and changes only the server's address.
func followCertManagerGuide(t *testing.T, sh kubeShell) {
	certs := t.TempDir()
	addr := strings.Replace(startDev(t, "-dev-tls", "-dev-tls-cert-dir="+certs).addr, "http:", "https:", 1)
	env := []string{"VAULT_ADDR=" + addr, "VAULT_TOKEN=root", "VAULT_CACERT=" + filepath.Join(certs, "vault-ca.pem")}
	sh.run(t, guidePrerequisites, env...)

	page := must[[]byte](t)(os.ReadFile("../../../docs/guides/pki.md"))
	sections := []string{"Create a root and an intermediate CA", "Use cert-manager"}
	for _, block := range must[[]*markdown.Block](t)(markdown.Parse(string(page))) {
		if block.IsShell() && slices.Contains(sections, block.Section) {
			sh.run(t, strings.ReplaceAll(block.Text, "https://vault.vault:8200", addr), env...)
		}
	}

	sh.run(t, `kubectl get secret www-tls -n shop -o jsonpath='{.data.tls\.crt}' | base64 -d > www.pem
		openssl verify -CAfile root.pem -untrusted www.pem -verify_hostname www.shop.example.com www.pem`)
}

// issueWithACME responds to the challenge itself, because there are no pods and no ingress.
func issueWithACME(t *testing.T, sh kubeShell) {
	ip := ownIP()
	s := startDev(t)
	root := withACME(t, s, ip)

	web := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query := fmt.Sprintf(`jsonpath={.items[?(@.spec.token==%q)].spec.key}`, path.Base(r.URL.Path))
		key, err := sh.kube.Kubectl(r.Context(), "get", "challenges", "-o", query).Output()
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		w.Write(key)
	})}
	go web.Serve(must[net.Listener](t)(net.Listen("tcp", ip+":80")))
	defer web.Close()

	sh.run(t, acmeCertificate, "VAULT_ADDR="+s.addr, "IP="+ip)

	leaf := checkChain(t, root, filepath.Join(sh.dir, "acme.pem"), ip)
	if leaf.NotAfter.Sub(leaf.NotBefore) > 25*time.Hour {
		t.Errorf("the certificate is valid from %s to %s", leaf.NotBefore, leaf.NotAfter)
	}
}

// kubeShell runs scripts in dir, with vault and kubectl on the PATH.
type kubeShell struct {
	kube *kubetest.ControlPlane
	dir  string
}

func (sh kubeShell) run(t *testing.T, script string, env ...string) string {
	t.Helper()

	cmd := exec.CommandContext(t.Context(), "bash", "-e", "-o", "pipefail", "-c", script)
	cmd.Dir = sh.dir
	cmd.Env = append([]string{
		"HOME=" + sh.dir,
		"PATH=" + binDir + ":" + sh.kube.BinDir + ":" + os.Getenv("PATH"),
		"KUBECONFIG=" + sh.kube.Kubeconfig,
		"KUBE_URL=" + sh.kube.URL,
		"KUBE_CA=" + string(sh.kube.CA),
	}, env...)

	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s\n%v\n%s", script, err, out)
	}
	return string(out)
}
