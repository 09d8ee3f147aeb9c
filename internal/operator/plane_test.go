package operator_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/yaml"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// limit bounds the wait for a status or a Secret. It is shorter than poll.Timeout, so that a periodic refresh or an
// expired leader lease cannot pass for a prompt reaction.
const limit = 40 * time.Second

// plane is a control plane with the operator's kinds and rights, as its administrator uses it. Tests share one.
type plane struct {
	cp     *kubetest.ControlPlane
	kube   client.Client
	config *rest.Config
}

func newPlane(t *testing.T) *plane {
	t.Helper()
	p := &plane{cp: kubetest.New(t)}
	var err error
	if p.config, err = clientcmd.BuildConfigFromFlags("", p.cp.Kubeconfig); err != nil {
		t.Fatal(err)
	}
	p.config.QPS = -1
	p.kube = p.as(t, rest.ImpersonationConfig{})
	p.kubectl(t, "", "apply", "-f", "../../config/crd", "-f", "../../config/rbac/role.yaml")
	p.kubectl(t, "", "create", "clusterrolebinding", "operator", "--clusterrole=strongroom-operator", "--user=operator")
	p.kubectl(t, "", "wait", "--for=condition=Established", "crd", "--all")
	poll.Within(t, limit, func() error { // kubectl remembers what there is, and would not find a category that came later
		if out := p.kubectl(t, "", "api-resources", "--categories=vault"); !strings.Contains(out, "vaultsecrets") {
			return errors.New("kubectl does not know the kinds: " + out)
		}
		return nil
	})
	if err := p.cp.RestartControllers(); err != nil { // or what the new kinds own is collected half a minute late
		t.Fatal(err)
	}
	return p
}

// as is a client that acts as somebody.
func (p *plane) as(t *testing.T, who rest.ImpersonationConfig) client.Client {
	t.Helper()
	scheme := runtime.NewScheme()
	if err := errors.Join(clientgoscheme.AddToScheme(scheme), v1beta1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	config := rest.CopyConfig(p.config)
	config.Impersonate = who
	made, err := client.New(config, client.Options{Scheme: scheme})
	if err != nil {
		t.Fatal(err)
	}
	return made
}

// kubectl runs kubectl with input, and returns what it prints on both outputs.
func (p *plane) kubectl(t *testing.T, input string, args ...string) string {
	t.Helper()
	out, err := p.try(input, args...)
	if err != nil {
		t.Fatalf("kubectl %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

func (p *plane) try(input string, args ...string) (string, error) {
	command := p.cp.Kubectl(context.Background(), args...)
	command.Stdin = strings.NewReader(input)
	out, err := command.CombinedOutput()
	return string(out), err
}

// apply does what `kubectl apply --server-side` does, without starting it, which would take longer than most tests wait.
func apply(t *testing.T, as client.Client, manifests string) {
	t.Helper()
	for documents := yaml.NewYAMLOrJSONDecoder(strings.NewReader(manifests), 4096); ; {
		object := &unstructured.Unstructured{}
		err := documents.Decode(&object.Object)
		if errors.Is(err, io.EOF) {
			return
		}
		if err == nil && len(object.Object) > 0 {
			err = as.Apply(t.Context(), client.ApplyConfigurationFromUnstructured(object), client.FieldOwner("test"), client.ForceOwnership)
		}
		if err != nil {
			t.Fatalf("apply: %v\n%s", err, manifests)
		}
	}
}

// create makes a namespace with its default service account.
func (p *plane) create(t *testing.T, namespace string) {
	t.Helper()
	if err := p.kube.Create(t.Context(), &corev1.Namespace{Name: namespace}); err != nil {
		t.Fatal(err)
	}
	if err := p.cp.WaitServiceAccount(t.Context(), namespace, "default"); err != nil {
		t.Fatal(err)
	}
}

// asError converts the description of a mismatch to an error. An empty description means that there is none.
func asError(mismatch string) error {
	if mismatch == "" {
		return nil
	}
	return errors.New(mismatch)
}

// status waits for a status of a resource with a message that says what it should, and returns the message.
func (p *plane) status(t *testing.T, object interface {
	client.Object
	CommonStatus() *v1beta1.Status
}, namespace, name, want string, says ...string,
) string {
	t.Helper()
	message := ""
	poll.Within(t, limit, func() error {
		if err := p.kube.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: name}, object); err != nil {
			return err
		}
		status := object.CommonStatus()
		if len(status.Conditions) == 0 {
			return errors.New("no condition yet")
		}
		message = status.Conditions[0].Message
		if status.Status != want || status.ObservedGeneration != object.GetGeneration() {
			return fmt.Errorf("%s/%s is %s (generation %d of %d): %s; want %s",
				namespace, name, status.Status, status.ObservedGeneration, object.GetGeneration(), message, want)
		}
		for _, text := range says {
			if !strings.Contains(message, text) {
				return fmt.Errorf("%s/%s says %q, want %q", namespace, name, message, text)
			}
		}
		return nil
	})
	return message
}

func (p *plane) secretStatus(t *testing.T, namespace, name, want string, says ...string) *v1beta1.VaultSecret {
	t.Helper()
	vs := &v1beta1.VaultSecret{}
	p.status(t, vs, namespace, name, want, says...)
	return vs
}

// holds waits until a Secret holds exactly the data.
func (p *plane) holds(t *testing.T, namespace, name string, data map[string]string) *corev1.Secret {
	t.Helper()
	return p.eventuallyHolds(t, namespace, name, func(secret *corev1.Secret) string { return differs(secret, data) })
}

// eventuallyHolds waits until a Secret passes a look.
func (p *plane) eventuallyHolds(t *testing.T, namespace, name string, look func(*corev1.Secret) string) *corev1.Secret {
	t.Helper()
	var found *corev1.Secret
	poll.Within(t, limit, func() error {
		secret, err := p.secret(namespace, name)
		if err != nil {
			return err
		}
		found = secret
		return asError(look(secret))
	})
	return found
}

func differs(secret *corev1.Secret, data map[string]string) string {
	got := make(map[string]string, len(secret.Data))
	for key, value := range secret.Data {
		got[key] = string(value)
	}
	if fmt.Sprint(got) != fmt.Sprint(data) {
		return fmt.Sprintf("Secret %s holds %v, want %v", secret.Name, got, data)
	}
	return ""
}

func (p *plane) secret(namespace, name string) (*corev1.Secret, error) {
	secret := &corev1.Secret{}
	err := p.kube.Get(context.Background(), client.ObjectKey{Namespace: namespace, Name: name}, secret)
	return secret, err
}

func (p *plane) gone(t *testing.T, namespace, name string) {
	t.Helper()
	poll.Within(t, limit, func() error {
		if _, err := p.secret(namespace, name); !apierrors.IsNotFound(err) {
			return fmt.Errorf("Secret %s is still there (%v)", name, err)
		}
		return nil
	})
}

// plain makes a Secret that nobody owns.
func (p *plane) plain(t *testing.T, namespace, name string, data map[string]string) {
	t.Helper()
	secret := &corev1.Secret{Namespace: namespace, Name: name, StringData: data}
	if err := p.kube.Create(t.Context(), secret); err != nil {
		t.Fatal(err)
	}
}

// edit merges a patch into an object. It does what kubectl does, whose start takes longer.
func (p *plane) edit(t *testing.T, object client.Object, namespace, name, patch string) {
	t.Helper()
	object.SetNamespace(namespace)
	object.SetName(name)
	if err := p.kube.Patch(t.Context(), object, client.RawPatch(types.MergePatchType, []byte(patch))); err != nil {
		t.Fatalf("%s/%s: %v\n%s", namespace, name, err, patch)
	}
}

// remove deletes objects of one kind, and waits until they are gone.
func (p *plane) remove(t *testing.T, object client.Object, namespace string, names ...string) {
	t.Helper()
	uids := make(map[string]types.UID, len(names))
	for _, name := range names {
		if err := p.kube.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: name}, object); err != nil {
			t.Fatal(err)
		}
		uids[name] = object.GetUID()
		if err := p.kube.Delete(t.Context(), object); err != nil {
			t.Fatal(err)
		}
	}

	timeout := limit
	if _, isNamespace := object.(*corev1.Namespace); isNamespace { // Kubernetes lists every kind in it, which is slow on a busy machine
		timeout = poll.Timeout
	}

	for _, name := range names {
		poll.Within(t, timeout, func() error {
			err := p.kube.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: name}, object)
			if apierrors.IsNotFound(err) || err == nil && object.GetUID() != uids[name] { // a Secret may be made again
				return nil
			}
			return fmt.Errorf("%s/%s is still there (%v)", namespace, name, err)
		})
	}
}

