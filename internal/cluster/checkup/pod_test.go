package checkup

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/internal/kube"
)

// podVolume returns a directory with a file for each KEY=VALUE.
func podVolume(t *testing.T, pairs string) string {
	dir := t.TempDir()
	for pair := range strings.FieldsSeq("..data= " + pairs) {
		key, value, _ := strings.Cut(pair, "=")
		if err := os.WriteFile(filepath.Join(dir, key), []byte(value), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestPodSources(t *testing.T) {
	t.Setenv("SOURCE_A", "1")
	const variables = `"keys": [{"name": "a", "env": "SOURCE_A"}, {"name": "b", "env": "SOURCE_B", "optional": true}]`
	subPath := fmt.Sprintf(`"keys": [{"name": "a", "file": %q}]`, filepath.Join(podVolume(t, "a=1"), "a"))
	mount := func(pairs string) string { return fmt.Sprintf(`"mount": %q`, podVolume(t, pairs)) }

	for _, c := range []struct {
		use, current string
		want         doctor.PodObject
	}{
		{variables, "a=1", doctor.PodObject{}},
		{variables, "a=2 b=1", doctor.PodObject{ChangedKeys: []string{"a", "b"}}},
		{variables, "b=1", doctor.PodObject{MissingKeys: []string{"a"}}},
		{variables, "", doctor.PodObject{Missing: true, MissingKeys: []string{"a"}}},
		{`"keys": [{"name": "a", "env": "source-a"}]`, "a=1", doctor.PodObject{}},
		{subPath, "a=1", doctor.PodObject{}},
		{subPath, "a=2", doctor.PodObject{ChangedKeys: []string{"a"}}},
		{mount("a=1"), "a=2", doctor.PodObject{}},
		{mount("a=1"), "", doctor.PodObject{Missing: true}},
	} {
		got := checkSources(fmt.Sprintf(`[{"dir": %q, %s}]`, podVolume(t, c.current), c.use))
		if !reflect.DeepEqual(got, []doctor.PodObject{c.want}) {
			t.Errorf("%s with %q: got %+v, want %+v", c.use, c.current, got, c.want)
		}
	}

	if got := checkSources(fmt.Sprintf(`[{"dir": %q, %s}]`, podVolume(t, ""), mount(""))); got != nil {
		t.Errorf("an empty Secret cannot be checked, but got %+v", got)
	}

	absentSubPath := fmt.Sprintf(`[{"dir": %q, "keys": [{"name": "a", "file": %q}]}]`, podVolume(t, ""), t.TempDir())
	if got := checkSources(absentSubPath); got != nil {
		t.Errorf("the pod started without the key, but got %+v", got)
	}
}

func TestPodAPIObjects(t *testing.T) {
	status := func(reason string) string { return fmt.Sprintf(`{"kind": "Status", "reason": %q}`, reason) }

	for _, c := range []struct{ name, response, want string }{
		{"", "", "vault internal account high data"},
		{"vault-0", status("Forbidden"), ""},
		{"vault-0", status("Unauthorized"), "account:missing"},
		{"vault", status("NotFound"), "vault:missing account high data"},
		{"vault", `{"kind": "StatefulSet", "status": {"updateRevision": "2"}}`, "vault:changed account high data"},
		{"high", status("NotFound"), "vault internal account high:missing data"},
		{"high", status("Forbidden"), "vault internal account data"},
		{"data", `{"kind": "PersistentVolumeClaim", "metadata": {"deletionTimestamp": "now"}}`, "vault internal account high data:missing"},
	} {
		responses := map[string]string{
			"vault-0": `{"kind": "Pod", "metadata": {"labels": {"statefulset.kubernetes.io/pod-name": "vault-0", "controller-revision-hash": "1"}},
				"spec": {"priorityClassName": "high", "volumes": [{}, {"persistentVolumeClaim": {"claimName": "data"}}]}}`,
			"vault":    `{"kind": "StatefulSet", "spec": {"replicas": 3, "serviceName": "internal"}, "status": {"updateRevision": "1"}}`,
			"internal": `{"kind": "Service"}`,
			"high":     `{"kind": "PriorityClass"}`,
			"data":     `{"kind": "PersistentVolumeClaim"}`,
		}
		responses[c.name] = c.response

		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body := responses[path.Base(r.URL.Path)]
			if strings.Contains(body, `"reason"`) {
				w.WriteHeader(http.StatusBadRequest) // the client goes by the reason
			}
			fmt.Fprint(w, body)
		}))
		t.Cleanup(server.Close)

		pod := &Pod{Namespace: "vault", Name: "vault-0", Client: kube.New(kube.Config{URL: server.URL})}
		if got := describePodObjects(pod.checkAPIObjects(t.Context())); got != c.want {
			t.Errorf("%s is %s: got %q, want %q", c.name, c.response, got, c.want)
		}
	}
}

func describePodObjects(objects []doctor.PodObject) string {
	var words []string
	for _, o := range objects {
		word := o.Name
		if o.Kind == kube.ServiceAccount {
			word = "account"
		}

		if o.Missing {
			word += ":missing"
		} else if o.TemplateChanged {
			word += ":changed"
		}
		words = append(words, word)
	}
	return strings.Join(words, " ")
}
