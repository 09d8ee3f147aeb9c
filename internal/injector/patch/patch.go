// Package patch owns how a pod gets its agent: what the annotations of vault.hashicorp.com/ ask for
// (https://developer.hashicorp.com/vault/docs/platform/k8s/injector/annotations), and the changes to the pod that do it.
package patch

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// Cluster is what does not depend on the pod.
type Cluster struct {
	Defaults map[string]string // of annotations, by their names without the prefix; see [Defaults]
	Native   bool              // every kubelet knows init containers that stay
	CA       []byte            // PEM: whom agents trust that name no other authority; empty: the system's

	SkipImageCheck bool // images that look like Vault's hold Strongroom
}

// Change is what is done to a pod.
type Change struct {
	Patch    []byte   // JSON patch
	Kind     string   // init_only, sidecar_only or init_and_sidecar
	Warnings []string // what has no effect
}

const (
	statusAnnotation = "agent-inject-status"
	injected         = "injected"
)

// Build is the change that a pod asks for; nil: none. An error names every annotation that cannot be honoured.
func Build(text []byte, cluster Cluster) (*Change, error) {
	p, err := parsePod(text)
	if err != nil {
		return nil, err
	}
	n := newAnnotationSet(p.Metadata.Annotations, cluster.Defaults)
	if wanted := n.getBool("agent-inject"); n.errs == nil && (!wanted || n.get(statusAnnotation) == injected) {
		return nil, nil
	}
	d := &builder{pod: p, annotations: n, cluster: cluster}
	steps, kind := d.steps()
	if err := n.check(); err != nil {
		return nil, err
	}
	patched, err := json.Marshal(steps)
	slices.Sort(n.warnings)
	return &Change{patched, kind, slices.Compact(n.warnings)}, err
}

// builder collects what one pod gets.
type builder struct {
	pod         *pod
	annotations *annotationSet
	cluster     Cluster

	secretDirs []string // for secrets
	files      []string // that are there when the agent has done its work
	tokenPath  string   // the file with the service account's token; empty: the agent has none
	volumes    []object
	mounts     []object // of the agent
}

// steps are the patch, and the kind of the change.
func (d *builder) steps() (steps []operation, kind string) {
	n, spec := d.annotations, d.pod.Spec
	prePopulate, initOnly, native := n.getBool("agent-pre-populate"), n.getBool("agent-pre-populate-only"), n.getBool("agent-native-sidecar") && d.cluster.Native
	if initOnly && !prePopulate {
		n.fail("agent-pre-populate-only", "agent-pre-populate is false, so that no agent would run: remove one of them")
	}
	d.addAgentVolumes()
	initContainer, sidecarBase := d.commands()
	shared := d.secretMounts()

	// One agent does both where it can stay: what it leases for the start of the application is used from then on.
	patched := n.get("agent-init-json-patch") != ""
	singleAgent := native && prePopulate && !initOnly && n.get("agent-configmap") == "" && !patched
	warnOfMissingContainer(n, prePopulate, initOnly)
	var initContainers, containers []any
	if prePopulate && !singleAgent {
		initContainers = append(initContainers, d.container("vault-agent-init", initContainer, "agent-init-json-patch"))
	}
	kind = "init_only"
	if !initOnly {
		kind = "init_and_sidecar"
		if !prePopulate {
			kind = "sidecar_only"
		}
		sidecar := sidecarBase
		if native {
			sidecar["restartPolicy"] = "Always"
		}
		if singleAgent {
			sidecar["startupProbe"] = d.probe()
		}
		sidecar["lifecycle"] = lifecycle(n, native)
		if c := d.container("vault-agent", sidecar, "agent-json-patch"); native {
			initContainers = append(initContainers, c)
		} else {
			containers = append(containers, c)
		}
	}
	steps = append(steps, appendOps("/spec/volumes", len(spec.Volumes), d.volumes...)...)
	steps = append(steps, d.mountSecrets(shared)...)
	steps = append(steps, d.addInitContainers(initContainers)...)
	steps = append(steps, appendOps("/spec/containers", len(spec.Containers), containers...)...)
	steps = append(steps, shareProcesses(n, d.pod)...)
	return append(steps, operation{"add", "/metadata/annotations/" + strings.ReplaceAll(Prefix, "/", "~1") + statusAnnotation, injected}), kind
}

// warnOfMissingContainer names the annotations that configure a container which the pod does not get.
func warnOfMissingContainer(n *annotationSet, init, onlyInit bool) {
	if !init {
		n.warn("agent-init-json-patch", "has no effect: agent-pre-populate is false, so there is no init container")
	}
	if !onlyInit {
		return
	}
	const warning = "has no effect: agent-pre-populate-only is true, so there is no sidecar"
	if n.get("agent-json-patch") != "" {
		n.warn("agent-json-patch", warning)
	}
	n.get("agent-revoke-grace")
	for _, name := range []string{"agent-cache-enable", "agent-enable-quit", "agent-revoke-on-shutdown"} {
		if n.getBool(name) {
			n.warn(name, warning)
		}
	}
}

// shareProcesses sets shareProcessNamespace. A pod that turns it off keeps its containers apart on purpose.
func shareProcesses(n *annotationSet, p *pod) []operation {
	const annotation = "agent-share-process-namespace"
	if n.get(annotation) == "" {
		return nil
	}
	share := n.getBool(annotation)
	if set := p.Spec.ShareProcessNamespace; share && set != nil && !*set {
		n.fail(annotation, "the pod sets shareProcessNamespace: false: remove one of them")
	}
	return []operation{{"add", "/spec/shareProcessNamespace", share}}
}

// addInitContainers adds containers to those that run before the application: after the others, or before them.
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

// mountSecrets mounts the folders with secrets in the containers of the application.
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
