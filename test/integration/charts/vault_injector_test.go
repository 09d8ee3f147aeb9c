//go:build charts

package charts

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/strongroom/strongroom/internal/injector"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

func TestVaultInjector(t *testing.T) {
	const deployment, hook, rights = "injector-deployment.yaml", "injector-mutating-webhook.yaml", "injector-rbac.yaml"
	const on = "injector.enabled=true"
	variable := func(name string) string {
		return ".spec.template.spec.containers[0].env[?(@.name=='" + name + "')].value"
	}
	refused := func(set, says string) behaviour {
		return behaviour{name: set, set: []string{on, set}, file: deployment, fails: says}
	}
	testBehaviours(t, vault, []behaviour{
		{name: "off", file: deployment, none: true},
		{name: "with everything", set: []string{"injector.enabled=-"}, file: deployment, want: map[string]string{
			".metadata.name": "vault-agent-injector", variable("AGENT_INJECT_VAULT_ADDR"): "http://vault.vault.svc:8200", variable("AGENT_INJECT_VAULT_IMAGE"): "strongroom:*",
			variable("AGENT_INJECT_TLS_AUTO"): "vault-agent-injector-cfg", variable("AGENT_INJECT_VAULT_CA_FILE"): "",
		}},
		{name: "a server elsewhere", set: []string{on, "global.externalVaultAddr=https://v:1", "server.tls.enabled=true"}, file: deployment, want: map[string]string{variable("AGENT_INJECT_VAULT_ADDR"): "https://v:1", ".spec.template.spec.volumes": ""}},
		{name: "TLS", set: []string{on, "server.tls.enabled=true"}, file: deployment, want: map[string]string{
			variable("AGENT_INJECT_VAULT_ADDR"): "https://vault.vault.svc:8200", ".spec.template.spec.volumes[0].secret": "*ca.crt*",
		}},
		{name: "the user's variable", set: []string{on, "injector.extraEnvironmentVars.AGENT_INJECT_VAULT_ADDR=http://mine"}, file: deployment, want: map[string]string{variable("AGENT_INJECT_VAULT_ADDR"): "http://mine"}},
		{name: "images are not checked", set: []string{on, "global.skipImageCheck=true"}, file: deployment, want: map[string]string{variable("AGENT_INJECT_SKIP_IMAGE_CHECK"): "true"}},
		{name: "OpenShift", set: []string{on, "global.openshift=true"}, file: deployment, want: map[string]string{variable("AGENT_INJECT_SET_SECURITY_CONTEXT"): "false", ".spec.template.spec.securityContext": ""}},
		{name: "the user's certificate", set: []string{on, "injector.certs.secretName=tls", "injector.certs.caBundle=Zm9v"}, file: deployment, want: map[string]string{
			variable("AGENT_INJECT_TLS_CERT_FILE"): "/etc/injector/certs/tls.crt", variable("AGENT_INJECT_TLS_AUTO"): "", ".spec.template.spec.volumes[0].secret.secretName": "tls",
		}},
		{name: "its authority", set: []string{on, "injector.certs.secretName=tls", "injector.certs.caBundle=Zm9v"}, file: hook, want: map[string]string{".webhooks[0].clientConfig.caBundle": "Zm9v"}},
		{name: "an injector that is away", set: []string{on}, file: hook, want: map[string]string{".webhooks[0].failurePolicy": "Fail", ".webhooks[0].matchConditions[0].name": "annotated"}},
		{name: "the same in an old cluster", set: []string{on}, args: []string{"--kube-version=1.29.0"}, file: hook, want: map[string]string{".webhooks[0].failurePolicy": "Ignore", ".webhooks[0].matchConditions": ""}},
		{name: "by the older names", set: []string{on, "injector.failurePolicy=Ignore", "injector.namespaceSelector.matchLabels.a=b", "injector.objectSelector.matchLabels.c=d"}, file: hook, want: map[string]string{
			".webhooks[0].failurePolicy": "Ignore", ".webhooks[0].namespaceSelector.matchLabels.a": "b", ".webhooks[0].objectSelector.matchLabels.c": "d",
		}},
		{name: "a long name", set: []string{on, "fullnameOverride=" + strings.Repeat("long", 13)}, file: rights, want: map[string]string{".metadata.name": "longlonglong*"}},
		refused("injector.replica=2", "injector.replica: there is no such value"),
		refused("injector.agentDefaults.cpu=1", "injector.agentDefaults.cpu: there is no such value"),
		refused("injector.certs.caBundle=x", "injector.certs.caBundle has no effect without injector.certs.secretName"),
		refused("server.enabled=false", "injector.enabled needs a server"),
	})
}

// replica is an injector in this process. It has the rights and the variables that the chart gives to its pods.
type replica struct {
	address string
	log     *lockedBuffer
}

type lockedBuffer struct {
	sync.Mutex
	bytes.Buffer
}

func (b *lockedBuffer) Write(text []byte) (int, error) {
	b.Lock()
	defer b.Unlock()
	return b.Buffer.Write(text)
}

func (b *lockedBuffer) String() string {
	b.Lock()
	defer b.Unlock()
	return b.Buffer.String()
}

func startInjector(t *testing.T, kubeconfig, server string, deployment object) replica {
	t.Helper()
	r := replica{freeport.Addr(t), &lockedBuffer{}}
	lookup := func(name string) (string, bool) {
		text := field(t, deployment, ".spec.template.spec.containers[0].env[?(@.name=='"+name+"')].value")
		return text, text != ""
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan int, 1)
	args := []string{"-kubeconfig=" + kubeconfig, "-listen=" + r.address, "-tls-auto-hosts=localhost", "-log-level=debug", "-vault-address=" + server}
	go func() { done <- injector.Main(ctx, args, lookup, r.log, r.log) }()
	t.Cleanup(func() {
		cancel()
		if code := <-done; code != 0 || t.Failed() {
			t.Errorf("the injector ended with %d; its log:\n%s", code, r.log)
		}
	})
	return r
}

