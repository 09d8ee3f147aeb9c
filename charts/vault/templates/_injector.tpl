{{/* The agent injector: names, checks, and its pod. */}}

{{- define "vault.injector.on" -}}
{{- if ne (toString .Values.injector.enabled) "" -}}
{{- include "vault.on" (dict "switch" .Values.injector.enabled "root" .) -}}
{{- else if include "vault.takeover.injector" . -}}true
{{- end -}}
{{- end -}}

{{- define "vault.injector.name" -}}
{{- /* The Service adds four characters, of 63. */ -}}
{{- include "vault.short" (dict "name" (printf "%s-agent-injector" (include "vault.fullname" .)) "most" 59) -}}
{{- end -}}

{{/* The Secret with the injector's own certificate. */}}
{{- define "vault.injector.secretName" -}}
{{- include "vault.injector.name" . }}-certs
{{- end -}}

{{- define "vault.injector.selector" -}}
app.kubernetes.io/name: {{ include "vault.name" . }}-agent-injector
app.kubernetes.io/instance: {{ .Release.Name }}
component: webhook
{{- end -}}

{{/* Metadata: dict "name" … "labels" "annotations" (list …) "root" $ "global" (true: it is in no namespace). */}}
{{- define "vault.injector.metadata" -}}
name: {{ .name }}
{{- if not .global }}
namespace: {{ include "vault.namespace" .root }}
{{- end }}
labels:
  helm.sh/chart: {{ include "vault.chart" .root }}
  {{- include "vault.injector.selector" .root | nindent 2 }}
  app.kubernetes.io/managed-by: {{ .root.Release.Service }}
{{- with include "vault.annotations" (dict "values" (.annotations | default list) "root" .root) }}
{{ . }}
{{- end }}
{{- end -}}

{{/* "true" if the user set both injector.webhook.objectSelector and its older name. The newer one wins, but its default does not. */}}
{{- define "vault.injector.hasBothObjectSelectors" -}}
{{- $selector := .Values.injector.webhook.objectSelector -}}
{{- if and $selector .Values.injector.objectSelector -}}
{{- /* Compared as YAML: a copy of HashiCorp's values has the same default with other indentation. */ -}}
{{- $default := include "vault.yaml" (dict "value" (.Files.Get "files/defaults.yaml" | fromYaml).injector.webhook.objectSelector "root" .) | fromYaml -}}
{{- if not (include "vault.yaml" (dict "value" $selector "root" .) | fromYaml | deepEqual $default) }}true{{ end -}}
{{- end -}}
{{- end -}}

{{/* The server that agents speak to. */}}
{{- define "vault.injector.address" -}}
{{- with include "vault.externalAddr" . -}}
{{- . -}}
{{- else -}}
{{- include "vault.scheme" . }}://{{ include "vault.fullname" . }}.{{ include "vault.namespace" . }}.svc:{{ .Values.server.service.port }}
{{- end -}}
{{- end -}}

{{/* What is refused of the injector's values. */}}
{{- define "vault.injector.checks" -}}
{{- if include "vault.injector.on" . -}}
{{- $injector := .Values.injector -}}
{{- $known := dict "injector" (list "enabled" "replicas" "port" "leaderElector" "metrics" "externalVaultAddr" "externalBaoAddr" "image" "agentImage" "agentDefaults" "nativeSidecars"
  "livenessProbe" "readinessProbe" "startupProbe" "authPath" "logLevel" "logFormat" "revokeOnShutdown" "webhook" "failurePolicy" "namespaceSelector" "objectSelector"
  "webhookAnnotations" "certs" "securityContext" "resources" "extraEnvironmentVars" "affinity" "topologySpreadConstraints" "tolerations" "nodeSelector"
  "priorityClassName" "annotations" "extraLabels" "hostNetwork" "service" "serviceAccount" "podDisruptionBudget" "strategy" "uid" "gid")
  "agentDefaults" (list "cpuLimit" "cpuRequest" "memLimit" "memRequest" "ephemeralLimit" "ephemeralRequest" "template" "templateConfig")
  "webhook" (list "failurePolicy" "matchPolicy" "timeoutSeconds" "namespaceSelector" "objectSelector" "annotations")
  "certs" (list "secretName" "caBundle" "certName" "keyName") -}}
{{- range $part, $names := $known -}}
  {{- $where := eq $part "injector" | ternary "injector" (printf "injector.%s" $part) -}}
  {{- range $name := (eq $part "injector" | ternary $injector (get $injector $part)) | default dict | keys | sortAlpha -}}
    {{- if not (has $name $names) -}}
      {{- fail (printf "%s.%s: there is no such value. See values.yaml for the supported values" $where $name) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- if and $injector.certs.caBundle (not $injector.certs.secretName) -}}
  {{- fail "injector.certs.caBundle has no effect without injector.certs.secretName: the injector generates its own certificates" -}}
{{- end -}}
{{- if not (or (include "vault.mode" .) (hasKey ($injector.extraEnvironmentVars | default dict) "AGENT_INJECT_VAULT_ADDR")) -}}
  {{- fail "injector.enabled needs a server: this release has none, so set global.externalVaultAddr" -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "vault.injector.defaultPod" -}}
