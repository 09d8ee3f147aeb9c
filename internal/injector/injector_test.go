package injector

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/injector/patch"
	"github.com/strongroom/strongroom/internal/kube"
)

// events collects the recorded events.
type events []string

func (e *events) Warn(_ context.Context, about kube.Object, _, reason, message string) error {
	*e = append(*e, about.Namespace+" "+about.Kind+"/"+about.Name+" "+reason+": "+message)
	return nil
}

func TestAnswers(t *testing.T) {
	const (
		pod   = `{"metadata": {"generateName": "app-", "ownerReferences": [{"kind": "ReplicaSet", "name": "app-1", "uid": "u", "controller": true}], "annotations": {%s}}, "spec": {"containers": [{"name": "app"}]}}`
		good  = `"vault.hashicorp.com/agent-inject": "true", "vault.hashicorp.com/role": "app", "vault.hashicorp.com/agent-inject-secret-db": "x"`
		wrong = good + `, "vault.hashicorp.com/typo": "x"`
	)
	for _, test := range []struct {
		name, namespace, annotations string
		dry                          bool
		wantErr, event               string // wantErr is empty if the pod is admitted
		patched                      bool
	}{
		{"an agent", "work", good, false, "", "", true},
		{"none", "kube-system", ``, false, "", "", false},
		{"a typo", "work", wrong, false, "vault.hashicorp.com/typo: unknown annotation", "work ReplicaSet/app-1 FailedInjection: Cannot inject an agent into the pod: vault.hashicorp.com/typo", false},
		{"a dry run", "work", wrong, true, "unknown annotation", "", false},
		{"a system's pod", "kube-system", good, false, "the injector does not modify pods in kube-system", "kube-system ReplicaSet/app-1 FailedInjection", false},
		{"beside a ConfigMap", "work", `"vault.hashicorp.com/agent-inject": "true", "vault.hashicorp.com/agent-configmap": "c", "vault.hashicorp.com/role": "x"`, false, "", "work ReplicaSet/app-1 IgnoredAnnotations: vault.hashicorp.com/role has no effect", true},
	} {
		t.Run(test.name, func(t *testing.T) {
			var recorded events
			i := &Injector{logger: hclog.NewNullLogger(), metrics: newMetrics(), events: &recorded}
			i.cluster.Store(&patch.Cluster{Defaults: map[string]string{"service": "http://vault:8200", "agent-image": "strongroom"}})
			body, err := json.Marshal(review{APIVersion: "admission.k8s.io/v1", Kind: "AdmissionReview", Request: &request{
				UID: "42", Namespace: test.namespace, DryRun: test.dry, Object: json.RawMessage(strings.Replace(pod, "%s", test.annotations, 1)),
			}})
			if err != nil {
				t.Fatal(err)
			}
			w := httptest.NewRecorder()
			i.mutate(w, httptest.NewRequest(http.MethodPost, "/mutate", bytes.NewReader(body)))
			i.running.Wait()
			var got review
			if err := json.Unmarshal(w.Body.Bytes(), &got); err != nil || got.Kind != "AdmissionReview" || got.Response.UID != "42" {
				t.Fatalf("%v: %s", err, w.Body)
			}
			r := got.Response
			if r.Allowed != (test.wantErr == "") || !r.Allowed && !strings.Contains(r.Status.Message, test.wantErr) || (len(r.Patch) > 0) != test.patched {
				t.Errorf("the answer is %s", w.Body)
			}
			if got := strings.Join(recorded, "\n"); !strings.HasPrefix(got, test.event) || test.event == "" && got != "" {
				t.Errorf("the event is %q", got)
			}
		})
	}
}

func TestOptions(t *testing.T) {
	environment := map[string]string{"AGENT_INJECT_VAULT_ADDR": "http://vault:8200", "AGENT_INJECT_TLS_AUTO": "hook", "AGENT_INJECT_TLS_AUTO_HOSTS": "a,b", "AGENT_INJECT_MEM_LIMIT": "1Gi", "AGENT_INJECT_CPU_LIMIT": "", "AGENT_INJECT_VAULT_CACERT_BYTES": "LS0tLS1CRUdJTg==", "AGENT_INJECT_SET_SECURITY_CONTEXT": "false"}
	o, err := parse([]string{"-memory-limit=2Gi", "-run-as-same-user", "-native-sidecars=false", "-vault-image=vault:1.0.0", "-skip-image-check"}, func(name string) (string, bool) { text, ok := environment[name]; return text, ok }, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	cluster, err := o.cluster()
	if d := cluster.Defaults; err != nil || d["service"] != "http://vault:8200" || d["agent-limits-mem"] != "2Gi" || d["agent-limits-cpu"] != "" || len(d) != 7 || !cluster.SkipImageCheck || string(cluster.CA) != "-----BEGIN" || d["agent-run-as-same-user"] != "true" ||
		d["agent-set-security-context"] != "false" || d["agent-native-sidecar"] != "false" || !slices.Equal(o.hosts, []string{"a", "b"}) {
		t.Errorf("%v, %+v, %v", err, o, cluster)
	}
	for want, args := range map[string][]string{
		"no certificate: set -tls-cert-file":                       {"-vault-address=x"},
		"-tls-cert-file and -tls-key-file must be set together":    {"-tls-cert-file=x"},
		"-tls-auto needs -tls-auto-hosts":                          {"-tls-auto=x"},
		"-vault-address is missing":                                {"-tls-auto=x", "-tls-auto-hosts=y"},
		"-vault-image: the agent in hashicorp/vault:1 cannot read": {"-tls-auto=x", "-tls-auto-hosts=y", "-vault-address=x", "-vault-image=hashicorp/vault:1"},
		`unexpected argument "x"`:                                  {"x"},
		"must be tls10, tls11, tls12 or tls13":                     {"-tls-min-version=1"},
		"-vault-adres (did you mean -vault-address?)":              {"-vault-adres=x"},
	} {
		if _, err := parse(args, func(string) (string, bool) { return "", false }, io.Discard); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: %v, want %s", args, err, want)
		}
	}
}
