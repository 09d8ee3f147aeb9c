package operator_test

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

// testCreated removes from the spec what the first write of a Secret has set. It must leave the Secret, and what others set must stay.
func testCreated(t *testing.T, w *world) {
	w.namespace(t, "created", "secret/data/created")
	w.vault.KV.Put("secret/created", map[string]any{"A": canary + "1"})
	for _, test := range []struct {
		name, first, then string
		theirs            string // a patch by somebody else
		done              func(*corev1.Secret) bool
	}{
		{"label", "template: {labels: {a: x}}", "", "{}", func(s *corev1.Secret) bool { return s.Labels["a"] == "" }},
		{"annotation", "template: {annotations: {a: x}}", "", "{}", func(s *corev1.Secret) bool { return s.Annotations["a"] == "" }},
		{"owner", "", "deletionPolicy: Retain", "{}", func(s *corev1.Secret) bool { return len(s.OwnerReferences) == 0 }},
		{"all", "template: {labels: {a: x}, stringData: {A: '{{ .A }}', B: b}}", "deletionPolicy: Retain", `{"metadata":{"labels":{"theirs":"1"}}}`,
			func(s *corev1.Secret) bool {
				return s.Labels["a"] == "" && s.Labels["theirs"] == "1" && len(s.Data) == 1 && len(s.OwnerReferences) == 0
			}},
	} {
		w.apply(t, manifest("created", test.name, "secret/created", inline("created"), test.first))
		first := w.eventuallyHolds(t, "created", test.name, func(*corev1.Secret) string { return "" })
		if test.done(first) {
			t.Fatalf("%s: there is nothing to remove", test.name)
		}
		w.edit(t, &corev1.Secret{}, "created", test.name, test.theirs)
		w.apply(t, manifest("created", test.name, "secret/created", inline("created"), test.then))
		w.eventuallyHolds(t, "created", test.name, func(s *corev1.Secret) string {
			if !test.done(s) || s.UID != first.UID || string(s.Data["A"]) != canary+"1" {
				return fmt.Sprintf("%s: labels %v, %d annotations, %d keys, owners %v", test.name, s.Labels, len(s.Annotations), len(s.Data), s.OwnerReferences)
			}
			return ""
		})
	}
}
