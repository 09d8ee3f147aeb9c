package syncer

import (
	"errors"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/target"
)

// An operator that ends right after it wrote a copy, before it could tell the status, leaves nothing that is not found
// again: by a namespace that takes its consent back, or by the resource's end.
func TestACopyIsRecordedBeforeItIsWritten(t *testing.T) {
	for name, end := range map[string]func(*lab){
		"consent withdrawn": func(l *lab) { l.withdraw("taker"); l.well(); l.has("giver/app", "other/app") },
		"source deleted":    func(l *lab) { l.delete(); l.has("giver/app") },
		"no copies wanted": func(l *lab) {
			l.edit(func(vs *v1beta1.VaultSecret) { vs.Spec.Target.NamespaceSelector = nil })
			l.well()
			l.has("giver/app")
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t)
			l.refuse = func(namespace, _ string, after bool) error {
				if l.dead = l.dead || after && namespace == "taker"; l.dead {
					return errors.New("dead")
				}
				return nil
			}
			if err := l.sync(); err == nil {
				t.Fatal("it did not die")
			}
			l.has("giver/app", "other/app", "taker/app")
			l.refuse, l.dead = nil, false
			l.engine.memory = newMemory()
			end(l)
		})
	}
}

// A copy that could not be written once is not forgotten: what was there before is still ours to delete.
func TestACopyThatFailsOnceIsNotForgotten(t *testing.T) {
	for name, end := range map[string]func(*lab){
		"consent withdrawn": func(l *lab) { l.withdraw("taker"); l.well(); l.has("giver/app", "other/app") },
		"source deleted":    func(l *lab) { l.delete(); l.has("giver/app") },
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t)
			l.well()
			l.refuse = func(namespace, name string, _ bool) error {
				if namespace == "taker" {
					return apierrors.NewForbidden(schema.GroupResource{Resource: "secrets"}, name, errors.New("exceeded quota"))
				}
				return nil
			}
			l.edit(func(vs *v1beta1.VaultSecret) {
				vs.Spec.Target.Template = &v1beta1.SecretTemplate{Labels: map[string]string{"l": "1"}}
			})
			vs := l.well()
			if status := vs.Status; status.Status.Status != v1beta1.ReasonTargetRefused || !slices.Equal(status.Copies, []string{"other", "taker"}) || status.SyncedGeneration == vs.Generation {
				t.Errorf("status %+v", status)
			}
			l.refuse = nil
			end(l)
		})
	}
}

// What is somebody else's is no copy of ours, and does not keep the rest from being done.
func TestACopyThatIsSomebodyElses(t *testing.T) {
	l := newLab(t)
	if err := l.Create(t.Context(), &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "taker", Name: "app"}}); err != nil {
		t.Fatal(err)
	}
	l.edit(func(vs *v1beta1.VaultSecret) { vs.Spec.Target.Overwrite = true }) // of the giver, who has no say there
	status := l.well().Status
	if status.Status.Status != v1beta1.ReasonTargetConflict || !slices.Equal(status.Copies, []string{"other"}) || status.TargetResourceVersion == "" {
		t.Errorf("status %+v", status)
	}
	l.delete()
	l.has("giver/app", "taker/app")
}

// A new name takes the former targets away, here and where copies are, and nothing else: what somebody copied by hand has
// the same labels, annotations and owner.
func TestOnlyWhatIsRecordedIsDeleted(t *testing.T) {
	l := newLab(t)
	l.well()
	for _, namespace := range []string{"giver", "taker"} {
		made := &corev1.Secret{}
		if err := l.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: "app"}, made); err != nil {
			t.Fatal(err)
		}
		made.Name, made.UID, made.ResourceVersion = "backup", "", ""
		if err := l.Create(t.Context(), made); err != nil {
			t.Fatal(err)
		}
	}
	l.edit(func(vs *v1beta1.VaultSecret) { vs.Spec.Target.Name = "renamed" })
	if status := l.well().Status; !slices.Equal(status.Targets, []string{"Secret/renamed"}) {
		t.Errorf("it records %v", status.Targets)
	}
	l.has("giver/backup", "giver/renamed", "other/renamed", "taker/backup", "taker/renamed")
	l.withdraw("taker")
	l.well()
	l.has("giver/backup", "giver/renamed", "other/renamed", "taker/backup")
	l.delete()
	l.has("giver/backup", "giver/renamed", "taker/backup")
}

// What the resource has filled already is looked for once in its first sync, and no more.
func TestWhatWasWrittenIsSearchedOnce(t *testing.T) {
	l := newLab(t)
	l.well()
	l.engine.memory = newMemory()
	l.edit(func(vs *v1beta1.VaultSecret) { vs.Spec.Target.Immutable = true })
	l.well()
	if !slices.Equal(l.lists, []string{"SecretList", "ConfigMapList"}) {
		t.Errorf("it lists %v", l.lists)
	}
}

// An operator that ends between the new target and the status still takes the former away.
func TestARenameOutlivesTheOperator(t *testing.T) {
	l := newLab(t)
	l.edit(func(vs *v1beta1.VaultSecret) { vs.Spec.Target.NamespaceSelector = nil })
	l.well()
	l.refuse = func(_, name string, after bool) error {
		if l.dead = l.dead || after && name == "second"; l.dead {
			return errors.New("dead")
		}
		return nil
	}
	l.edit(func(vs *v1beta1.VaultSecret) { vs.Spec.Target.Name = "second" })
	if err := l.sync(); err == nil {
		t.Fatal("it did not die")
	}
	l.has("giver/app", "giver/second")
	l.refuse, l.dead = nil, false
	l.edit(func(vs *v1beta1.VaultSecret) { vs.Spec.Target.Name = "third" })
	l.well()
	l.has("giver/third")
}

