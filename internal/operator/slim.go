package operator

import (
	"unique"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
)

// trimForCache shrinks an object for the cache: it drops unused metadata and interns common strings.
// The API server loses nothing, because patches contain only differences and status updates ignore metadata.
func trimForCache(object any) (any, error) {
	metadata, err := meta.Accessor(object)
	if err != nil {
		return object, nil //nolint:nilerr // a tombstone
	}

	metadata.SetManagedFields(nil)
	delete(metadata.GetAnnotations(), corev1.LastAppliedConfigAnnotation)

	metadata.SetLabels(internKeys(metadata.GetLabels()))
	metadata.SetAnnotations(internKeys(metadata.GetAnnotations()))
	owners := metadata.GetOwnerReferences()
	for i := range owners {
		owners[i].APIVersion = unique.Make(owners[i].APIVersion).Value()
		owners[i].Kind = unique.Make(owners[i].Kind).Value()
	}
	return object, nil
}

// internKeys copies pairs with interned keys. An empty map, which takes memory too, becomes nil.
func internKeys(pairs map[string]string) map[string]string {
	if len(pairs) == 0 {
		return nil
	}

	out := make(map[string]string, len(pairs))
	for key, value := range pairs {
		out[unique.Make(key).Value()] = value
	}
	return out
}
