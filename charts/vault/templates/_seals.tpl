{{/* server.seals and server.tpm: the seal blocks, their Secrets, and the pod's access to a TPM. See docs/operations/auto-unseal.md. */}}

{{/* The entries of server.seals as a JSON list, each with its name, and the folder of its Secret. Development mode has none. */}}
{{- define "vault.seals" -}}
{{- $seals := list -}}
{{- if has (include "vault.mode" .) (list "ha" "standalone") -}}
{{- range .Values.server.seals -}}
  {{- $name := .name | default .type -}}
  {{- $seals = append $seals (merge (dict "name" $name "folder" (printf "/vault/seals/%s" $name)) .) -}}
{{- end -}}
{{- end -}}
{{- toJson $seals -}}
{{- end -}}

{{/* "true" if server.seals has a seal whose type matches a regular expression: dict "types" … "root" $. */}}
{{- define "vault.seals.has" -}}
{{- $found := "" -}}
{{- range include "vault.seals" .root | fromJsonArray }}{{ if regexMatch (printf "^(%s)$" $.types) .type }}{{ $found = "true" }}{{ end }}{{ end -}}
{{- $found -}}
{{- end -}}

{{/* The settings whose value is the path of a file, and not its content. */}}
{{- define "vault.seals.files" -}}credentials tls_ca_cert tls_client_cert tls_client_key shared_creds_filename web_identity_token_file{{- end -}}

{{- define "vault.seals.hcl" -}}
{{- $seals := include "vault.seals" . | fromJsonArray -}}
{{- $several := gt (len $seals) 1 -}}
{{- if $several }}enable_multiseal = true{{ end }}
{{- range $i, $seal := $seals }}
{{- $settings := deepCopy (.config | default dict) }}
{{- range .secretKeys }}
  {{- $isFile := has . (include "vault.seals.files" $ | splitList " ") }}
  {{- $_ := set $settings . (printf "%s%s/%s" ($isFile | ternary "" "file://") $seal.folder .) }}
{{- end }}
{{- if $several }}{{ $_ := set $settings "name" .name }}{{ $_ := set $settings "priority" (add1 $i) }}{{ end }}
{{- if .disabled }}{{ $_ := set $settings "disabled" true }}{{ end }}

seal {{ toJson .type }} {
  {{- range $key, $value := $settings }}
  {{ $key }} = {{ kindIs "float64" $value | ternary (int64 $value) $value | toString | toRawJson }}
  {{- end }}
}
{{- end }}
{{- end -}}

{{/* With several seals, a missing Secret must not keep the pod from starting: the next seal opens it. */}}
{{- define "vault.seals.volumes" -}}
{{- $seals := include "vault.seals" . | fromJsonArray -}}
{{- range $i, $seal := $seals }}
{{- with .secretName }}
- name: seal-{{ $i }}
  secret:
    secretName: {{ quote . }}
    defaultMode: 0440
    optional: {{ gt (len $seals) 1 }}
{{- end }}
{{- end }}
{{- end -}}

{{- define "vault.seals.volumeMounts" -}}
{{- range $i, $seal := include "vault.seals" . | fromJsonArray }}
{{- if .secretName }}
- name: seal-{{ $i }}
  readOnly: true
  mountPath: {{ .folder }}
{{- end }}
{{- end }}
{{- end -}}

{{/* "true" if the container is privileged, and so has all the node's devices. */}}
{{- define "vault.tpm.privileged" -}}
{{- if and .Values.server.tpm.privileged (ne (include "vault.mode" .) "dev") }}true{{ end -}}
{{- end -}}

{{/* The container's resources, with the TPM of a device plugin. */}}
{{- define "vault.resources" -}}
{{- $resources := deepCopy (.Values.server.resources | default dict) -}}
{{- with .Values.server.tpm.resource -}}
  {{- $_ := set $resources "limits" (merge (dict . 1) ($resources.limits | default dict)) -}}
{{- end -}}
{{- with $resources }}{{ toYaml . }}{{ end -}}
{{- end -}}