// The first target is not recorded before it is written. An operator that ends right after that finds it again, of
// whatever kind, and leaves what somebody copied of it by hand meanwhile.
func TestTheFirstTargetIsFoundThoughNothingRecordsIt(t *testing.T) {
	for name, kinds := range map[string][2]string{
		"Secrets": {target.Secret, target.Secret}, "to a ConfigMap": {target.Secret, target.ConfigMap}, "from one": {target.ConfigMap, target.Secret},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t)
			l.edit(func(vs *v1beta1.VaultSecret) { vs.Spec.Target.NamespaceSelector, vs.Spec.Target.Kind = nil, kinds[0] })
			l.refuse = func(_, _ string, after bool) error {
				if l.dead = l.dead || after; l.dead {
					return errors.New("dead")
				}
				return nil
			}
			if err := l.sync(); err == nil || len(l.resource().Status.Targets) > 0 {
				t.Fatalf("it did not die before it recorded %v", l.resource().Status.Targets)
			}
			want := target.Want{Namespace: "giver", Owner: target.Owner{UID: "uid"}}
			backup := corev1.Secret{ObjectMeta: l.held(want.At("giver", kinds[0]+"/app")).ObjectMeta}
			backup.Name, backup.UID, backup.ResourceVersion, backup.ManagedFields = "backup", "", "", nil
			l.refuse, l.dead = nil, false
			if err := l.Create(t.Context(), &backup, client.FieldOwner("kubectl-create")); err != nil {
				t.Fatal(err)
			}
			l.edit(func(vs *v1beta1.VaultSecret) { vs.Spec.Target.Kind, vs.Spec.Target.Name = kinds[1], "renamed" })
			if status := l.well().Status; !slices.Equal(status.Targets, []string{kinds[1] + "/renamed"}) {
				t.Errorf("it records %v", status.Targets)
			}
			if l.held(want.At("giver", kinds[0]+"/app")) != nil || l.held(want.At("giver", kinds[1]+"/renamed")) == nil || l.held(want.At("giver", "Secret/backup")) == nil {
				t.Error("the first target is left, or more than that is gone")
			}
		})
	}
}

// A resource that is edited while it is synced, by its spec or an annotation, is synced again.
func TestAnEditDuringASyncIsSyncedAgain(t *testing.T) {
	for name, change := range map[string]func(*v1beta1.VaultSecret){
		"spec": func(vs *v1beta1.VaultSecret) {
			vs.Spec.Target.Template = &v1beta1.SecretTemplate{Labels: map[string]string{"l": "1"}}
		},
		"annotation": func(vs *v1beta1.VaultSecret) {
			vs.Annotations = map[string]string{"note": "of a template"}
			vs.Generation--
		},
		"sync-now": func(vs *v1beta1.VaultSecret) {
			vs.Annotations = map[string]string{v1beta1.SyncNowAnnotation: "now"}
			vs.Generation--
		},
	} {
		for what, selector := range map[string]*metav1.LabelSelector{"copies": {}, "one target": nil} {
			l := newLab(t)
			l.edit(func(vs *v1beta1.VaultSecret) { vs.Spec.Target.NamespaceSelector = selector })
			l.source.during = func() { l.source.during = nil; l.edit(change) }
			vs := l.well()
			if name == "spec" && vs.Status.SyncedGeneration == vs.Generation {
				t.Errorf("%s, %s: an edit that was not read counts as synced", name, what)
			}
			if vs.Status.LastSyncRequest != "" {
				t.Errorf("%s, %s: what was asked for meanwhile counts as done", name, what)
			}
			if vs = l.well(); l.source.reads != 2 || vs.Status.SyncedGeneration != vs.Generation {
				t.Errorf("%s, %s: %d reads, generation %d of %d", name, what, l.source.reads, vs.Status.SyncedGeneration, vs.Generation)
			}
		}
	}
}

// A Secret that says it is a copy is looked at only where the resource makes copies.
func TestOnlyItsOwnCopiesWakeAResource(t *testing.T) {
	l := newLab(t)
	l.well()
	for namespace, want := range map[string]int{"giver": 1, "taker": 1, "mallory": 0} {
		claims := &metav1.ObjectMeta{Namespace: namespace, Name: "app", Annotations: map[string]string{v1beta1.SourceAnnotation: "VaultSecret/giver/vs"}}
		if got := l.engine.owner(t.Context(), &corev1.Secret{ObjectMeta: *claims}); len(got) != want {
			t.Errorf("a Secret of namespace %s wakes %v", namespace, got)
		}
	}
}

// A Secret that Kubernetes fills itself is none to fill.
func TestNoServiceAccountToken(t *testing.T) {
	l := newLab(t)
	l.edit(func(vs *v1beta1.VaultSecret) {
		vs.Spec.Target.Template = &v1beta1.SecretTemplate{Type: string(corev1.SecretTypeServiceAccountToken)}
	})
	if status := l.well().Status; status.Status.Status != v1beta1.ReasonInvalidSpec || l.source.reads != 0 {
		t.Errorf("status %+v after %d reads", status, l.source.reads)
	}
	l.has()
}
