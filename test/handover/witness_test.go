package handover_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// A witness sees every revision of the Secrets in a namespace, or in all, as a kubelet would.
type witness struct {
	*world
	namespace string
	first     map[client.ObjectKey]corev1.Secret
	version   string
}

func (w *world) newWitness(t *testing.T, namespace string) *witness {
	list := &corev1.SecretList{}
	check(t, w.Kube.List(t.Context(), list, client.InNamespace(namespace)))

	first := map[client.ObjectKey]corev1.Secret{}
	for _, secret := range list.Items {
		first[client.ObjectKeyFromObject(&secret)] = secret
	}
	return &witness{world: w, namespace: namespace, first: first, version: list.ResourceVersion}
}

// wantNoChange replays all revisions since the witness began, up to a marker in markerNamespace. It returns how many it has checked.
func (w *witness) wantNoChange(t *testing.T, markerNamespace string) (revisions int) {
	t.Helper()
	marker := w.create(t, &corev1.Secret{Namespace: markerNamespace, GenerateName: "marker-"})
	defer func() { check(t, w.Kube.Delete(t.Context(), marker)) }()

	since := &client.ListOptions{Namespace: w.namespace, Raw: &metav1.ListOptions{ResourceVersion: w.version}}
	events, err := w.Kube.Watch(t.Context(), &corev1.SecretList{}, since)
	check(t, err)
	defer events.Stop()

	for event := range events.ResultChan() {
		secret, ok := event.Object.(*corev1.Secret)
		if !ok {
			t.Fatalf("the watch failed: %v", event.Object)
		}
		if secret.UID == marker.UID {
			return revisions
		}

		first, isWatched := w.first[client.ObjectKeyFromObject(secret)]
		if !isWatched || strings.HasPrefix(secret.Name, "adopt-check-") {
			continue
		}
		revisions++

		isSame := secret.UID == first.UID && secret.Type == first.Type && sameData(secret.Data, first.Data)
		if event.Type != watch.Modified || !isSame {
			t.Errorf("a pod would have noticed: %s/%s was %s", secret.Namespace, secret.Name, event.Type)
		}
	}
	t.Fatal("the watch ended before the marker")
	return 0
}