{{- define "vault.seals.checks" -}}
{{- $seals := include "vault.seals" . | fromJsonArray -}}
{{- $names := list -}}
{{- $portable := false -}}
{{- range $seals -}}
  {{- include "vault.seals.checkOne" (dict "seal" . "root" $) -}}
  {{- if has .name $names }}{{ fail (printf "server.seals has two seals named %s. Give each its own name" .name) }}{{ end -}}
  {{- $names = append $names .name -}}
  {{- if and (ne .type "tpm") (not .disabled) }}{{ $portable = true }}{{ end -}}
{{- end -}}
{{- if and (include "vault.seals.has" (dict "types" "tpm" "root" .)) (not $portable) -}}
  {{- fail "server.seals: a tpm seal needs a second seal, because a volume can move to another node and a TPM can fail. Add {type: shamir}" -}}
{{- end -}}
{{- if and .Values.server.initialize (gt (len $seals) 1) (include "vault.seals.has" (dict "types" "shamir" "root" .)) -}}
  {{- fail "server.seals: shamir cannot be combined with other seals when server.initialize is set, because a self-initializing cluster does not hand out key shares. Use a different second seal" -}}
{{- end -}}
{{- include "vault.tpm.checks" . -}}
{{- end -}}

{{/* dict "seal" … "root" $. */}}
{{- define "vault.seals.checkOne" -}}
{{- $seal := .seal -}}
{{- $config := $seal.config | default dict -}}
{{- if ne (empty $seal.secretName) (empty $seal.secretKeys) -}}
  {{- fail (printf "server.seals: %s needs both secretName and secretKeys. secretKeys lists the settings to read from the Secret" $seal.name) -}}
{{- end -}}
{{- $secrets := list "current_key" "previous_key" "token" "secret_key" "session_token" "client_secret" "cert_password" "pin" -}}
{{- /* credentials may also be a path, or a configuration for workload identity federation. */ -}}
{{- if regexMatch "(private_key|refresh_token|client_secret)\"? *:" (toString $config.credentials) }}{{ $secrets = append $secrets "credentials" }}{{ end -}}
{{- range $secrets -}}
  {{- if and (hasKey $config .) (not (regexMatch "^(env|file)://" (toString (get $config .)))) -}}
    {{- fail (printf "server.seals: %s of %s would be stored in a ConfigMap. Put the setting into a Secret, set secretName to the Secret's name, and list the setting in secretKeys" . $seal.name) -}}
  {{- end -}}
{{- end -}}
{{- $tpm := .root.Values.server.tpm -}}
{{- if and (eq $seal.type "tpm") (not (or $tpm.resource $tpm.privileged $config.device)) -}}
  {{- fail "server.seals: a pod cannot open /dev/tpmrm0 by default. Set server.tpm.resource to a device plugin's resource, or server.tpm.privileged=true. See docs/operations/auto-unseal.md" -}}
{{- end -}}
{{- end -}}

{{- define "vault.tpm.checks" -}}
{{- $server := .Values.server -}}
{{- if and $server.tpm.resource $server.tpm.privileged -}}
  {{- fail "server.tpm.resource makes server.tpm.privileged unnecessary. Set only one" -}}
{{- end -}}
{{- if and $server.tpm.privileged (or $server.statefulSet.securityContext.container .Values.global.openshift) -}}
  {{- fail "server.tpm.privileged changes only the chart's own security context. Instead, set privileged: true in server.statefulSet.securityContext.container, and set config.device in the tpm seal" -}}
{{- end -}}
{{- if and $server.tpm.group (or $server.statefulSet.securityContext.pod .Values.global.openshift) -}}
  {{- fail "server.tpm.group changes only the chart's own security context. Set supplementalGroups in server.statefulSet.securityContext.pod instead" -}}
{{- end -}}
{{- end -}}