runAsNonRoot: true
runAsGroup: {{ .Values.injector.gid | default 1000 }}
runAsUser: {{ .Values.injector.uid | default 100 }}
fsGroup: {{ .Values.injector.gid | default 1000 }}
seccompProfile:
  type: RuntimeDefault
{{- end -}}

{{/* The environment that the chart sets, as a map. */}}
{{- define "vault.injector.variables" -}}
{{- $injector := .Values.injector -}}
{{- $defaults := $injector.agentDefaults -}}
AGENT_INJECT_LISTEN: ":{{ $injector.port }}"
AGENT_INJECT_LOG_LEVEL: {{ $injector.logLevel | quote }}
AGENT_INJECT_LOG_FORMAT: {{ $injector.logFormat | quote }}
AGENT_INJECT_VAULT_ADDR: {{ include "vault.injector.address" . | quote }}
AGENT_INJECT_VAULT_AUTH_PATH: {{ $injector.authPath | quote }}
AGENT_INJECT_VAULT_IMAGE: {{ include "vault.image.of" (dict "value" "injector.agentImage" "root" .) | quote }}
AGENT_INJECT_NATIVE_SIDECARS: {{ $injector.nativeSidecars | quote }}
AGENT_INJECT_REVOKE_ON_SHUTDOWN: {{ $injector.revokeOnShutdown | quote }}
AGENT_INJECT_CPU_REQUEST: {{ $defaults.cpuRequest | default "" | quote }}
AGENT_INJECT_CPU_LIMIT: {{ $defaults.cpuLimit | default "" | quote }}
AGENT_INJECT_MEM_REQUEST: {{ $defaults.memRequest | default "" | quote }}
AGENT_INJECT_MEM_LIMIT: {{ $defaults.memLimit | default "" | quote }}
AGENT_INJECT_EPHEMERAL_REQUEST: {{ $defaults.ephemeralRequest | default "" | quote }}
AGENT_INJECT_EPHEMERAL_LIMIT: {{ $defaults.ephemeralLimit | default "" | quote }}
AGENT_INJECT_DEFAULT_TEMPLATE: {{ $defaults.template | quote }}
AGENT_INJECT_TEMPLATE_CONFIG_EXIT_ON_RETRY_FAILURE: {{ $defaults.templateConfig.exitOnRetryFailure | quote }}
AGENT_INJECT_TEMPLATE_STATIC_SECRET_RENDER_INTERVAL: {{ $defaults.templateConfig.staticSecretRenderInterval | default "" | quote }}
{{- if .Values.global.openshift }}
AGENT_INJECT_SET_SECURITY_CONTEXT: "false"
{{- end }}
{{- if .Values.global.skipImageCheck }}
AGENT_INJECT_SKIP_IMAGE_CHECK: "true"
{{- end }}
{{- if $injector.metrics.enabled }}
AGENT_INJECT_TELEMETRY_PATH: /metrics
{{- end }}
{{- if and .Values.server.tls.enabled (not (include "vault.externalAddr" .)) }}
AGENT_INJECT_VAULT_CA_FILE: /etc/injector/ca/ca.crt
{{- end }}
{{- with $injector.certs }}
{{- if .secretName }}
AGENT_INJECT_TLS_CERT_FILE: /etc/injector/certs/{{ .certName }}
AGENT_INJECT_TLS_KEY_FILE: /etc/injector/certs/{{ .keyName }}
{{- else }}
AGENT_INJECT_TLS_AUTO: {{ include "vault.injector.name" $ }}-cfg
AGENT_INJECT_TLS_AUTO_SECRET: {{ include "vault.injector.secretName" $ }}
{{- $service := printf "%s-svc" (include "vault.injector.name" $) }}
{{- $namespace := include "vault.namespace" $ }}
AGENT_INJECT_TLS_AUTO_HOSTS: {{ $service }},{{ $service }}.{{ $namespace }},{{ $service }}.{{ $namespace }}.svc
{{- end }}
{{- end }}
{{- end -}}

{{/* The same with what the user sets, which wins, as a list. */}}
{{- define "vault.injector.env" -}}
{{- $all := include "vault.injector.variables" . | fromYaml -}}
{{- range $name, $value := .Values.injector.extraEnvironmentVars -}}
  {{- $_ := set $all ($name | replace "." "_" | upper) $value -}}
{{- end -}}
{{- range $name, $value := $all }}
- name: {{ $name }}
  value: {{ $value | quote }}
{{- end }}
{{- end -}}

{{/* What the pod mounts: the user's certificate, and whom agents trust. */}}
{{- define "vault.injector.secrets" -}}
{{- with .Values.injector.certs.secretName }}
- name: certs
  secret:
    secretName: {{ . }}
{{- end }}
{{- if and .Values.server.tls.enabled (not (include "vault.externalAddr" .)) }}
- name: ca
  secret:
    secretName: {{ include "vault.tls.secretName" . }}
    items:
      - key: ca.crt
        path: ca.crt
{{- end }}
{{- end -}}
