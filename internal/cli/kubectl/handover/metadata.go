package handover

import (
	"bytes"
	"encoding/base64"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/strongroom/strongroom/api/v1beta1"
)

const (
	// These two are those of package target, which would link controller-runtime.
	managedByLabel  = "app.kubernetes.io/managed-by"
	operatorManager = "strongroom-operator"

	// guardManager owns the fields that must outlast the writes of the operator and of Flux, which removes those of any kubectl*.
	guardManager = "strongroom-adopt"
	// resourceManager creates VaultSecrets. Because of its name, Flux takes over all its fields when the manifest arrives.
	resourceManager = "kubectl-strongroom"

	// adoptedFrom is on a VaultSecret, and names the old manifest for a repeated run.
	adoptedFrom = v1beta1.Group + "/adopted-from"

	// These start the annotations of two controllers that copy Secrets to other namespaces.
	reflector  = "reflector.v1.k8s.emberstack.com/"
	replicator = "replicator.v1.mittwald.de/"

	// minTellingValue is the length from which a value is unlikely to appear elsewhere by chance.
	minTellingValue = 6
)

// formerOwnerMarks are prefixes of the labels and annotations that the handover removes. They hold a copy of the values, or let a former
// owner write or delete the Secret.
var formerOwnerMarks = []string{
	corev1.LastAppliedConfigAnnotation,
	"applyset.kubernetes.io/",
	"kapp.k14s.io/",
	"objectset.rio.cattle.io/", // K3s, for its directory of manifests
	"reconcile.external-secrets.io/",
	"sealedsecrets.bitnami.com/",
}

// toolMarks are prefixes of the labels and annotations that stay on the Secret, but say nothing about it that belongs in a manifest.
var toolMarks = []string{
	managedByLabel,
	v1beta1.Group + "/",
	"argocd.argoproj.io/",
	"helm.sh/",
	"helm.toolkit.fluxcd.io/",
	"kustomize.toolkit.fluxcd.io/",
	"meta.helm.sh/",
}

// wrote reports whether a field manager owns a field of that name, at any depth.
func wrote(manager string, object metav1.Object, name string) bool {
	return slices.ContainsFunc(object.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Manager == manager && hasField(entry, name)
	})
}

func hasField(entry metav1.ManagedFieldsEntry, name string) bool {
	return entry.FieldsV1 != nil && bytes.Contains(entry.FieldsV1.GetRawBytes(), []byte(`"f:`+name+`"`))
}

func hasAnyPrefix(text string, prefixes []string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(text, prefix) })
}

// formerMarksIn returns a patch that removes the former owner's marks from labels or annotations.
func formerMarksIn(all map[string]string) map[string]*string {
	patch := map[string]*string{}
	for key := range all {
		if hasAnyPrefix(key, formerOwnerMarks) {
			patch[key] = nil
		}
	}
	return patch
}

// keptMetadata returns the labels and annotations for a Secret's manifest, and names those that it omits because they contain a value.
func keptMetadata(secret *corev1.Secret) (kept v1beta1.SecretTemplateMetadata, omitted []string) {
	keep := func(kind string, all map[string]string) map[string]string {
		own := withoutMarks(all)
		for _, key := range slices.Sorted(maps.Keys(own)) {
			if !isCopySetting(key) && containsValue(own[key], secret) {
				delete(own, key)
				omitted = append(omitted, kind+" "+key)
			}
		}
		return own
	}

	kept.Labels = keep("label", secret.Labels)
	kept.Annotations = keep("annotation", secret.Annotations)
	return kept, omitted
}

// isCopySetting reports whether an annotation controls copies in other namespaces. Omitting one could allow more of them.
func isCopySetting(key string) bool { return hasAnyPrefix(key, []string{reflector, replicator}) }

func withoutMarks(all map[string]string) map[string]string {
	kept := maps.Clone(all)
	maps.DeleteFunc(kept, func(key, _ string) bool { return hasAnyPrefix(key, formerOwnerMarks) || hasAnyPrefix(key, toolMarks) })
	return kept
}

// containsValue reports whether a text has one of a Secret's values, as it is or in base64. A copy of the whole manifest counts even if
// it is out of date, because it then has earlier values.
func containsValue(text string, secret *corev1.Secret) bool {
	if strings.Contains(text, `"data":`) || strings.Contains(text, `"stringData":`) {
		return true
	}

	for key, value := range secret.Data {
		trimmed := string(bytes.TrimSpace(value))
		if len(trimmed) < minTellingValue || len(trimmed) > len(text) {
			continue
		}
		isName := isDescriptiveKey(key) && len(validation.IsValidLabelValue(trimmed)) == 0 // not a URL, which may have a password
		if isName || strings.Contains(fullName(secret), trimmed) {
			continue
		}

		if strings.Contains(text, trimmed) || strings.Contains(text, base64.RawStdEncoding.EncodeToString(value)) {
			return true
		}
	}
	return false
}

// isDescriptiveKey reports whether a key names something, as username does. Its value is often in a label too, as with postgres.
func isDescriptiveKey(key string) bool {
	hasSuffix := func(suffix string) bool { return strings.HasSuffix(strings.ToLower(key), suffix) }
	return slices.ContainsFunc([]string{"user", "name", "host", "database", "_db", "type"}, hasSuffix)
}