// patch merges into the spec of a resource.
func (p *plane) patch(t *testing.T, object client.Object, namespace, name string, spec map[string]any) {
	t.Helper()
	object.SetNamespace(namespace)
	object.SetName(name)
	body, err := json.Marshal(map[string]any{"spec": spec})
	if err != nil {
		t.Fatal(err)
	}
	if err := p.kube.Patch(t.Context(), object, client.RawPatch(types.MergePatchType, body)); err != nil {
		t.Fatal(err)
	}
}

// leave deletes a resource without waiting for its finalizer.
func (p *plane) leave(t *testing.T, object client.Object, namespace, name string) {
	t.Helper()
	object.SetNamespace(namespace)
	object.SetName(name)
	if err := p.kube.Delete(t.Context(), object); client.IgnoreNotFound(err) != nil {
		t.Fatal(err)
	}
}

// left tells what is left of a resource and its Secret.
func (p *plane) left(object client.Object, namespace, name string) string {
	if err := p.kube.Get(context.Background(), client.ObjectKey{Namespace: namespace, Name: name}, object); !apierrors.IsNotFound(err) {
		return fmt.Sprintf("the resource is still there (%v)", err)
	}
	if _, err := p.secret(namespace, name); !apierrors.IsNotFound(err) {
		return fmt.Sprintf("the Secret is still there (%v)", err)
	}
	return ""
}

// sync finds a resource, its Secret of the same name (nil: none), and whether the status speaks of them as they are.
func (p *plane) sync(object client.Object, status *v1beta1.SyncStatus, namespace, name string) (*corev1.Secret, string) {
	return p.filled(object, status, namespace, name, name)
}

func (p *plane) filled(object client.Object, status *v1beta1.SyncStatus, namespace, name, target string) (*corev1.Secret, string) {
	if err := p.kube.Get(context.Background(), client.ObjectKey{Namespace: namespace, Name: name}, object); err != nil {
		return nil, err.Error()
	}
	secret, err := p.secret(namespace, target)
	if err != nil {
		return nil, err.Error()
	}
	if status.Status.Status != v1beta1.ReasonValid || status.SyncedGeneration != object.GetGeneration() || status.TargetResourceVersion != secret.ResourceVersion {
		return secret, fmt.Sprintf("the status is %s of generation %d, target %s; want %d, %s",
			status.Status.Status, status.SyncedGeneration, status.TargetResourceVersion, object.GetGeneration(), secret.ResourceVersion)
	}
	return secret, ""
}
