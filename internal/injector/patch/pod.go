package patch

import (
	"encoding/json"
	"errors"
	"strings"
)

// object is a part of a manifest.
type object = map[string]any

// pod is what has to be known of a pod. Everything else of it stays as it is, since changes are sent as a patch.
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
		return nil, errors.New("the request holds no pod with a container")
	}
	return p, nil
}

// allContainers are the containers of p, those for its start first.
func (p *pod) allContainers() []container {
	return append(append([]container(nil), p.Spec.InitContainers...), p.Spec.Containers...)
}

// findMount is the findMount of a volume, or at a path, that any container has.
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

// escapeVariables keeps Kubernetes from replacing $(NAME) in a text: that is for commands, their arguments, and the environment.
func escapeVariables(text string) string { return strings.ReplaceAll(text, "$", "$$") }

// operation is a step of a JSON patch.
type operation struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value any    `json:"value"`
}

// appendOps puts values at the end of a list, which may not be there yet.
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
