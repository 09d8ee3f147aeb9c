package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
)

const remedy = "strongroom-operator crds apply"

// removeField takes a field, such as status.secretMAC, out of the definition of VaultPKISecret.
func removeField(t *testing.T, cp *kubetest.ControlPlane, field string) {
	t.Helper()
	path := "/spec/versions/0/schema/openAPIV3Schema/properties/" + strings.ReplaceAll(field, ".", "/properties/")
	patch := cp.Kubectl(t.Context(), "patch", "crd", "vaultpkisecrets.secrets.hashicorp.com", "--type=json", "-p", `[{"op":"remove","path":"`+path+`"}]`)
	if out, err := patch.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

func wantRefusal(t *testing.T, err error, missing string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), " lack "+missing) || !strings.Contains(err.Error(), remedy) {
		t.Errorf("got %v, want an error that names %s and the next step", err, missing)
	}
}

// startSignal is a log that tells when the operator has passed its check and starts.
type startSignal func()

func (started startSignal) Write(line []byte) (int, error) {
	if strings.Contains(string(line), `"msg":"starting"`) {
		started()
	}
	return len(line), nil
}

func TestOperatorRefusesDefinitionsThatLackItsFields(t *testing.T) {
	cp := kubetest.New(t)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	cluster, err := clusterConfig(cp.Kubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	start := func(started func()) error {
		settings, err := parse([]string{"--metrics-bind-address=0", "--health-probe-bind-address=0"}, io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		if settings.Logger, err = newLogger(startSignal(started), settings.logLevel, settings.logFormat); err != nil {
			t.Fatal(err)
		}
		return operate(ctx, rest.CopyConfig(cluster), settings.Options)
	}
	restore := func() {
		if _, err := command(t, cp, "crds", "apply"); err != nil {
			t.Fatal(err)
		}
	}
	refuses := func() { t.Error("the operator starts"); cancel() }

	wantRefusal(t, start(refuses), "SecretTransformation, VaultAuth, ")

	// No resource exists, so only the poll can notice this.
	restore()
	const field = "spec.destination.overwrite"
	wantRefusal(t, start(func() { removeField(t, cp, field) }), "VaultPKISecret."+field+";")

	wantRefusal(t, start(refuses), "VaultPKISecret."+field+";")
	_, err = command(t, cp, "check")
	wantRefusal(t, err, "VaultPKISecret."+field+";")

	restore()
	err = runGuarded(ctx, cluster, logr.Discard(), func(ctx context.Context, cluster *rest.Config) error {
		removeField(t, cp, "status.secretMAC")
		writeDroppedStatus(t, cluster)
		if ctx.Err() == nil {
			return errors.New("the operator continues after a field of its status was dropped")
		}
		return nil
	})
	if err == nil || !strings.Contains(err.Error(), "status.secretMAC;") {
		t.Error(err)
	}
}

// writeDroppedStatus writes status.secretMAC of a new VaultPKISecret until the API server drops it.
func writeDroppedStatus(t *testing.T, cluster *rest.Config) {
	t.Helper()
	resource := dynamic.NewForConfigOrDie(cluster).
		Resource(schema.GroupVersionResource{Group: "secrets.hashicorp.com", Version: "v1beta1", Resource: "vaultpkisecrets"}).Namespace("default")
	_, err := resource.Create(t.Context(), &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "secrets.hashicorp.com/v1beta1", "kind": "VaultPKISecret", "metadata": map[string]any{"name": "tls"},
		"spec": map[string]any{"mount": "pki", "role": "web", "destination": map[string]any{"name": "tls"}},
	}}, metav1.CreateOptions{})
	for stored := true; err == nil && stored; { // the client's rate limit paces this
		var object *unstructured.Unstructured
		object, err = resource.Patch(t.Context(), "tls", types.MergePatchType, []byte(`{"status":{"secretMAC":"x"}}`), metav1.PatchOptions{}, "status")
		if err == nil {
			_, stored, err = unstructured.NestedString(object.Object, "status", "secretMAC")
		}
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestDroppedFields(t *testing.T) {
	parse := func(text string) (s *fieldTree) {
		if err := json.Unmarshal([]byte(text), &s); err != nil {
			t.Fatal(err)
		}
		return s
	}
	want := parse(`{"properties": {"list": {"items": {"properties": {"a": {}}}}, "map": {"additionalProperties": {"properties": {"b": {}}}}}}`)
	for served, dropped := range map[string][]string{
		`{}`: {"K.list", "K.map"},
		`{"x-kubernetes-preserve-unknown-fields": true}`:                                                     nil,
		`{"properties": {"list": {"items": {}}, "map": {"additionalProperties": {}}}}`:                       {"K.list[].a", "K.map.*.b"},
		`{"properties": {"list": {"items": {"properties": {"a": {}, "more": {}}}}, "map": {}, "other": {}}}`: {"K.map.*"},
	} {
		if got := want.droppedBy(parse(served), "K"); !slices.Equal(got, dropped) {
			t.Errorf("%s drops %q, want %q", served, got, dropped)
		}
	}
}
