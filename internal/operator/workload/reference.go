// Package workload finds the workloads that use a Secret or ConfigMap, and works out which data their pods have (ADR 28).
package workload

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// Use says when a pod reads a target. If a pod has several, the greatest applies.
type Use uint8

const (
	Unused  Use = iota
	Pulled      // by the kubelet, at each image pull
	Mounted     // the kubelet updates the file, but the process may not read it again
	AtStart     // a variable, or a file that is mounted with subPath
)

// rootCA is mounted by almost every pod, and is never a target.
const rootCA = "ConfigMap/kube-root-ca.crt"

// reference names a target as KIND/NAME, as a resource's status does.
type reference struct {
	target string
	use    Use
}

// UseOf returns how a pod uses target, which has the form KIND/NAME.
func UseOf(spec *corev1.PodSpec, target string) Use {
	return findUses(spec)[target]
}

func references(spec *corev1.PodSpec) []reference {
	found := findUses(spec)
	delete(found, rootCA)

	list := make([]reference, 0, len(found))
	for target, use := range found {
		list = append(list, reference{target, use})
	}
	slices.SortFunc(list, func(a, b reference) int { return strings.Compare(a.target, b.target) })
	return list
}

type uses map[string]Use

func (u uses) add(kind, name string, use Use) {
	target := kind + "/" + name
	u[target] = max(u[target], use)
}

func findUses(spec *corev1.PodSpec) uses {
	found := uses{}
	for _, secret := range spec.ImagePullSecrets {
		found.add("Secret", secret.Name, Pulled)
	}

	hasSubPath := map[string]bool{}
	for _, container := range slices.Concat(spec.InitContainers, spec.Containers) {
		found.addVariables(&container)
		for _, mount := range container.VolumeMounts {
			if mount.SubPath != "" || mount.SubPathExpr != "" {
				hasSubPath[mount.Name] = true
			}
		}
	}

	for _, volume := range spec.Volumes {
		use := Mounted
		if hasSubPath[volume.Name] {
			use = AtStart
		}
		found.addVolume(&volume, use)
	}
	return found
}

func (u uses) addVariables(container *corev1.Container) {
	for _, variable := range container.Env {
		from := variable.ValueFrom
		if from == nil {
			continue
		}
		if from.SecretKeyRef != nil {
			u.add("Secret", from.SecretKeyRef.Name, AtStart)
		}
		if from.ConfigMapKeyRef != nil {
			u.add("ConfigMap", from.ConfigMapKeyRef.Name, AtStart)
		}
	}

	for _, from := range container.EnvFrom {
		if from.SecretRef != nil {
			u.add("Secret", from.SecretRef.Name, AtStart)
		}
		if from.ConfigMapRef != nil {
			u.add("ConfigMap", from.ConfigMapRef.Name, AtStart)
		}
	}
}

func (u uses) addVolume(volume *corev1.Volume, use Use) {
	switch {
	case volume.Secret != nil:
		u.add("Secret", volume.Secret.SecretName, use)
	case volume.ConfigMap != nil:
		u.add("ConfigMap", volume.ConfigMap.Name, use)
	case volume.Projected != nil:
		for _, source := range volume.Projected.Sources {
			if source.Secret != nil {
				u.add("Secret", source.Secret.Name, use)
			}
			if source.ConfigMap != nil {
				u.add("ConfigMap", source.ConfigMap.Name, use)
			}
		}
	}
}
