// Package patch builds the JSON patch that adds an agent to a pod, based on the pod's vault.hashicorp.com/ annotations
// (https://developer.hashicorp.com/vault/docs/platform/k8s/injector/annotations).
package patch

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// Cluster holds the settings that apply to all pods.
type Cluster struct {
	Defaults map[string]string // default annotations, keyed by name without "vault.hashicorp.com/"; see [Defaults]
	Native   bool              // true if every kubelet supports native sidecars
	CA       []byte            // default CA for agents, as PEM; if empty, agents use the system's CAs

	SkipImageCheck bool // accept an agent image even if its name looks like that of a Vault or OpenBao image
}

// Change describes how the injector modifies a pod.
type Change struct {
	Patch    []byte   // JSON patch
	Kind     string   // init_only, sidecar_only or init_and_sidecar
	Warnings []string // warnings about annotations that have no effect
}

const (
	statusAnnotation = "agent-inject-status"
	injected         = "injected"
)

// Build returns the change requested by a pod's annotations, or nil if there is none. The error lists every invalid annotation.
func Build(text []byte, cluster Cluster) (*Change, error) {
	p, err := parsePod(text)
	if err != nil {
		return nil, err
	}

	n := newAnnotationSet(p.Metadata.Annotations, cluster.Defaults)
	wanted := n.getBool("agent-inject")
	if n.errs == nil { // an invalid value is reported below
		if !wanted || n.get(statusAnnotation) == injected {
			return nil, nil
		}
	}
	if err := checkSize(p, n); err != nil {
		return nil, err
	}

	d := &builder{pod: p, annotations: n, cluster: cluster}
	steps, kind := d.patchOperations()
	if err := n.check(); err != nil {
		return nil, err
	}

	slices.Sort(n.warnings)
	encoded, err := json.Marshal(steps)
	return &Change{Patch: encoded, Kind: kind, Warnings: slices.Compact(n.warnings)}, err
}

// builder collects the changes to one pod.
type builder struct {
	pod         *pod
	annotations *annotationSet
	cluster     Cluster

	secretDirs []string // directories that secrets are written to
	files      []string // files that the startup probe waits for
	tokenPath  string   // path of the service account token; empty if the agent has none
	volumes    []object
	mounts     []object // the agent's volume mounts
}

// patchOperations returns the patch operations and the value for [Change.Kind].
func (d *builder) patchOperations() (steps []operation, kind string) {
	n := d.annotations
	spec := d.pod.Spec
	prePopulate := n.getBool("agent-pre-populate")
	initOnly := n.getBool("agent-pre-populate-only")
	native := n.getBool("agent-native-sidecar") && d.cluster.Native
	if initOnly && !prePopulate {
		n.fail("agent-pre-populate-only", "this annotation removes the sidecar, "+
			"and agent-pre-populate=false removes the init container, so no agent would run: "+
			"remove one of the two annotations")
	}

	d.addAgentVolumes()
	initContainer, sidecar := d.commands()
	secretMounts := d.addSecretVolumes()

	// A native sidecar can replace the init container. One agent then obtains the leases at startup and goes on renewing them.
	hasInitPatch := n.get("agent-init-json-patch") != ""
	singleAgent := native && prePopulate && !initOnly && n.get("agent-configmap") == "" && !hasInitPatch
	warnOfMissingContainer(n, prePopulate, initOnly)

	var initContainers, containers []any
	if prePopulate && !singleAgent {
		initContainers = append(initContainers, d.container("vault-agent-init", initContainer, "agent-init-json-patch"))
	}

	if !initOnly {
		if native {
			sidecar["restartPolicy"] = "Always"
		}
		if singleAgent {
			sidecar["startupProbe"] = d.probe()
		}
		sidecar["lifecycle"] = lifecycle(n, native)

		c := d.container("vault-agent", sidecar, "agent-json-patch")
		if native {
			initContainers = append(initContainers, c)
		} else {
			containers = append(containers, c)
		}
	}

	steps = append(steps, appendOps("/spec/volumes", len(spec.Volumes), d.volumes...)...)
	steps = append(steps, d.mountSecrets(secretMounts)...)
	steps = append(steps, d.addInitContainers(initContainers)...)
	steps = append(steps, appendOps("/spec/containers", len(spec.Containers), containers...)...)
	steps = append(steps, shareProcesses(n, d.pod)...)
	statusPath := "/metadata/annotations/" + strings.ReplaceAll(Prefix, "/", "~1") + statusAnnotation // ~1 is JSON Pointer's slash
	return append(steps, operation{"add", statusPath, injected}), injectionKind(prePopulate, initOnly)
}

func injectionKind(prePopulate, initOnly bool) string {
	if initOnly {
		return "init_only"
	}
	if prePopulate {
		return "init_and_sidecar"
	}
	return "sidecar_only"
}

// warnOfMissingContainer warns about annotations that have no effect because the init container or the sidecar is not injected.
func warnOfMissingContainer(n *annotationSet, prePopulate, initOnly bool) {
	if !prePopulate {
		n.warn("agent-init-json-patch", "has no effect: agent-pre-populate is false, so there is no init container")
	}
	if !initOnly {
		return
	}

	const warning = "has no effect: agent-pre-populate-only is true, so there is no sidecar"
	if n.get("agent-json-patch") != "" {
		n.warn("agent-json-patch", warning)
	}
	n.get("agent-revoke-grace") // marks it as read
	for _, name := range []string{"agent-cache-enable", "agent-enable-quit", "agent-revoke-on-shutdown"} {
		if n.getBool(name) {
			n.warn(name, warning)
		}
	}
}

// shareProcesses sets shareProcessNamespace. A pod that sets the field to false isolates its containers on purpose, so the
// annotation cannot override that value.
func shareProcesses(n *annotationSet, p *pod) []operation {
	const annotation = "agent-share-process-namespace"
	if n.get(annotation) == "" {
		return nil
	}

	share := n.getBool(annotation)
	podForbids := p.Spec.ShareProcessNamespace != nil && !*p.Spec.ShareProcessNamespace
	if share && podForbids {
		n.fail(annotation, "the pod sets shareProcessNamespace to false: remove that field or this annotation")
	}
	return []operation{{"add", "/spec/shareProcessNamespace", share}}
}

// addInitContainers adds init containers after the pod's own, or before them with agent-init-first.
func (d *builder) addInitContainers(containers []any) (steps []operation) {
	existing := len(d.pod.Spec.InitContainers)
	if !d.annotations.getBool("agent-init-first") || existing == 0 {
		return appendOps("/spec/initContainers", existing, containers...)
	}

	for _, c := range slices.Backward(containers) {
		steps = append(steps, operation{"add", "/spec/initContainers/0", c})
	}
	return steps
}

// mountSecrets mounts the secret directories in the application's containers.
func (d *builder) mountSecrets(mounts []object) (steps []operation) {
	wanted := d.annotations.getList("agent-inject-containers")
	for _, name := range wanted {
		if !slices.ContainsFunc(d.pod.allContainers(), func(c container) bool { return c.Name == name }) {
			d.annotations.fail("agent-inject-containers", "the pod has no container %q", name)
		}
	}

	mount := func(list string, containers []container) {
		for i, c := range containers {
			if len(wanted) == 0 || slices.Contains(wanted, c.Name) {
				steps = append(steps, appendOps(fmt.Sprintf("/spec/%s/%d/volumeMounts", list, i), len(c.VolumeMounts), mounts...)...)
			}
		}
	}
	mount("initContainers", d.pod.Spec.InitContainers)
	mount("containers", d.pod.Spec.Containers)
	return steps
}
