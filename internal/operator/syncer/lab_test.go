package syncer

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/instant"
	"github.com/strongroom/strongroom/internal/operator/target"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

// lab is an engine over an API server that can be made to fail, with namespaces taker and other that accept copies of
// namespace giver's.
type lab struct {
	*testing.T
	client.Client
	engine *Engine
	source *giving
	// refuse is asked at each write of a Secret, before it and after it; nil: none fails.
	refuse func(namespace, name string, after bool) error
	dead   bool     // nothing gets through any more
	lists  []string // of what bears an owner's label
}

// giving is a source that gives one value.
type giving struct {
	reads, released int
	during          func() // a Read
}

func (*giving) Spec(vs *v1beta1.VaultSecret) (Spec, error) {
	every, err := Duration("refreshAfter", vs.Spec.RefreshAfter, 0)
	return Spec{
		Want: target.OfTarget(target.OwnerOf("VaultSecret", vs), vs.Spec.Target), AuthRef: NoAuth, Every: every, Fallback: time.Hour,
		Copies: vs.Spec.Target.NamespaceSelector, Finalize: vs.Spec.Target.NamespaceSelector != nil,
	}, err
}

func (g *giving) Read(context.Context, *v1beta1.VaultSecret, Held) (*Content, error) {
	g.reads++
	if g.during != nil {
		g.during()
	}
	return &Content{Data: map[string][]byte{"A": []byte("1")}, Version: "1"}, nil
}

func (g *giving) Release(context.Context, *v1beta1.VaultSecret) error { g.released++; return nil }

