package syncer

import (
	"context"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"
	"k8s.io/client-go/util/flowcontrol"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/target"
)

// newResource is a lab whose resource is new and makes no copies.
func newResource(t *testing.T) *lab {
	l := newLab(t)
	l.edit(func(vs *v1beta1.VaultSecret) { vs.Spec.Target.NamespaceSelector, vs.Generation = nil, 0 })
	return l
}

// countedReads counts the reads that pass the cache.
type countedReads struct {
	client.Reader
	n int
}

func (c *countedReads) Get(ctx context.Context, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
	c.n++
	return c.Reader.Get(ctx, key, object, options...)
}

func TestANewResourceCostsTwoWrites(t *testing.T) {
	l := newResource(t)
	reads := &countedReads{Reader: l.Client}
	l.engine.Targets.Live = reads
	var writes []string
	l.refuse = func(_, name string, after bool) error {
		if after {
			writes = append(writes, name)
		}
		return nil
	}
	status := l.well().Status.Status.Status
	if status != v1beta1.ReasonValid || reads.n != 0 || len(l.lists) != 0 || !slices.Equal(writes, []string{"app", "status"}) {
		t.Errorf("%s after %d reads, the lists %v and the writes %v", status, reads.n, l.lists, writes)
	}
}

// A Secret that appears while the source is read is taken over only if its label says so.
func TestANewResourceFindsItsNameTaken(t *testing.T) {
	for manager, want := range map[string]struct{ status, value string }{
		"helm":           {v1beta1.ReasonTargetConflict, "theirs"},
		target.ManagedBy: {v1beta1.ReasonValid, "1"},
	} {
		l := newResource(t)
		l.source.during = func() {
			l.source.during = nil
			meta := metav1.ObjectMeta{Namespace: "giver", Name: "app", Labels: map[string]string{target.ManagedByLabel: manager}}
			if err := l.Create(t.Context(), &corev1.Secret{ObjectMeta: meta, Type: corev1.SecretTypeOpaque, Data: map[string][]byte{"A": []byte("theirs")}}); err != nil {
				t.Fatal(err)
			}
		}
		status := l.well().Status.Status.Status
		if value := string(l.held(target.Want{Namespace: "giver", Name: "app"}).Data["A"]); status != want.status || value != want.value {
			t.Errorf("managed by %s: %s with %q, want %v", manager, status, value, want)
		}
	}
}

func TestTheFirstStatusSurvivesAnEdit(t *testing.T) {
	l := newResource(t)
	l.source.during = func() { l.edit(func(vs *v1beta1.VaultSecret) { vs.Spec.RefreshAfter = "1m" }) }
	if vs := l.well(); vs.Spec.RefreshAfter != "1m" || vs.Status.SyncedGeneration != 1 {
		t.Errorf("refreshAfter %q, synced generation %d", vs.Spec.RefreshAfter, vs.Status.SyncedGeneration)
	}
}

func TestOnlyFirstSuccessesLoseTheirEvents(t *testing.T) {
	for _, test := range []struct {
		intervals []string // refreshAfter at each sync
		events    int
	}{{[]string{"1m"}, 0}, {[]string{"1m", "wrong"}, 1}, {[]string{"wrong", "1m"}, 2}} {
		l, recorder := newResource(t), events.NewFakeRecorder(10)
		l.engine.Reporter.Events, l.engine.Reporter.FirstSuccesses = recorder, flowcontrol.NewFakeNeverRateLimiter()
		for _, interval := range test.intervals {
			l.edit(func(vs *v1beta1.VaultSecret) { vs.Spec.RefreshAfter = interval })
			l.well()
		}
		if len(recorder.Events) != test.events {
			t.Errorf("%v: %d events, want %d", test.intervals, len(recorder.Events), test.events)
		}
	}
}
