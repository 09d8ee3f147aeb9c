package vaultconfig

import (
	"context"
	"fmt"
	"strings"
	"unicode/utf8"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
)

// redactWindow is the length of the shortest substring of a secret that is redacted.
const redactWindow = 6

// readSecrets fills in the values from Secrets, and returns the version of each Secret whose change needs a write.
// Once the path exists, the Secret of a createOnly field is no longer needed.
func (s *syncRun) readSecrets(ctx context.Context, exists bool) (map[string]string, error) {
	var versions map[string]string
	for _, field := range s.want.secretData {
		if field.CreateOnly && exists {
			continue
		}

		ref := field.SecretKeyRef
		secret := &corev1.Secret{}
		err := s.Live.Get(ctx, types.NamespacedName{Namespace: s.object.GetNamespace(), Name: ref.Name}, secret)
		if err != nil && !apierrors.IsNotFound(err) {
			return nil, fmt.Errorf("read Secret %s: %w", ref.Name, err)
		}

		value := secret.Data[ref.Key]
		switch {
		case len(value) == 0:
			return nil, condition.Problemf(v1beta1.ReasonSourceNotFound,
				"the value of %s comes from key %s of Secret %s in namespace %s. "+
					"The Secret is missing, or the key is missing or empty: create the Secret or set the key",
				field.Field, ref.Key, ref.Name, s.object.GetNamespace())
		case !utf8.Valid(value):
			return nil, condition.Problemf(v1beta1.ReasonInvalidSpec,
				"key %s of Secret %s is not UTF-8, so its value cannot be sent in the field %s: store the value as text",
				ref.Key, ref.Name, field.Field)
		}

		s.want.Values[field.Field] = string(value)
		s.secrets = append(s.secrets, string(value))

		if field.CreateOnly {
			continue
		}
		if versions == nil {
			versions = map[string]string{}
		}
		versions[ref.Name] = string(secret.UID) + "/" + secret.ResourceVersion
	}
	return versions, nil
}

// redact removes secret values from a server's error. It matches substrings, because errors quote, escape and truncate values.
func redact(message string, secrets []string) string {
	hidden := make([]bool, len(message))
	folded := asciiLower(message)
	for _, secret := range secrets {
		secret = asciiLower(strings.Join(strings.Fields(secret), " "))
		if secret == "" {
			continue
		}

		window := min(redactWindow, len(secret))
		for start := 0; start+window <= len(folded); start++ {
			if strings.Contains(secret, folded[start:start+window]) {
				for i := range window {
					hidden[start+i] = true
				}
			}
		}
	}

	var b strings.Builder
	for i := range len(message) {
		if !hidden[i] {
			b.WriteByte(message[i])
		} else if i == 0 || !hidden[i-1] { // one marker for each run of hidden bytes
			b.WriteString("[redacted]")
		}
	}
	return strings.ToValidUTF8(b.String(), "")
}

// asciiLower preserves byte offsets, unlike strings.ToLower.
func asciiLower(text string) string {
	lower := []byte(text)
	for i, c := range lower {
		if 'A' <= c && c <= 'Z' {
			lower[i] = c + 'a' - 'A'
		}
	}
	return string(lower)
}
