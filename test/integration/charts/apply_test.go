//go:build charts

package charts

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/klog/v2"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
)

// fieldManager is Argo CD's.
const fieldManager = "argocd-controller"

// syncer applies rendered objects as Argo CD does with ServerSideApply=true.
type syncer struct{ client.Client }

func adminClient(t *testing.T, cp *kubetest.ControlPlane) client.Client {
	t.Helper()
	config, err := clientcmd.BuildConfigFromFlags("", cp.Kubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	config.QPS = -1

	log.SetLogger(klog.Background()) // or the client prints a stack trace
	c, err := client.New(config, client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// testServerSideApply syncs every value set, and each chart over the objects of its previous release. Argo CD must find no drift afterwards.
func testServerSideApply(t *testing.T, cp *kubetest.ControlPlane, kubeVersion string) {
	s := syncer{adminClient(t, cp)}
	for _, c := range []chart{vault, operatorChart} {
		for _, set := range c.sets(t) {
			t.Run(string(c)+"/"+set, func(t *testing.T) {
				args := c.setArguments(set, kubeVersion)
				if c == operatorChart && set != "default" { // the definitions are large, and the same in each set
					args = append(args, "--set", "crds.install=false")
				}
				s.sync(t, c, args...)
			})
		}

		t.Run(string(c)+"/from the release", func(t *testing.T) {
			args := []string{"--kube-version=" + kubeVersion}
			if c == vault {
				args = append(args, "--set", upgradedValues)
			}
			rendered, err := run(t, append([]string{"template", string(c), c.released(t), "--namespace", string(c), "--include-crds"}, args...)...)
			if err != nil {
				t.Fatal(err)
			}
			for _, o := range withoutHooks(objects(t, rendered)) {
				s.apply(t, o)
			}
			s.sync(t, c, args...)
		})
	}
	t.Run("values that the API server rewrites", func(t *testing.T) {
		s.sync(t, vault, "--set", "server.dataStorage.size=1024Mi,server.resources.limits.cpu=0.5,server.service.publishNotReadyAddresses=false",
			"--set", "server.httproute.enabled=true", "--set-json", `server.httproute.matches=[{"method": "GET"}, {"path": {"value": "/v1"}}]`)
	})
}

// withoutHooks drops the hooks, which Argo CD does not compare.
func withoutHooks(all []object) []object {
	return slices.DeleteFunc(all, func(o object) bool { return o.GetAnnotations()["helm.sh/hook"] != "" })
}

// sync renders and applies a chart twice. The objects are deleted after the test, except definitions.
func (s syncer) sync(t *testing.T, c chart, args ...string) {
	t.Helper()
	rendered, err := c.template(t, args...)
	if err != nil {
		t.Fatal(err)
	}
	if again, err := c.templateUncached(t, args...); err != nil || again != rendered {
		t.Errorf("a second rendering differs (%v)", err)
	}
	var applied []*unstructured.Unstructured
	for _, o := range withoutHooks(objects(t, rendered)) {
		live := s.apply(t, o)
		if o.GetKind() == "MutatingWebhookConfiguration" && field(t, o, ".webhooks[0].clientConfig.caBundle") == "" {
			patch := client.RawPatch(types.JSONPatchType, []byte(`[{"op": "add", "path": "/webhooks/0/clientConfig/caBundle", "value": "Y2E="}]`))
			if err := s.Patch(t.Context(), live, patch, client.FieldOwner("injector")); err != nil {
				t.Fatal(err)
			}
		}
		for _, difference := range drift("", normalize(t, &o.Unstructured), normalize(t, live), ownedFields(t, live)) {
			t.Errorf("%s %s: %s", o.GetKind(), o.GetName(), difference)
		}
		if again := s.apply(t, o); !reflect.DeepEqual(withoutStatus(again), withoutStatus(live)) {
			t.Errorf("a second apply changed %s %s\nfrom %v\nto   %v", o.GetKind(), o.GetName(), withoutStatus(live), withoutStatus(again))
		}
		if o.GetKind() != "CustomResourceDefinition" {
			applied = append(applied, live)
		}
	}
	for _, live := range applied {
		if err := client.IgnoreNotFound(s.Delete(t.Context(), live)); err != nil {
			t.Error(err)
		}
	}
}

func (s syncer) apply(t *testing.T, o object) (live *unstructured.Unstructured) {
	t.Helper()
	live = o.DeepCopy()
	if err := s.Apply(t.Context(), client.ApplyConfigurationFromUnstructured(live), client.FieldOwner(fieldManager), client.ForceOwnership); err != nil {
		t.Fatalf("apply %s %s: %v", o.GetKind(), o.GetName(), err)
	}
	return live
}

// withoutStatus drops what controllers write at their own pace, such as the token in a Secret. The generation stays.
func withoutStatus(live *unstructured.Unstructured) map[string]any {
	live = live.DeepCopy()
	live.SetResourceVersion("")
	live.SetManagedFields(nil)
	delete(live.Object, "status")
	if live.Object["type"] == "kubernetes.io/service-account-token" {
		return map[string]any{"uid": live.GetUID()}
	}
	return live.Object
}

// normalize passes a built-in kind through its Go type, as Argo CD does. That drops empty values, and rewrites quantities such as 1024Mi.
func normalize(t *testing.T, o *unstructured.Unstructured) (normal map[string]any) {
	t.Helper()
	var value any = o.Object
	if typed, err := scheme.Scheme.New(o.GroupVersionKind()); err == nil {
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, typed); err != nil {
			t.Fatal(err)
		}
		value = typed
	}
	if text, err := json.Marshal(value); err != nil || json.Unmarshal(text, &normal) != nil {
		t.Fatalf("normalize %s %s: %v", o.GetKind(), o.GetName(), err)
	}
	delete(normal, "status")
	return normal
}

// ownedFields is the tree of fields that the API server recorded for the apply. An atomic list or map is a leaf in it.
func ownedFields(t *testing.T, live *unstructured.Unstructured) (fields map[string]any) {
	t.Helper()
	entries, _, _ := unstructured.NestedSlice(live.Object, "metadata", "managedFields")
	for _, entry := range entries {
		if entry, _ := entry.(map[string]any); entry["manager"] == fieldManager {
			fields, _ = entry["fieldsV1"].(map[string]any)
		}
	}
	if fields == nil {
		t.Fatalf("%s %s has no fields of %s", live.GetKind(), live.GetName(), fieldManager)
	}
	return fields
}

// schemeDefault matches the defaults within atomic values that Argo CD applies by itself, from Kubernetes' scheme.
var schemeDefault = regexp.MustCompile(`(\.fieldRef\.apiVersion|\.volumeClaimTemplates\[\d+\]\.status\.phase)$`)

// drift lists the differences between a rendered and a live value. The live one may have more fields, except within an atomic value, which an apply
// replaces as a whole. owned is the value's part of [ownedFields], and nil within an atomic value.
func drift(path string, rendered, live any, owned map[string]any) (differences []string) {
	renderedMap, isMap := rendered.(map[string]any)
	liveMap, _ := live.(map[string]any)
	renderedList, isList := rendered.([]any)
	liveList, _ := live.([]any)
	switch {
	case isMap && liveMap != nil:
		keys := maps.Clone(renderedMap)
		if owned == nil {
			maps.Copy(keys, liveMap)
		}
		for key, value := range keys {
			child, applied := owned["f:"+key].(map[string]any)
			if owned != nil && (value == nil || reflect.DeepEqual(value, map[string]any{})) {
				continue // it sets no field
			}
			if owned != nil && !applied {
				child = map[string]any{} // not atomic: a field without an owner, such as metadata with only a name
			} else if len(child) == 0 {
				child = nil
			}
			differences = append(differences, drift(path+"."+key, renderedMap[key], liveMap[key], child)...)
		}
	case isList && len(renderedList) == len(liveList):
		for i := range renderedList {
			differences = append(differences, drift(fmt.Sprintf("%s[%d]", path, i), renderedList[i], liveList[i], ownedItem(owned, liveList[i]))...)
		}
	case !reflect.DeepEqual(rendered, live) && (rendered != nil || !schemeDefault.MatchString(path)):
		differences = append(differences, fmt.Sprintf("%s is rendered as %v, and live as %v", path, rendered, live))
	}
	return differences
}

// ownedItem finds an item among the owned fields of a list, by keys such as k:{"name":"vault"}.
func ownedItem(owned map[string]any, item any) map[string]any {
	fields, _ := item.(map[string]any)
	for name, child := range owned {
		var key map[string]any
		if json.Unmarshal([]byte(strings.TrimPrefix(name, "k:")), &key) != nil {
			continue
		}
		if !slices.ContainsFunc(slices.Collect(maps.Keys(key)), func(k string) bool { return fields[k] != key[k] }) {
			return child.(map[string]any)
		}
	}
	return nil
}

// TestHooksUnderArgoCD: Argo CD runs hooks at every sync and waits for them without a timeout. A PostSync hook would wait for unsealed servers.
func TestHooksUnderArgoCD(t *testing.T) {
	t.Parallel()
	for c, set := range map[chart]string{vault: "everything", operatorChart: "full"} {
		rendered, err := c.template(t, "--values", c.path(set, "values.yaml"))
		if err != nil {
			t.Fatal(err)
		}
		jobs := 0
		for _, o := range objects(t, rendered) {
			name, hook := o.GetKind()+" "+o.GetName(), o.GetAnnotations()["helm.sh/hook"]
			if !slices.Contains([]string{"", "test", "pre-install,pre-upgrade"}, hook) {
				t.Errorf("%s is a hook for %s", name, hook)
			}
			if hook != "" && !strings.Contains(o.GetAnnotations()["helm.sh/hook-delete-policy"], "before-hook-creation") {
				t.Errorf("%s would not run again", name)
			}
			if strings.HasSuffix(o.GetKind(), "Job") {
				if jobs++; field(t, o, "..activeDeadlineSeconds") == "" {
					t.Errorf("%s has no deadline", name)
				}
			}
		}
		if jobs == 0 {
			t.Errorf("%s renders no Job", c)
		}
	}
}
