//go:build release

package clients

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/markdown"
	"github.com/strongroom/strongroom/test/helpers/nometadata"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/thirdparty"
)

// ownStore has a role of its own, which may also write.
const ownStore = `apiVersion: external-secrets.io/v1
kind: SecretStore
metadata: {name: vault}
spec:
  provider:
    vault:
      server: %s
      caProvider: {type: ConfigMap, name: vault-ca, key: ca.crt}
      path: secret
      auth:
        kubernetes: {role: app, serviceAccountRef: {name: app}}
`

// eso is a running operator, with a Kubernetes and a server that uses TLS.
type eso struct {
	kube   *kubetest.ControlPlane
	server *server
	caFile string
}

// vault runs commands with the root token, and returns their output.
func (e eso) vault(t *testing.T, script string) string {
	t.Helper()
	stdout, stderr, code := e.server.shell(t, fmt.Sprintf("set -e; export VAULT_TOKEN=root VAULT_CACERT=%q\n%s", e.caFile, script))
	if code != 0 {
		t.Fatalf("%s\n%s%s", script, stdout, stderr)
	}
	return strings.TrimSpace(stdout)
}

func (e eso) kubectl(t *testing.T, stdin string, args ...string) string {
	t.Helper()
	var stderr strings.Builder
	cmd := e.kube.Kubectl(t.Context(), append([]string{"--namespace=myapp"}, args...)...)
	cmd.Stdin, cmd.Stderr = strings.NewReader(stdin), &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("kubectl %v: %v\n%s", args, err, &stderr)
	}
	return string(out)
}

// apply applies an ExternalSecret or PushSecret that uses ownStore. spec has its other fields.
func (e eso) apply(t *testing.T, kind, name, spec string) {
	t.Helper()
	version, store := "v1", "secretStoreRef: {name: vault}"
	if kind == "PushSecret" {
		version, store = "v1alpha1", "secretStoreRefs: [{name: vault}]"
	}
	const manifest = "apiVersion: external-secrets.io/%s\nkind: %s\nmetadata: {name: %s}\nspec: {refreshInterval: 1s, %s, %s}"
	e.kubectl(t, fmt.Sprintf(manifest, version, kind, name, store, spec), "apply", "-f", "-")
}

// awaitSecret waits until a Secret has exactly these keys and values.
func (e eso) awaitSecret(t *testing.T, name string, want map[string]string) {
	t.Helper()
	poll.Within(t, poll.Timeout, func() error {
		var secret struct{ Data map[string][]byte }
		err := json.Unmarshal([]byte(e.kubectl(t, "", "get", "secret", name, "--ignore-not-found", "-o", "json")), &secret)
		if err != nil || !maps.EqualFunc(secret.Data, want, func(got []byte, want string) bool { return string(got) == want }) {
			return fmt.Errorf("the Secret %s has %q, want %q", name, secret.Data, want)
		}
		return nil
	})
}

// awaitOutput waits until the output of a script contains want.
func (e eso) awaitOutput(t *testing.T, script, want string) {
	t.Helper()
	poll.Within(t, poll.Timeout, func() error {
		if got := e.vault(t, script+" 2>&1 || true"); !strings.Contains(got, want) {
			return fmt.Errorf("%s printed %q, want %q", script, got, want)
		}
		return nil
	})
}

// awaitEvent waits until the operator has reported text for the resource.
func (e eso) awaitEvent(t *testing.T, name, text string) {
	t.Helper()
	poll.Within(t, poll.Timeout, func() error {
		got := e.kubectl(t, "", "get", "events", "--field-selector=involvedObject.name="+name, "-o", "jsonpath={.items[*].message}")
		if !strings.Contains(got, text) {
			return fmt.Errorf("the events of %s are %q, want %q", name, got, text)
		}
		return nil
	})
}

