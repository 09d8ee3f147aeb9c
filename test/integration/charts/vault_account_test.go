//go:build charts

package charts

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/internal/kube/registration"
	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// testServerAccount checks that with recommended=true, the servers' account can change only the labels of their state.
func testServerAccount(t *testing.T, cp *kubetest.ControlPlane, kubeVersion string) {
	const space = "account"
	rendered, err := vault.template(t, "--namespace", space, "--kube-version="+kubeVersion, "--set", "recommended=true")
	if err != nil {
		t.Fatal(err)
	}

	admin := syncer{adminClient(t, cp)}
	for _, o := range withoutHooks(objects(t, namespace(space, "baseline")+rendered)) {
		switch o.GetKind() {
		case "Namespace", "ServiceAccount", "Role", "RoleBinding", "ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding":
			admin.apply(t, o)
		}
	}

	newPod := func(name string) *corev1.Pod {
		return &corev1.Pod{
			Name: name, Namespace: space, Labels: map[string]string{"component": "server"},
			Spec: corev1.PodSpec{ServiceAccountName: "vault", Containers: []corev1.Container{{Name: "vault", Image: "strongroom"}}},
		}
	}
	for _, name := range []string{"vault-0", "vault-tls-0"} {
		if err := admin.Create(t.Context(), newPod(name)); err != nil {
			t.Fatal(err)
		}
	}

	server := clientAs(t, cp, "system:serviceaccount:"+space+":vault")
	patch := func(c client.Client, name, body string) error {
		return c.Patch(t.Context(), newPod(name), client.RawPatch(types.StrategicMergePatchType, []byte(body)), client.DryRunAll)
	}
	for _, change := range []struct{ pod, body string }{
		{"vault-0", `{"spec":{"containers":[{"name":"vault","image":"other"}]}}`},
		{"vault-0", `{"spec":{"activeDeadlineSeconds":1}}`},
		{"vault-0", `{"metadata":{"annotations":{"a":"b"}}}`},
		{"vault-0", `{"metadata":{"finalizers":["example.com/a"]}}`},
		{"vault-0", `{"metadata":{"generateName":"a"}}`},
		{"vault-0", `{"metadata":{"ownerReferences":[{"apiVersion":"v1","kind":"Pod","name":"a","uid":"1"}]}}`},
		{"vault-0", `{"metadata":{"labels":{"a":"b"}}}`},
		{"vault-0", `{"metadata":{"labels":{"component":"other"}}}`},
		{"vault-0", `{"metadata":{"labels":null}}`},
		{"vault-tls-0", `{"metadata":{"labels":{"vault-active":"true"}}}`},
	} {
		poll.Within(t, poll.Timeout, func() error { // the API server loads policies in the background
			if result := fmt.Sprint(patch(server, change.pod, change.body)); !strings.Contains(result, "may change only") {
				return fmt.Errorf("the policy did not refuse %v: %s", change, result)
			}
			return nil
		})
		if err := patch(admin, change.pod, change.body); err != nil {
			t.Errorf("the administrator cannot apply %v: %v", change, err)
		}
	}

	for key, value := range registration.Labels(registration.State{}, "1.0.0") {
		if err := patch(server, "vault-0", fmt.Sprintf(`{"metadata":{"labels":{%q:%q}}}`, key, value)); err != nil {
			t.Errorf("a server cannot set %s: %v", key, err)
		}
	}
}

func clientAs(t *testing.T, cp *kubetest.ControlPlane, user string) client.Client {
	t.Helper()
	config, err := clientcmd.BuildConfigFromFlags("", cp.Kubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	config.QPS = -1
	config.Impersonate.UserName = user

	c, err := client.New(config, client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return c
}