// control is kubectl at a control plane.
type control struct {
	*testing.T
	cp *kubetest.ControlPlane
}

func (c control) try(input string, args ...string) (string, error) {
	cmd := c.cp.Kubectl(c.Context(), args...)
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (c control) must(input string, args ...string) string {
	c.Helper()
	out, err := c.try(input, args...)
	if err != nil {
		c.Fatalf("kubectl %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

func (c control) give(verb string, o object) {
	c.Helper()
	text, err := yaml.Marshal(o.Object)
	if err != nil {
		c.Fatal(err)
	}
	c.must(string(text), verb, "-f", "-")
}

// account is a kubeconfig with the rights that the chart gives to a service account.
func (c control) account(name string) string {
	c.Helper()
	file := filepath.Join(c.TempDir(), "kubeconfig")
	token := strings.TrimSpace(c.must("", "create", "token", name, "-n", "vault"))
	text := fmt.Sprintf("current-context: c\ncontexts: [{name: c, context: {cluster: c, user: u, namespace: vault}}]\n"+
		"clusters: [{name: c, cluster: {server: %q, certificate-authority: %q}}]\nusers: [{name: u, user: {token: %s}}]\n", c.cp.URL, c.cp.CAFile, token)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		c.Fatal(err)
	}
	return file
}

// point has the API server call one replica, at this machine, since there are no nodes. It forgets whom to trust, as after a careless update.
func (c control) point(hook object, at replica) {
	c.Helper()
	o := object{Unstructured: *hook.DeepCopy()}
	hooks, _, _ := unstructured.NestedSlice(o.Object, "webhooks")
	_, port, _ := strings.Cut(at.address, ":")
	hooks[0].(map[string]any)["clientConfig"] = map[string]any{"url": "https://localhost:" + port + "/mutate"}
	o.Object["webhooks"] = hooks
	c.must("", "delete", "mutatingwebhookconfiguration", o.GetName(), "--ignore-not-found")
	c.give("create", o)
}

// Pods with the annotations of the injector, and more of them.
const (
	annotatedPod = `{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "%s", "annotations": {%s}}, "spec": {"containers": [{"name": "app", "image": "app"}]}}`
	goodNotes    = `"vault.hashicorp.com/agent-inject": "true", "vault.hashicorp.com/role": "app", "vault.hashicorp.com/agent-inject-secret-db": "secret/data/db"`
)

// testInjector has a real API server ask two replicas about real pods.
func testInjector(t *testing.T, cp *kubetest.ControlPlane) {
	c := control{t, cp}
	c.must(namespace("vault", "restricted"), "apply", "-f", "-")
	rendered, err := vault.template(t, "--set", "injector.enabled=true")
	if err != nil {
		t.Fatal(err)
	}
	var deployment, hook object
	for _, o := range objects(t, rendered) {
		switch {
		case o.GetKind() == "MutatingWebhookConfiguration":
			hook = o
		case strings.HasPrefix(o.template, "injector-"):
			c.give("apply", o)
			if o.GetKind() == "Deployment" {
				deployment = o
			}
		}
	}
	account, server := c.account("vault-agent-injector"), newSecretServer(c)
	for i, at := range []replica{startInjector(t, account, server.root.Address(), deployment), startInjector(t, account, server.root.Address(), deployment)} {
		c.point(hook, at)
		name := fmt.Sprint("app-", i)
		poll.Within(t, poll.Timeout, func() error {
			out, err := c.try(fmt.Sprintf(annotatedPod, name, goodNotes), "create", "-f", "-")
			if err == nil {
				return nil
			}
			if !strings.Contains(out, "failed calling webhook") {
				t.Fatal(out)
			}
			return errors.New(out)
		})
		got := c.must("", "get", "pod", name, "-o", "jsonpath={.spec.initContainers[0].name} {.spec.initContainers[0].restartPolicy} {.spec.containers[0].volumeMounts[*].mountPath}")
		if !strings.HasPrefix(got, "vault-agent Always ") || !strings.Contains(got, "/vault/secrets") {
			t.Errorf("%s has %s", name, got)
		}
	}
	namesSecret := func(message string) bool { return strings.Contains(message, `"bd"`) }
	if out, err := c.try(fmt.Sprintf(annotatedPod, "wrong", goodNotes+`, "vault.hashicorp.com/agent-inject-perms-bd": "0400"`), "create", "-f", "-"); err == nil || !strings.Contains(out, "denied the request") || !namesSecret(out) {
		t.Errorf("a wrong annotation: %s", out)
	}
	poll.Within(t, poll.Timeout, func() error {
		if said := c.must("", "get", "events", "--field-selector=reason=FailedInjection,involvedObject.name=wrong", "-o", "jsonpath={.items[*].message}"); !namesSecret(said) {
			return fmt.Errorf("the event says %q", said)
		}
		return nil
	})
	c.must(fmt.Sprintf(annotatedPod, "plain", ""), "create", "-f", "-")
	testAgents(c, server)
	t.Run("the CSI provider's event", func(t *testing.T) { testProviderEvent(control{t, cp}, server) })
	c.must("", "delete", "mutatingwebhookconfiguration", hook.GetName())
}
