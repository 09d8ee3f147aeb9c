//go:build release

package idle_test

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/stage"
)

const (
	servers   = 3
	perKind   = 10 // VaultSecrets that follow the server's events, and VaultStaticSecrets that poll
	namespace = "apps"
	leaseKey  = "/registry/leases/default/vault-secrets-operator"
)

// install starts the servers and the operator as the charts would, but as processes. It returns when all resources are synced.
func install(t *testing.T) *stage.Stage {
	t.Helper()
	s, err := stage.StartWith(t.Context(), t.TempDir(), os.Stderr, stage.Options{
		Servers:   servers,
		Configure: func(cp *kubetest.ControlPlane, options *cluster.Options) { simulatePods(t, cp, options) },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() && s.Operator != nil {
			t.Logf("the end of the operator's log:\n%s", s.Operator.Tail())
		}
		if err := s.Stop(); err != nil {
			t.Error(err)
		}
	})

	createResources(t, s)
	if err := s.StartOperator(append(operatorArgs(t), "--leader-election-namespace=default")...); err != nil {
		t.Fatal(err)
	}

	awaitLines(t, s, servers, "false", "pods", "-n", "vault", "-o", "custom-columns=:.metadata.labels.vault-sealed")
	awaitLines(t, s, 2*perKind, "Valid", "vaultsecrets,vaultstaticsecrets", "-n", namespace, "-o", "custom-columns=:.status.status")
	awaitLines(t, s, perKind, v1beta1.UpdatesEvents, "vaultsecrets", "-n", namespace, "-o", "custom-columns=:.status.updates")
	return s
}

// awaitLines waits until kubectl get prints n lines with the value want.
func awaitLines(t *testing.T, s *stage.Stage, n int, want string, args ...string) {
	t.Helper()
	poll.Within(t, poll.Timeout, func() error {
		out, err := s.Kubectl(t.Context(), "", append([]string{"get"}, args...)...)
		if err != nil {
			return err
		}
		if got := strings.Fields(out); !slices.Equal(got, slices.Repeat([]string{want}, n)) {
			return fmt.Errorf("kubectl get %v prints %v, want %d times %s", args, got, n, want)
		}
		return nil
	})
}

// simulatePods gives each server a Pod object to label, and the chart's service account. The pods stay Pending.
func simulatePods(t *testing.T, cp *kubetest.ControlPlane, options *cluster.Options) {
	t.Helper()
	kubectl := func(input string, args ...string) []byte {
		cmd := cp.Kubectl(t.Context(), args...)
		cmd.Stdin = strings.NewReader(input)
		cmd.Stderr = t.Output()
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("kubectl %v: %v", args, err)
		}
		return out
	}

	kubectl("", "create", "namespace", "vault")
	kubectl(manifests(t, "vault/recommended", "ServiceAccount", "Role", "RoleBinding", "Service"), "apply", "-f", "-")
	for i := range servers {
		kubectl("", "run", fmt.Sprint("vault-", i), "-n", "vault", "--image=unused", `--overrides={"spec": {"serviceAccountName": "vault"}}`)
	}

	run := t.TempDir()
	account := filepath.Join(run, "secrets/kubernetes.io/serviceaccount")
	token := kubectl("", "create", "token", "vault", "-n", "vault", "--duration=24h")
	err := errors.Join(
		os.MkdirAll(account, 0o700),
		os.WriteFile(filepath.Join(account, "token"), token, 0o600),
		os.WriteFile(filepath.Join(account, "ca.crt"), cp.CA, 0o600),
	)
	if err != nil {
		t.Fatal(err)
	}

	api, err := url.Parse(cp.URL)
	if err != nil {
		t.Fatal(err)
	}

	options.Patience = 3 // an election would change the labels
	options.Config = `service_registration "kubernetes" {}`
	options.Env = []string{"KUBERNETES_SERVICE_HOST=" + api.Hostname(), "KUBERNETES_SERVICE_PORT=" + api.Port(), "VAULT_K8S_NAMESPACE=vault"}
	options.Wrap = func(i int, command []string) []string { // the service account's files have a fixed path
		script := fmt.Sprintf(`mount -n --bind "$0" /var/run && VAULT_K8S_POD_NAME=vault-%d exec "$@"`, i)
		return append([]string{"unshare", "--mount", "sh", "-c", script, run}, command...)
	}
}

// manifests returns the objects of some kinds from a chart's expected output, which the chart tests keep current.
func manifests(t *testing.T, chart string, kinds ...string) string {
	t.Helper()
	golden, err := os.ReadFile(filepath.Join("../charts/testdata", chart, "golden.yaml"))
	if err != nil {
		t.Fatal(err)
	}

	var selected []string
	for document := range strings.SplitSeq(string(golden), "\n---\n") {
		var object metav1.TypeMeta
		if err := yaml.Unmarshal([]byte(document), &object); err != nil {
			t.Fatal(err)
		}
		if slices.Contains(kinds, object.Kind) {
			selected = append(selected, document)
		}
	}
	return strings.Join(selected, "\n---\n")
}

// operatorArgs returns the chart's default arguments without its fixed ports, followed by $IDLE_OPERATOR_ARGS.
func operatorArgs(t *testing.T) []string {
	t.Helper()
	var deployment appsv1.Deployment
	if err := yaml.Unmarshal([]byte(manifests(t, "vault-secrets-operator/default", "Deployment")), &deployment); err != nil {
		t.Fatal(err)
	}

	args := deployment.Spec.Template.Spec.Containers[0].Args
	args = slices.DeleteFunc(args, func(arg string) bool { return strings.Contains(arg, "-bind-address=") })
	return append(args, strings.Fields(os.Getenv("IDLE_OPERATOR_ARGS"))...)
}

func createResources(t *testing.T, s *stage.Stage) {
	t.Helper()
	ctx := t.Context()
	err := errors.Join(
		s.Tenant(ctx, namespace),
		s.Write(ctx, "auth/kubernetes/role/"+namespace, map[string]any{"token_ttl": "1m"}), // so that the token is renewed
	)
	if err != nil {
		t.Fatal(err)
	}

	for i := range perKind {
		name := fmt.Sprint("app-", i)
		polled := fmt.Sprint("polled-", i)
		err := errors.Join(
			s.Put(ctx, namespace+"/"+name, map[string]any{"password": "unchanging"}),
			s.VaultSecret(ctx, namespace, name),
			s.Kube.Create(ctx, &v1beta1.VaultStaticSecret{
				Namespace: namespace, Name: polled,
				Spec: v1beta1.VaultStaticSecretSpec{
					VaultAuthRef: "auth",
					Mount:        "secret",
					Type:         "kv-v2",
					Path:         namespace + "/" + name,
					RefreshAfter: "10s",
					Destination:  v1beta1.Destination{Name: polled, Create: true},
				},
			}),
		)
		if err != nil {
			t.Fatal(err)
		}
	}
}
