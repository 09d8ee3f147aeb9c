package syncer

import (
	"context"
	"errors"
	"slices"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
)

// A spec that can be read no longer keeps nothing from being given back.
func TestReleaseOfWhatCannotBeRead(t *testing.T) {
	l := newLab(t)
	l.well()
	l.edit(func(vs *v1beta1.VaultSecret) { vs.Spec.RefreshAfter = "soon" })
	if vs := l.well(); vs.Status.Status.Status != v1beta1.ReasonInvalidSpec {
		t.Fatalf("status %+v", vs.Status)
	}
	l.delete()
	l.has("giver/app")
	if l.source.released != 1 {
		t.Errorf("released %d times", l.source.released)
	}
}

// behind is a cache that shows a resource as it was.
type behind struct {
	client.Client
	shown *v1beta1.VaultSecret
}

func (b behind) Get(ctx context.Context, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
	if vs, ok := object.(*v1beta1.VaultSecret); ok {
		b.shown.DeepCopyInto(vs)
		return nil
	}
	return b.Client.Get(ctx, key, object, options...)
}

// A cache that still shows a resource after its deletion has nothing given back twice, and nothing of another of its name.
func TestADeletionIsSeenOnce(t *testing.T) {
	l := newLab(t)
	l.well()
	if err := l.Delete(l.Context(), l.resource()); err != nil {
		t.Fatal(err)
	}
	l.engine.Targets.Client = behind{l.Client, l.resource()}
	for range 2 {
		if err := l.sync(); err != nil {
			t.Fatal(err)
		}
	}
	again := &v1beta1.VaultSecret{Namespace: "giver", Name: "vs", UID: "other", Finalizers: []string{Finalizer}}
	if err := l.Create(l.Context(), again); err != nil {
		t.Fatal(err)
	}
	if err := l.sync(); err != nil {
		t.Fatal(err)
	}
	if l.source.released != 1 || !slices.Equal(l.resource().Finalizers, []string{Finalizer}) {
		t.Errorf("released %d times, finalizers %v of the next", l.source.released, l.resource().Finalizers)
	}
}

// What of a release is waited for, or tried again, counts more than what is left as it is.
func TestWeight(t *testing.T) {
	order := []error{
		nil, condition.Problemf(v1beta1.ReasonPermissionDenied, "no"), condition.Problemf(v1beta1.ReasonServerSealed, "sealed"), errors.New("of the API server"),
	}
	if !slices.IsSortedFunc(order, func(a, b error) int { return weight(a) - weight(b) }) || weight(order[3]) == weight(order[1]) {
		t.Error("a deletion does not wait for what it should")
	}
}