// startESO also creates the role, the store and the ExternalSecret of the guide.
func startESO(t *testing.T) eso {
	dir, certs := thirdparty.ExternalSecrets(t), t.TempDir()
	e := eso{kubetest.New(t), startDev(t, "-dev-tls", "-dev-tls-cert-dir="+certs), filepath.Join(certs, "vault-ca.pem")}
	e.server.addr = strings.Replace(e.server.addr, "http:", "https:", 1)
	e.kubectl(t, "", "create", "-f", filepath.Join(dir, "bundle.yaml"))
	for _, command := range []string{
		"wait --for=condition=Established crd --all",
		"create namespace myapp",
		"create serviceaccount app",
		"create serviceaccount reviewer",
		"create clusterrolebinding reviewer --clusterrole=system:auth-delegator --serviceaccount=myapp:reviewer",
		"create configmap vault-ca --from-file=ca.crt=" + e.caFile,
		"create namespace vault",
		"create secret generic vault-tls --namespace=vault --from-file=ca.crt=" + e.caFile,
	} {
		e.kubectl(t, "", strings.Fields(command)...)
	}
	e.vault(t, fmt.Sprintf("vault auth enable kubernetes\nvault write auth/kubernetes/config kubernetes_host=%s kubernetes_ca_cert=@%q token_reviewer_jwt=%s",
		e.kube.URL, e.kube.CAFile, e.kubectl(t, "", "create", "token", "reviewer")))

	e.createAppsRole(t)

	page := must[[]byte](t)(os.ReadFile("../../../docs/guides/workloads.md"))
	for _, b := range must[[]*markdown.Block](t)(markdown.Parse(string(page))) {
		if strings.Contains(b.Text, "auth/kubernetes/role/app") {
			e.vault(t, b.Text)
		} else if b.Section == "External Secrets Operator" {
			e.kubectl(t, strings.Replace(b.Text, "https://vault.vault.svc:8200", e.server.addr, 1), "apply", "-f", "-")
		}
	}
	e.kubectl(t, fmt.Sprintf(ownStore, e.server.addr), "apply", "-f", "-")

	cmd := exec.Command(filepath.Join(dir, "external-secrets"), "--metrics-addr=0")
	cmd.Env = slices.Concat(nometadata.Env(), []string{"KUBECONFIG=" + e.kube.Kubeconfig})
	run(t, cmd)
	return e
}

// TestExternalSecrets runs the guide's example, and checks what the guide says about each feature.
func TestExternalSecrets(t *testing.T) {
	e := startESO(t)
	e.awaitSecret(t, "app", map[string]string{"password": "correct-horse"})
	e.vault(t, `vault policy write more - <<EOF
path "secret/data/shop/*"       { capabilities = ["read"] }
path "secret/metadata/shop/*"   { capabilities = ["list", "read"] }
path "secret/data/pushed/*"     { capabilities = ["create", "read", "update", "delete"] }
path "secret/metadata/pushed/*" { capabilities = ["create", "read", "update", "delete"] }
EOF
vault write auth/kubernetes/role/app policies=app,more`)
	t.Run("the role apps", e.testAppsRole)
	t.Run("ExternalSecret", e.testExternalSecret)
	t.Run("find", e.testFind)
	t.Run("PushSecret", e.testPushSecret)

	// The operator logs in for each sync, so tokens would pile up if it could not revoke them.
	e.kubectl(t, "", "delete", "externalsecrets,pushsecrets", "--all", "--timeout=1m")
	e.awaitOutput(t, `echo "tokens: $(vault list -format=yaml auth/token/accessors | wc -l)."`, "tokens: 1.")
}

func (e eso) createAppsRole(t *testing.T) {
	var example struct{ Spec struct{ HCL string } }
	if err := yaml.Unmarshal(must[[]byte](t)(os.ReadFile("../../../examples/apps-role.yaml")), &example); err != nil {
		t.Fatal(err)
	}

	policy := strings.ReplaceAll(example.Spec.HCL, "{{accessor:kubernetes}}", e.vault(t, "vault read -field=accessor sys/auth/kubernetes"))
	e.vault(t, "vault policy write strongroom-apps - <<EOF\n"+policy+`EOF
vault write auth/kubernetes/role/apps bound_service_account_names='*' bound_service_account_namespaces='*' \
  audience=strongroom-apps policies=strongroom-apps token_no_default_policy=true
vault kv put secret/apps/myapp/db password=correct-horse
vault kv put secret/apps/myapp-2/db password=another`)
}

// The guide's ClusterSecretStore gives each namespace its own identity.
func (e eso) testAppsRole(t *testing.T) {
	request := func(namespace, name, from string) {
		const manifest = "apiVersion: external-secrets.io/v1\nkind: ExternalSecret\nmetadata: {name: %s}\n" +
			"spec: {secretStoreRef: {kind: ClusterSecretStore, name: vault}, dataFrom: [{%s}]}"
		e.kubectl(t, fmt.Sprintf(manifest, name, from), "apply", "--namespace="+namespace, "-f", "-")
	}

	e.kubectl(t, "", "create", "namespace", "myapp-2")
	request("myapp-2", "own", "extract: {key: apps/myapp-2/db}")
	e.kubectl(t, "", "wait", "--namespace=myapp-2", "--for=condition=Ready", "--timeout=1m", "externalsecret/own")

	request("myapp", "neighbour", "extract: {key: apps/myapp-2/db}")
	e.awaitEvent(t, "neighbour", "permission denied")
	request("myapp", "found", "find: {path: apps/myapp, name: {regexp: db}}")
	e.awaitSecret(t, "found", map[string]string{"apps_myapp_db": `{"password":"correct-horse"}`})
}

