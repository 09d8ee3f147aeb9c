package vaultpushsecret

import (
	"context"
	"errors"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/instant"
	"github.com/strongroom/strongroom/internal/operator/kinds/vaultauth"
	"github.com/strongroom/strongroom/internal/operator/kinds/vaultconnection"
	"github.com/strongroom/strongroom/internal/operator/syncer"
	"github.com/strongroom/strongroom/internal/operator/vaulttest"
)

// behind is a cache that shows a resource as it was.
type behind struct {
	client.Client
	shown *v1beta1.VaultPushSecret
}

func (b behind) Get(ctx context.Context, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
	if push, ok := object.(*v1beta1.VaultPushSecret); ok {
		b.shown.DeepCopyInto(push)
		return nil
	}
	return b.Client.Get(ctx, key, object, options...)
}

// A cache that still shows a resource after its deletion has nothing deleted on the server twice: in KV v1 it may be
// somebody else's by then. Nor does another of its name lose its finalizer.
func TestADeletionIsSeenOnce(t *testing.T) {
	scheme := runtime.NewScheme()
	if err := errors.Join(clientgoscheme.AddToScheme(scheme), v1beta1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	meta := func(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: "shop", Name: name} }
	push := &v1beta1.VaultPushSecret{ObjectMeta: meta("app")}
	push.UID, push.Finalizers = "1", []string{syncer.Finalizer}
	push.Spec = v1beta1.VaultPushSecretSpec{VaultAuthRef: "auth", Mount: "old", Type: v1beta1.EngineKVv1, Path: "app", DeletionPolicy: v1beta1.DeletionDelete}
	here := spelled(push, "")
	push.Status.Pushed, push.Status.SourcePath = &here, "old/app"
	kube := fake.NewClientBuilder().WithScheme(scheme).WithObjects(push,
		&v1beta1.VaultConnection{ObjectMeta: meta("default"), Spec: v1beta1.VaultConnectionSpec{Address: "http://vault.vault:8200"}},
		&v1beta1.VaultAuth{ObjectMeta: meta("auth"), Spec: v1beta1.VaultAuthSpec{VaultConnectionRef: "default", Kubernetes: &v1beta1.KubernetesAuth{Role: "app"}}},
	).Build()
	server := vaulttest.New()
	server.KV.Put("old/app", map[string]any{"A": "1"})
	pool := pushers(t, server, 1, func(int) string { return "" })[0].pool
	server.Auth.SetRole("app", vaulttest.Role{Namespace: "shop", Account: "default", Paths: []string{"old/*"}})
	request := reconcile.Request{NamespacedName: client.ObjectKeyFromObject(push)}
	if err := kube.Delete(t.Context(), push); err != nil {
		t.Fatal(err)
	}
	shown := &v1beta1.VaultPushSecret{}
	if err := kube.Get(t.Context(), request.NamespacedName, shown); err != nil {
		t.Fatal(err)
	}
	r := &Reconciler{
		Client: behind{kube, shown}, Live: kube, Pool: pool, Watcher: instant.NewHub(pool).Watcher(Name),
		Auths:    vaultauth.Resolver{Connections: vaultconnection.Resolver{Cache: kube, Live: kube}},
		Reporter: condition.Reporter{Client: kube, Events: events.NewFakeRecorder(10)},
	}
	if _, err := r.Reconcile(t.Context(), request); err != nil {
		t.Fatal(err)
	}
	asked := server.Count("old/app")
	if err := kube.Get(t.Context(), request.NamespacedName, &v1beta1.VaultPushSecret{}); !apierrors.IsNotFound(err) || asked == 0 {
		t.Fatalf("the resource is still there, or nothing was taken back: %v, %d requests", err, asked)
	}
	if _, err := r.Reconcile(t.Context(), request); err != nil {
		t.Error(err)
	}
	again := &v1beta1.VaultPushSecret{ObjectMeta: meta("app")}
	again.UID, again.Finalizers = "2", []string{syncer.Finalizer}
	if err := kube.Create(t.Context(), again); err != nil {
		t.Fatal(err)
	}
	if _, err := r.Reconcile(t.Context(), request); err != nil {
		t.Error(err)
	}
	if err := kube.Get(t.Context(), request.NamespacedName, again); err != nil || len(again.Finalizers) != 1 || server.Count("old/app") != asked {
		t.Errorf("taken back again, by %d requests; finalizers of the next: %v (%v)", server.Count("old/app")-asked, again.Finalizers, err)
	}
}
