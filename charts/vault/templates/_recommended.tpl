{{/* recommended=true: the set-up of docs/guides/install.md. It fills in other values, so most templates need not know about it. */}}

{{- define "vault.recommended.secretName" -}}{{ include "vault.fullname" . }}-recovery{{- end -}}

{{/* Priority classes are cluster-wide, so the name includes the namespace. */}}
{{- define "vault.recommended.priorityClass" -}}{{ include "vault.fullname" . }}.{{ include "vault.namespace" . }}{{- end -}}

{{/*
"true" if the servers may not label their pods. The right to patch a pod includes its image, and so gives away the
recovery Secret. Only server-admission-policy.yaml can narrow that right, and it needs Kubernetes 1.30.
*/}}
{{- define "vault.recommended.noLabels" -}}
{{- if and .Values.recommended (include "vault.serviceDiscovery" .) (semverCompare "<1.30.0-0" .Capabilities.KubeVersion.Version) }}true{{ end -}}
{{- end -}}

{{/* Each of these applies unless the user has set a value other than false. */}}
{{- define "vault.recommended.values" -}}
ha: {enabled: true, raft: {enabled: true}}
tls: {enabled: true}
resources: {requests: {cpu: 100m, memory: 256Mi}}
priorityClassName: {{ include "vault.recommended.priorityClass" . | quote }}
updateStrategyType: RollingUpdate
includeConfigAnnotation: true
restore: {url: "env://BACKUP_URL", secretName: {{ include "vault.recommended.secretName" . | quote }}}
seals:
  - {type: static, config: {current_key_id: "1", current_key: "file:///vault/recovery/UNSEAL_KEY"}}
  - {type: shamir}
{{- end -}}

{{- define "vault.recommended.apply" -}}
{{- $server := .Values.server -}}
{{- range $name := list "secretName" "endpoint" "region" -}}
  {{- if get $server.restore $name -}}
    {{- fail (printf "recommended=true reads the bucket's settings from the Secret %s, so that the recovery kit has them. Set server.restore.%s to \"\"" (include "vault.recommended.secretName" $) $name) -}}
  {{- end -}}
{{- end -}}
{{- if and $server.restore.url (not (hasSuffix ".snap" $server.restore.url)) -}}
  {{- fail (printf "With recommended=true, server.restore.url may name only a single snapshot, so clear it with --set server.restore.url=. To change the bucket, correct the Secret %s, restart the pods, and run vault operator setup" (include "vault.recommended.secretName" .)) -}}
{{- end -}}
{{- $values := include "vault.recommended.values" . | fromYaml -}}
{{- /* A default request could exceed the user's limit. */ -}}
{{- $_ := merge $server (empty $server.resources | ternary $values (omit $values "resources")) -}}
{{- if not (and (include "vault.raft" .) (include "vault.persistent" (dict "storage" "data" "root" .))) -}}
  {{- fail "recommended=true needs servers with data volumes. Remove server.dev.enabled, server.enabled, server.dataStorage.enabled and global.externalVaultAddr from your values" -}}
{{- end -}}
{{- $shares := false -}}
{{- range $server.seals }}{{ if and (eq .type "shamir") (not .disabled) }}{{ $shares = true }}{{ end }}{{ end -}}
{{- if not $shares -}}
  {{- fail "recommended=true needs {type: shamir} in server.seals, so that the recovery kit's key shares can decrypt a backup" -}}
{{- end -}}
{{- if $server.initialize -}}
  {{- fail "recommended=true cannot be combined with server.initialize, because a cluster that initializes itself has no key shares. Remove server.initialize" -}}
{{- end -}}
{{- if hasPrefix "{" (trim (toString $server.ha.raft.config)) -}}
  {{- fail "recommended=true adds to the configuration, so write server.ha.raft.config in HCL" -}}
{{- end -}}
{{- end -}}

{{/*
There is no root token, so the key shares alone must be enough to generate one: dict "config" … "root" $.
The audit device's name, with the restore block, makes the server default to snapshot_min_retention = "7d".
*/}}
{{- define "vault.recommended.hcl" -}}
audit "file" "recommended" {
  file_path = {{ printf "%s/strongroom.log" (trimSuffix "/" .root.Values.server.auditStorage.mountPath) | quote }}
  rotate_bytes = "268435456"
}
{{- if not (regexMatch "(?m)^[ \\t]*enable_unauthenticated_access\\b" .config) }}
enable_unauthenticated_access = ["generate-root"]
{{- end }}
{{- if not (regexMatch "(?m)^[ \\t]*heartbeat\\b" .config) }}
heartbeat {
  url = "file:///vault/recovery/HEARTBEAT_URL"
  failure_url = "file:///vault/recovery/HEARTBEAT_FAILURE_URL"
  optional = true
}
{{- end }}
{{- end -}}

{{/* The audit log shares the data volume by default, because an existing StatefulSet cannot get another claim. */}}
{{- define "vault.recommended.volumeMounts" -}}
{{- $audit := trimSuffix "/" .Values.server.auditStorage.mountPath -}}
{{- $mounted := include "vault.persistent" (dict "storage" "audit" "root" .) -}}
{{- range .Values.server.volumeMounts }}{{ if eq (trimSuffix "/" .mountPath) $audit }}{{ $mounted = true }}{{ end }}{{ end }}
- name: recovery
  readOnly: true
  mountPath: /vault/recovery
{{- if include "vault.tls.inKit" . }}
- name: kit-ca
  readOnly: true
  mountPath: /vault/kit-ca
{{- end }}
{{- if not $mounted }}
- name: data
  subPath: audit-log
  mountPath: {{ $audit }}
{{- end }}
{{- end -}}