func (e eso) testExternalSecret(t *testing.T) {
	e.vault(t, `echo '{"password": "first", "pool": {"size": 12345678901}}' | vault kv put secret/shop/db -
vault kv metadata put -custom-metadata=owner=shop secret/shop/db`)
	e.apply(t, "ExternalSecret", "db", `data: [
  {secretKey: latest, remoteRef: {key: shop/db, property: password}},
  {secretKey: pinned, remoteRef: {key: shop/db, property: password, version: "1"}},
  {secretKey: nested, remoteRef: {key: shop/db, property: pool.size}},
  {secretKey: owner, remoteRef: {key: shop/db, property: owner, metadataPolicy: Fetch}}]`)
	want := map[string]string{"latest": "first", "pinned": "first", "nested": "12345678901", "owner": "shop"}
	e.awaitSecret(t, "db", want)
	e.vault(t, "vault kv put secret/shop/db password=second pool.size=5")
	want["latest"], want["nested"] = "second", "5"
	e.awaitSecret(t, "db", want)

	e.vault(t, "vault kv put secret/shop/old key=value")
	e.apply(t, "ExternalSecret", "old", "target: {deletionPolicy: Delete}, dataFrom: [{extract: {key: shop/old}}]")
	e.awaitSecret(t, "old", map[string]string{"key": "value"})
	e.vault(t, "vault kv delete secret/shop/old")
	e.kubectl(t, "", "wait", "--for=delete", "--timeout=1m", "secret/old")

	e.apply(t, "ExternalSecret", "denied", "dataFrom: [{extract: {key: bank}}]")
	e.awaitEvent(t, "denied", "permission denied")
}

func (e eso) testFind(t *testing.T) {
	e.vault(t, `for name in api-key eu/api-key gone-key other; do vault kv put secret/shop/$name value=$name; done
for name in other gone-key; do vault kv metadata put -custom-metadata=team=web secret/shop/$name; done
vault kv delete secret/shop/gone-key`)
	e.apply(t, "ExternalSecret", "by-name", `dataFrom: [{find: {path: shop, name: {regexp: "-key$"}}}]`)
	e.apply(t, "ExternalSecret", "by-tag", "dataFrom: [{find: {path: shop, tags: {team: web}}}]")
	e.apply(t, "ExternalSecret", "no-path", `dataFrom: [{find: {name: {regexp: "^shop/"}}}]`)
	e.awaitSecret(t, "by-name", map[string]string{"shop_api-key": `{"value":"api-key"}`, "shop_eu_api-key": `{"value":"eu/api-key"}`})
	e.awaitSecret(t, "by-tag", map[string]string{"shop_other": `{"value":"other"}`})
	e.awaitEvent(t, "no-path", "permission denied")
}

func (e eso) testPushSecret(t *testing.T) {
	push := func(name, match string) {
		e.apply(t, "PushSecret", name, "deletionPolicy: Delete, selector: {secret: {name: source}}, data: [{match: "+match+"}]")
	}
	e.kubectl(t, "", "create", "secret", "generic", "source", "--from-literal=user=alice", "--from-literal=password=first")
	push("whole", "{remoteRef: {remoteKey: pushed/whole}}")
	push("one-key", "{secretKey: password, remoteRef: {remoteKey: pushed/one-key, property: pw}}")
	e.awaitOutput(t, "vault kv get -field=user secret/pushed/whole", "alice")
	e.awaitOutput(t, "vault kv get -field=pw secret/pushed/one-key", "first")
	e.kubectl(t, "", "patch", "secret", "source", "-p", `{"stringData": {"password": "second"}}`)
	e.awaitOutput(t, "vault kv get -field=password secret/pushed/whole", "second")
	e.awaitOutput(t, "vault kv get -field=pw secret/pushed/one-key", "second")

	e.vault(t, "vault kv put secret/pushed/foreign key=value\nvault kv metadata put -cas-required secret/pushed/cas")
	push("foreign", "{remoteRef: {remoteKey: pushed/foreign}}")
	push("cas", "{remoteRef: {remoteKey: pushed/cas}}")
	e.awaitEvent(t, "foreign", "not managed by external-secrets")
	e.awaitEvent(t, "cas", "check-and-set")

	if got := e.vault(t, "vault read -field=current_version secret/metadata/pushed/whole"); got != "2" {
		t.Errorf("two values were pushed as %s versions", got)
	}
	e.kubectl(t, "", "delete", "pushsecret", "whole", "one-key", "--timeout=1m")
	e.awaitOutput(t, "vault kv metadata get secret/pushed/whole", "No value found")
	e.awaitOutput(t, "vault kv metadata get secret/pushed/one-key", "No value found")
}