func newLab(t *testing.T) *lab {
	scheme := runtime.NewScheme()
	if err := errors.Join(clientgoscheme.AddToScheme(scheme), v1beta1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	l := &lab{T: t, source: &giving{}}
	guard := func(namespace, name string, write func() error) error {
		if l.refuse != nil {
			if err := l.refuse(namespace, name, false); err != nil {
				return err
			}
		}
		if l.dead {
			return errors.New("dead")
		}
		err := write()
		if l.refuse != nil && err == nil {
			err = l.refuse(namespace, name, true)
		}
		return err
	}
	built := fake.NewClientBuilder().WithScheme(scheme).WithStatusSubresource(&v1beta1.VaultSecret{}).WithReturnManagedFields().
		WithObjects(accepting("taker", "giver"), accepting("other", "giver"), &v1beta1.VaultSecret{
			Namespace: "giver", Name: "vs", UID: "uid", Generation: 1,
			Spec: v1beta1.VaultSecretSpec{Target: v1beta1.VaultSecretTarget{Name: "app", NamespaceSelector: &metav1.LabelSelector{}}},
		}).
		WithInterceptorFuncs(interceptor.Funcs{
			List: func(ctx context.Context, next client.WithWatch, list client.ObjectList, options ...client.ListOption) error {
				if by := (&client.ListOptions{}).ApplyOptions(options).LabelSelector; by != nil && strings.Contains(by.String(), v1beta1.OwnerLabel) {
					l.lists = append(l.lists, list.GetObjectKind().GroupVersionKind().Kind)
				}
				return next.List(ctx, list, options...)
			},
			Apply: func(ctx context.Context, next client.WithWatch, object runtime.ApplyConfiguration, options ...client.ApplyOption) error {
				named, ok := object.(interface {
					GetNamespace() *string
					GetName() *string
				})
				if !ok {
					t.Fatalf("%T has no name", object)
				}
				return guard(*named.GetNamespace(), *named.GetName(), func() error { return next.Apply(ctx, object, options...) })
			},
			Patch: func(ctx context.Context, next client.WithWatch, object client.Object, patch client.Patch, options ...client.PatchOption) error {
				write := func() error { return next.Patch(ctx, object, patch, options...) }
				if _, ok := object.(*corev1.Secret); ok {
					return guard(object.GetNamespace(), object.GetName(), write)
				}
				return write()
			},
			Create: func(ctx context.Context, next client.WithWatch, object client.Object, options ...client.CreateOption) error {
				return guard(object.GetNamespace(), object.GetName(), func() error { return next.Create(ctx, object, options...) })
			},
			SubResourceUpdate: func(ctx context.Context, next client.Client, sub string, object client.Object, options ...client.SubResourceUpdateOption) error {
				return guard("", sub, func() error { return next.SubResource(sub).Update(ctx, object, options...) })
			},
			SubResourcePatch: func(ctx context.Context, next client.Client, sub string, object client.Object, patch client.Patch, options ...client.SubResourcePatchOption) error {
				return guard("", sub, func() error { return next.SubResource(sub).Patch(ctx, object, patch, options...) })
			},
		}).Build()
	l.Client = built
	l.engine = &Engine{
		Kind: For(l.source), Name: "VaultSecret", Targets: target.Store{Client: built, Live: built},
		Reporter: condition.Reporter{Client: built, Events: events.NewFakeRecorder(100)},
		Watcher:  instant.NewHub(vaultclient.NewPool(nil, nil)).Watcher("VaultSecret"), memory: newMemory(),
	}
	return l
}

func accepting(name, from string) *corev1.Namespace {
	return &corev1.Namespace{Name: name, Annotations: map[string]string{v1beta1.AcceptAnnotation: from}}
}

// sync lets the engine look at the resource once.
func (l *lab) sync() error {
	_, err := l.engine.Reconcile(l.Context(), reconcile.Request{Namespace: "giver", Name: "vs"})
	return err
}

// well is a sync that goes well, and the resource after it.
func (l *lab) well() *v1beta1.VaultSecret {
	l.Helper()
	if err := l.sync(); err != nil {
		l.Fatal(err)
	}
	return l.resource()
}

func (l *lab) resource() *v1beta1.VaultSecret {
	l.Helper()
	vs := &v1beta1.VaultSecret{}
	if err := l.Get(l.Context(), client.ObjectKey{Namespace: "giver", Name: "vs"}, vs); err != nil {
		l.Fatal(err)
	}
	return vs
}

// edit changes the resource as its user does.
func (l *lab) edit(change func(*v1beta1.VaultSecret)) {
	l.Helper()
	vs := l.resource()
	change(vs)
	vs.Generation++
	if err := l.Update(l.Context(), vs); err != nil {
		l.Fatal(err)
	}
}

// withdraw has a namespace accept no copies any more.
func (l *lab) withdraw(namespace string) {
	l.Helper()
	if err := l.Update(l.Context(), accepting(namespace, "nobody")); err != nil {
		l.Fatal(err)
	}
}

// has fails unless these Secrets are there and no others: NAMESPACE/NAME.
func (l *lab) has(want ...string) {
	l.Helper()
	list := &corev1.SecretList{}
	if err := l.List(l.Context(), list); err != nil {
		l.Fatal(err)
	}
	var got []string
	for i := range list.Items {
		got = append(got, list.Items[i].Namespace+"/"+list.Items[i].Name)
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		l.Errorf("there are %v, want %v", got, want)
	}
}

// delete deletes the resource, and the garbage collector its Secret.
func (l *lab) delete() {
	l.Helper()
	if err := l.Delete(l.Context(), l.resource()); err != nil {
		l.Fatal(err)
	}
	if err := l.sync(); err != nil {
		l.Fatal(err)
	}
	if err := l.Get(l.Context(), client.ObjectKey{Namespace: "giver", Name: "vs"}, &v1beta1.VaultSecret{}); !apierrors.IsNotFound(err) {
		l.Errorf("the resource stays: %v", err)
	}
}

// held is a target as it is; nil if there is none.
func (l *lab) held(want target.Want) *target.Live {
	l.Helper()
	live, err := l.engine.Targets.Get(l.Context(), want)
	if err != nil {
		l.Fatal(err)
	}
	return live
}
