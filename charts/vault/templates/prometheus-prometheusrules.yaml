{{- include "vault.defaults" . -}}
{{- $rules := .Values.serverTelemetry.prometheusRules }}
{{- $groups := include "vault.alerts.groups" . | splitList " " | compact }}
{{- if and (include "vault.runs" .) $rules.enabled (or $rules.rules $groups) }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "vault.metadata" (dict "name" (include "vault.fullname" .) "labels" ($rules.selectors | default (dict "release" "prometheus")) "root" .) | nindent 2 }}
spec:
  groups:
    {{- with $rules.rules }}
    - name: {{ include "vault.fullname" $ }}
      rules:
        {{- toYaml . | nindent 8 }}
    {{- end }}
    {{- $namespace := include "vault.namespace" . }}
    {{- $name := include "vault.fullname" . }}
    {{- $context := dict "rules" $rules "name" $name "namespace" $namespace "release" (printf "%s/%s" $namespace $name) "pods" (printf "namespace=%q,pod=~\"%s-[0-9]+\"" $namespace $name) }}
    {{- range $groups }}
    - name: {{ $name }}-{{ . }}
      rules:
        {{- include (print "vault.alerts." .) $context | trim | nindent 8 }}
    {{- end }}
{{- end }}
