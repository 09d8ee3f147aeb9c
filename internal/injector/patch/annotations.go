package patch

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Prefix is the prefix of all injector annotations.
const Prefix = "vault.hashicorp.com/"

// Defaults returns the documented default values of annotations, keyed by name without the prefix.
func Defaults() map[string]string {
	return map[string]string{
		"agent-pre-populate":                    "true",
		"agent-inject-default-template":         "map",
		"template-config-exit-on-retry-failure": "true",
		"secret-volume-path":                    "/vault/secrets",
		"auth-type":                             "kubernetes",
		"auth-path":                             "auth/kubernetes",
		"agent-run-as-user":                     "100",
		"agent-run-as-group":                    "1000",
		"agent-set-security-context":            "true",
		"agent-limits-cpu":                      "500m",
		"agent-limits-mem":                      "128Mi",
		"agent-requests-cpu":                    "250m",
		"agent-requests-mem":                    "64Mi",
		"agent-cache-listener-port":             "8200",
		"agent-revoke-grace":                    "5",
		"agent-native-sidecar":                  "true",
	}
}

// annotationSet holds the annotations of one pod, keyed by name without the prefix. It tracks which annotations are read, so
// that check can report the unread ones as unknown.
type annotationSet struct {
	explicit map[string]string // set by the pod
	defaults map[string]string // set by the injector
	read     map[string]bool
	errs     []error
	warnings []string
}

func newAnnotationSet(annotations, defaults map[string]string) *annotationSet {
	n := &annotationSet{explicit: map[string]string{}, defaults: Defaults(), read: map[string]bool{}}
	maps.Copy(n.defaults, defaults)
	for name, value := range annotations {
		if short, ours := strings.CutPrefix(name, Prefix); ours {
			n.explicit[short] = value
		}
	}
	return n
}

func (n *annotationSet) fail(name, format string, args ...any) {
	n.errs = append(n.errs, fmt.Errorf("%s%s: %w", Prefix, name, fmt.Errorf(format, args...)))
}

// warn records a warning about an annotation, if the pod sets that annotation.
func (n *annotationSet) warn(name, format string, args ...any) {
	if n.explicit[name] != "" {
		n.warnings = append(n.warnings, Prefix+name+" "+fmt.Sprintf(format, args...))
	}
}

// get returns the value of an annotation, or its default. It marks the annotation as read, so that check accepts it.
func (n *annotationSet) get(name string) string {
	n.read[name] = true
	if value, ok := n.explicit[name]; ok {
		return value
	}
	return n.defaults[name]
}

// parseAnnotation parses the value of an annotation. An empty annotation yields the zero value.
func parseAnnotation[T any](n *annotationSet, name string, parse func(string) (T, error), wanted string) (value T) {
	text := strings.TrimSpace(n.get(name))
	if text == "" {
		return value
	}

	value, err := parse(text)
	if err != nil {
		n.fail(name, "%q is not %s", text, wanted)
	}
	return value
}

func (n *annotationSet) getBool(name string) bool {
	return parseAnnotation(n, name, strconv.ParseBool, "true or false")
}

func (n *annotationSet) getList(name string) (values []string) {
	for value := range strings.SplitSeq(n.get(name), ",") {
		value = strings.TrimSpace(value)
		if value != "" {
			values = append(values, value)
		}
	}
	return values
}

// withPrefix returns the values of the annotations whose names start with family + "-". Each map key is a name without that prefix.
func (n *annotationSet) withPrefix(family string) map[string]string {
	values := map[string]string{}
	for key, value := range n.explicit {
		if name, ok := strings.CutPrefix(key, family+"-"); ok && name != "" {
			n.read[key] = true
			values[name] = value
		}
	}
	return values
}

// keyFor returns the key of the annotation that applies to the named secret. It prefers the pod's per-secret annotation
// (family + "-" + name) to the annotation for all secrets (family alone).
func (n *annotationSet) keyFor(family, name string) string {
	n.read[family] = true
	if _, ok := n.explicit[family+"-"+name]; ok {
		return family + "-" + name
	}
	return family
}

// perSecretPrefixes returns the prefixes of the per-secret annotations. A full annotation name ends with the secret's name.
func perSecretPrefixes() []string {
	return []string{
		"agent-inject-secret",
		"agent-inject-template-file",
		"agent-inject-template",
		"agent-inject-file",
		"agent-inject-command",
		"agent-inject-perms",
		"agent-template-left-delim",
		"agent-template-right-delim",
		"error-on-missing-key",
		"secret-volume-path",
		"preserve-secret-case",
	}
}

// check returns all recorded errors, plus an error for each annotation that the pod sets but the injector never read.
func (n *annotationSet) check() error {
	for _, key := range slices.Sorted(maps.Keys(n.explicit)) {
		if n.read[key] {
			continue
		}

		families := perSecretPrefixes()
		index := slices.IndexFunc(families, func(family string) bool {
			return key == family || strings.HasPrefix(key, family+"-")
		})
		switch {
		case index < 0:
			n.fail(key, "unknown annotation: correct its name, or remove it")
		case key == families[index]:
			n.fail(key, "the annotation must end with the name of a secret: use %s-NAME", key)
		default:
			name := strings.TrimPrefix(key, families[index]+"-")
			n.fail(key, "there is no secret %q in the annotations: add %sagent-inject-secret-%s", name, Prefix, name)
		}
	}

	// The init container and the sidecar are built from the same annotations, so an error can be recorded twice.
	seen := map[string]bool{}
	var distinct []error
	for _, err := range n.errs {
		if !seen[err.Error()] {
			seen[err.Error()] = true
			distinct = append(distinct, err)
		}
	}
	return errors.Join(distinct...)
}
