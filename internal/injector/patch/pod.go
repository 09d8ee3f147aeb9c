package patch

import (
	"encoding/json"
	"errors"
	"strings"
)

// object is a JSON object, such as a container in a pod's manifest.
type object = map[string]any

// pod holds the fields of a pod that the injector needs. The pod's other fields are preserved, because the injector returns its
// changes as a JSON patch.
type pod struct {
	Metadata struct{ Annotations map[string]string }
	Spec     struct {
		Volumes        []volume
		InitContainers []container
		Containers     []container

		HostNetwork           bool
		ShareProcessNamespace *bool
	}
}

type volume struct {
	Name      string
	Projected struct {
		Sources []struct{ ServiceAccountToken *struct{ Path string } }
	}
}

type container struct {
	Name            string
	VolumeMounts    []object
	SecurityContext struct{ RunAsUser *int64 }
}

func parsePod(text []byte) (*pod, error) {
	p := &pod{}
	if err := json.Unmarshal(text, p); err != nil || len(p.Spec.Containers) == 0 {
		return nil, errors.New("the request does not contain a pod with at least one container")
	}
	return p, nil
}

func (p *pod) allContainers() []container {
	return append(append([]container(nil), p.Spec.InitContainers...), p.Spec.Containers...)
}

// findMount returns the first volume mount m in any container with m[key] == value, or nil.
func (p *pod) findMount(key, value string) object {
	for _, c := range p.allContainers() {
		for _, m := range c.VolumeMounts {
			if text, _ := m[key].(string); strings.TrimSuffix(text, "/") == value {
				return m
			}
		}
	}
	return nil
}

// escapeVariables stops Kubernetes from expanding $(NAME) in a command, argument or environment variable.
func escapeVariables(text string) string { return strings.ReplaceAll(text, "$", "$$") }

// operation is a step of a JSON patch.
type operation struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value any    `json:"value"`
}

// appendOps returns the operations that append values to the list at path. length is the list's current length; if it is 0, the
// operations create the list.
func appendOps[T any](path string, length int, values ...T) (steps []operation) {
	if len(values) == 0 {
		return nil
	}
	if length == 0 {
		return []operation{{"add", path, values}}
	}

	for _, value := range values {
		steps = append(steps, operation{"add", path + "/-", value})
	}
	return steps
}
