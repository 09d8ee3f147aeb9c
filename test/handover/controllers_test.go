//go:build release

package handover_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/strongroom/strongroom/test/helpers/nometadata"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/thirdparty"
)

// TestWithRealControllers takes the Secrets from running External Secrets and Sealed Secrets controllers.
func TestWithRealControllers(t *testing.T) {
	esoDir, sealedDir := thirdparty.ExternalSecrets(t), thirdparty.SealedSecrets(t)
	w := newWorld(t)
	w.kubectl(t, "", "create", "-f", filepath.Join(esoDir, "bundle.yaml"), "-f", filepath.Join(sealedDir, "bitnami.com_sealedsecrets.yaml"))
	w.awaitKinds(t)

	c := controllers{world: w, kubeseal: filepath.Join(sealedDir, "kubeseal"), certificate: filepath.Join(t.TempDir(), "sealing.pem")}
	c.startExternalSecrets(t, esoDir)
	c.startSealedSecrets(t, sealedDir)
	testFortySecrets(t, w, c)
}

type controllers struct {
	*world
	kubeseal, certificate string
}

func (c controllers) start(t *testing.T, name string, cmd *exec.Cmd) {
	cmd.Env = append(nometadata.Env(), "KUBECONFIG="+c.kubeconfig, "POD_NAMESPACE=kube-system")
	process, err := c.Servers.Run(name, cmd)
	check(t, err)
	t.Cleanup(func() {
		_ = process.Stop() // its exit code is its own affair
		if t.Failed() {
			t.Logf("the end of the log of %s:\n%s", name, process.Tail())
		}
	})
}

// startExternalSecrets has another mount stand for the old provider, such as 1Password.
func (c controllers) startExternalSecrets(t *testing.T, dir string) {
	check(t, c.Write(t.Context(), "sys/mounts/old", map[string]any{"type": "kv"}))
	token := newSecret("kube-system", "old-provider")
	token.Data = map[string][]byte{"token": []byte(c.Root.Token())}
	c.create(t, token)

	c.apply(t, "test", "", fmt.Sprintf(`{apiVersion: external-secrets.io/v1, kind: ClusterSecretStore, metadata: {name: old}, spec: {provider: {vault: {
  server: %q, path: old, version: v1, auth: {tokenSecretRef: {namespace: kube-system, name: old-provider, key: token}}}}}}`, c.address))
	c.start(t, "external-secrets", exec.Command(filepath.Join(dir, "external-secrets"), "--metrics-addr=0"))
	c.kubectl(t, "", "wait", "--for=condition=Ready", "--timeout=1m", "clustersecretstore/old")
}

func (c controllers) startSealedSecrets(t *testing.T, dir string) {
	c.start(t, "sealed-secrets", exec.Command(filepath.Join(dir, "controller"), "--listen-addr=127.0.0.1:0", "--listen-metrics-addr=127.0.0.1:0", "--key-size=2048"))

	poll.Until(t, "the sealing key", func() bool {
		pem := c.kubectl(t, "", "get", "secrets", "-n", "kube-system", "-l", "sealedsecrets.bitnami.com/sealed-secrets-key",
			"-o", `go-template={{range .items}}{{index .data "tls.crt" | base64decode}}{{end}}`)
		check(t, os.WriteFile(c.certificate, []byte(pem), 0o600))
		return pem != ""
	})
}

func (c controllers) external(t *testing.T, secret *corev1.Secret) {
	path := secret.Namespace + "/" + secret.Name
	check(t, c.Write(t.Context(), "old/"+path, map[string]any{"password": string(secret.Data["password"])}))

	spec := "refreshInterval: 1s, secretStoreRef: {kind: ClusterSecretStore, name: old}, dataFrom: [{extract: {key: " + path + "}}]"
	c.kubectl(t, externalSecret(secret.Name, spec), "apply", "-n", secret.Namespace, "-f", "-")
	c.awaitSecret(t, secret.Namespace, secret.Name, exists)
}

func (c controllers) seal(t *testing.T, secret *corev1.Secret) {
	secret.APIVersion, secret.Kind = "v1", "Secret"
	plain, err := json.Marshal(secret)
	check(t, err)

	cmd := exec.CommandContext(t.Context(), c.kubeseal, "--cert", c.certificate)
	cmd.Stdin, cmd.Stderr = bytes.NewReader(plain), t.Output()
	sealed, err := cmd.Output()
	check(t, err)
	c.apply(t, "test", secret.Namespace, string(sealed))
}

func (c controllers) sealed(t *testing.T, secret *corev1.Secret) {
	c.seal(t, secret)
	c.awaitSecret(t, secret.Namespace, secret.Name, exists)
}

// provoke changes the value at the old source.
func (c controllers) provoke(t *testing.T, secret *corev1.Secret, kind string) {
	refusal := "already exists and is not managed by SealedSecret"
	if kind == "ExternalSecret" {
		refusal = "already owned by another VaultSecret controller"
		check(t, c.Write(t.Context(), "old/"+secret.Namespace+"/"+secret.Name, map[string]any{"password": "stale"}))
	} else {
		changed := secret.DeepCopy()
		changed.Data = map[string][]byte{"password": []byte("stale")}
		c.seal(t, changed)
	}

	poll.Within(t, poll.Timeout, func() error {
		events := c.kubectl(t, "", "get", "events", "-n", secret.Namespace, "--field-selector=involvedObject.name="+secret.Name, "-o", "jsonpath={.items[*].message}")
		if !strings.Contains(events, refusal) {
			return fmt.Errorf("the events of %s %s are %q", kind, secret.Name, events)
		}
		return nil
	})
}