{{/*
The user's values, as flags for the kit. It omits those that select a version, a trial or an older snapshot.
It also omits server.expose, so that a recovery does not depend on Traefik or cert-manager.
*/}}
{{- define "vault.recommended.flags" -}}
{{- $defaults := mergeOverwrite (.Files.Get "files/defaults.yaml" | fromYaml) (dict "server" (include "vault.recommended.values" . | fromYaml)) -}}
{{- /* A new cluster has no imported images, so the kit must not name one. */ -}}
{{- if include "vault.origin.imported" . }}{{ $_ := set $defaults.server.image "repository" "strongroom" }}{{ end -}}
{{- /* A parent chart adds "enabled" and its own global values, and may rename this chart. */ -}}
{{- $values := set (omit .Values "recommended" "defaultsRestored" "enabled") "global" dict -}}
{{- range $name, $_ := $defaults.global }}{{ $_ := set $values.global $name (index $.Values.global $name) }}{{ end -}}
{{- if ne .Chart.Name "vault" }}{{ $_ := set $values "nameOverride" (include "vault.name" .) }}{{ end -}}
{{- range include "strongroom.values.changed" (dict "values" $values "defaults" $defaults "open" (list "server.resources") "path" "") | splitList "\n" | compact -}}
{{- $path := (splitn " " 2 .)._1 -}}
{{- $value := $values -}}
{{- range splitList "." $path }}{{ if kindIs "map" $value }}{{ $value = index $value . }}{{ end }}{{ end -}}
{{- if not (or (kindIs "invalid" $value) (regexMatch "mage\\.tag$|^server\\.(takeover|trial|expose\\..*|restore\\.(at|url))$" $path)) }} \
#     --set-json '{{ print $path "=" (toRawJson $value) | replace "'" "'\\''" }}'
{{- end -}}
{{- end -}}
{{- range $path := include "vault.defaults.removable" . | splitList " " -}}
{{- $value := $values -}}
{{- range splitList "." $path }}{{ $value = index $value . }}{{ end -}}
{{- if kindIs "invalid" $value }} \
#     --set {{ $path }}=null
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The start of the recovery kit. "vault operator setup" appends the Secret's data, the key shares and the password. */}}
{{- define "vault.recommended.kit" -}}
{{- $namespace := include "vault.namespace" . -}}
{{- $exec := printf "kubectl exec -it -n %s %s-0 -- vault" $namespace (include "vault.fullname" .) -}}
{{- $tls := printf "%s/%s" $namespace (include "vault.tls.productionSecretName" .) -}}
# STRONGROOM RECOVERY KIT
# Anyone who has this file can read all your secrets. Print it, or put it in a
# password manager. Keep it out of the cluster, the bucket and Git.
#
# For a test, read "To try this kit" below first.
# To recover, save this file as recovery-kit.yaml, and make sure that the old
# servers are off. On a new Kubernetes cluster that {{ if include "strongroom.registry" . }}can pull{{ else }}has{{ end }} Strongroom's images
# ({{ .Chart.AppVersion }} or later), run:
#
#   kubectl apply -f recovery-kit.yaml
#   helm install {{ .Release.Name }} {{ include "vault.origin.kitChart" (dict "name" "vault" "root" .) }} -n {{ $namespace }} --set recommended=true
{{- include "vault.recommended.flags" . }}
#   helm install vault-secrets-operator {{ include "vault.origin.kitChart" (dict "name" "vault-secrets-operator" "root" .) }} \
#     -n vault-secrets-operator --create-namespace --set recommended=true
{{- if ne $tls "vault/vault-tls" }} \
#     --set serverTLSSecret={{ $tls }}
{{- end }}
#
{{ include "vault.origin.kitHelp" . }} Add any
# Helm values that are missing above. With GitOps, only apply this file.
# The servers restore the newest backup and unseal themselves. Check them:
#
#   {{ $exec }} status
#   {{ $exec }} login -method=userpass username=admin
#   {{ $exec }} operator doctor
#
{{- if .Values.server.expose.host }}
{{- /* A new Traefik must be checked again. */}}
{{- $expose := omit .Values.server.expose "traefikSeesClients" }}
# Then publish the servers again, as in docs/guides/expose.md. Until then,
# passkeys for {{ $expose.host }} do not work. The values were:
#
#   --set-json '{{ print "server.expose=" (toRawJson $expose) | replace "'" "'\\''" }}'
#
{{- end }}
# If they stay empty or sealed, do not initialize them. Look for a typo below,
# apply this file again, and wait two minutes. Without a working UNSEAL_KEY,
# enter key shares in each pod with "vault operator unseal".
# If nobody can log in, enter three shares to get a root token:
#
#   {{ $exec }} operator generate-root -all-keys
#
# To try this kit while production runs, use another Kubernetes cluster. An old
# chart would start a second production, so stop if this prints nothing:
#
#   helm show values {{ include "vault.origin.kitChart" (dict "name" "vault" "root" .) }} | grep ' trial:'
#
# Do not use GitOps. Apply this file, and add --set server.trial=true to the first
# helm install. Omit values that claim production's host names or IP addresses.
# Skip the second helm install: the operator cannot log in to a trial.
# "vault status" must say "trial". A trial only reads the bucket, and contacts
# none of your databases. Log in, read a secret, and delete that cluster.
apiVersion: v1
kind: Namespace
metadata: {name: {{ quote $namespace }}}
---
apiVersion: v1
kind: Secret
metadata: {name: {{ include "vault.recommended.secretName" . | quote }}, namespace: {{ quote $namespace }}}
{{- end -}}
