package patch

import (
	"slices"
	"strings"
)

// serviceAccountDir is where Kubernetes mounts the service account token. The agent mounts the volume named in
// agent-service-account-token-volume-name at vaultTokenDir, unless a container already mounts it.
const (
	serviceAccountDir = "/var/run/secrets/kubernetes.io/serviceaccount"
	vaultTokenDir     = "/var/run/secrets/vault.hashicorp.com/serviceaccount"
)

// addAgentVolumes mounts what the agent reads: its configuration, certificates, credentials, and any volumes copied from another
// container.
func (d *builder) addAgentVolumes() {
	n := d.annotations
	d.volumes = append(d.volumes, memoryVolume("vault-agent-home"))
	d.mounts = append(d.mounts, object{"name": "vault-agent-home", "mountPath": home})

	for _, v := range []struct{ annotation, name, path, kind, key string }{
		{"agent-configmap", "vault-config", "/vault/configs", "configMap", "name"},
		{"tls-secret", "vault-tls-secrets", "/vault/tls", "secret", "secretName"},
		{"agent-extra-secret", "extra-secrets", "/vault/custom", "secret", "secretName"},
	} {
		if source := n.get(v.annotation); source != "" {
			d.volumes = append(d.volumes, object{"name": v.name, v.kind: object{v.key: source}})
			d.mounts = append(d.mounts, object{"name": v.name, "mountPath": v.path, "readOnly": true})
		}
	}

	d.mountServiceAccountToken()
	d.copyMounts()
}

// appendMount adds a mount unless it already exists, because Kubernetes rejects two mounts at one path.
func appendMount(mounts []object, m object) []object {
	if slices.ContainsFunc(mounts, func(other object) bool { return other["name"] == m["name"] && other["mountPath"] == m["mountPath"] }) {
		return mounts
	}
	return append(mounts, m)
}

// copyMounts gives the agent the volume mounts of the container named in agent-copy-volume-mounts.
func (d *builder) copyMounts() {
	const annotation = "agent-copy-volume-mounts"
	name := d.annotations.get(annotation)
	if name == "" {
		return
	}

	for _, c := range d.pod.allContainers() {
		if c.Name != name {
			continue
		}

		for _, m := range c.VolumeMounts {
			if m["subPathExpr"] != nil {
				d.annotations.fail(annotation, "a volume mount of the container %s cannot be copied: "+
					"its subPathExpr depends on that container's environment variables", name)
			}
			if m["mountPath"] != serviceAccountDir {
				d.mounts = appendMount(d.mounts, m)
			}
		}
		return
	}
	d.annotations.fail(annotation, "the pod has no container %q", name)
}

// mountServiceAccountToken mounts the pod's service account token into the agent container. If the pod mounts no token and the
// auth method is kubernetes, the agent gets its own token in a projected volume.
func (d *builder) mountServiceAccountToken() {
	const annotation = "agent-service-account-token-volume-name"
	defaultMount := d.pod.findMount("mountPath", serviceAccountDir)
	if defaultMount != nil {
		d.tokenPath = serviceAccountDir + "/token"
		d.mounts = append(d.mounts, defaultMount)
	}

	if name := d.annotations.get(annotation); name != "" {
		file := d.pod.tokenPathIn(name)
		if file == "" {
			d.annotations.fail(annotation, "the pod has no projected volume %q with a serviceAccountToken", name)
			return
		}

		mount := d.pod.findMount("name", name)
		if mount == nil {
			mount = object{"name": name, "mountPath": vaultTokenDir, "readOnly": true}
		}
		dir, _ := mount["mountPath"].(string)
		d.tokenPath = strings.TrimSuffix(dir, "/") + "/" + file
		d.mounts = appendMount(d.mounts, mount)
		return
	}

	if defaultMount == nil && d.annotations.get("auth-type") == "kubernetes" {
		const name = "vault-agent-token"
		d.tokenPath = serviceAccountDir + "/token"
		token := object{"serviceAccountToken": object{"path": "token", "expirationSeconds": 3600}}
		d.volumes = append(d.volumes, object{"name": name, "projected": object{"sources": []object{token}}})
		d.mounts = append(d.mounts, object{"name": name, "mountPath": serviceAccountDir, "readOnly": true})
	}
}

// tokenPathIn returns the path of the service account token in the named volume, or "" if there is none.
func (p *pod) tokenPathIn(name string) string {
	for _, v := range p.Spec.Volumes {
		for _, source := range v.Projected.Sources {
			if v.Name == name && source.ServiceAccountToken != nil {
				return source.ServiceAccountToken.Path
			}
		}
	}
	return ""
}
