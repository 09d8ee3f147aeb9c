{{- include "vault.defaults" . -}}
{{- $monitor := .Values.serverTelemetry.serviceMonitor }}
{{- if and (include "vault.runs" .) (or $monitor.enabled .Values.global.serverTelemetry.prometheusOperator) }}
{{- $tls := .Values.server.tls }}
{{- $labels := include "vault.map" (dict "value" $monitor.matchLabels "what" "serverTelemetry.serviceMonitor.matchLabels" "root" .) | fromYaml }}
{{- range $name, $value := $labels }}
{{- if kindIs "invalid" $value }}{{ $_ := unset $labels $name }}{{ else }}{{ $_ := set $labels $name (toString $value) }}{{ end }}
{{- end }}
{{- $ha := eq (include "vault.mode" .) "ha" }}
{{- $scrapes := list (dict "name" (include "vault.fullname" .) "labels" ($labels | default (dict ($ha | ternary "vault-active" "vault-internal") "true")) "metricRelabelings" $monitor.metricRelabelings) }}
{{- /*
The internal Service has the standbys and sealed servers too, and needs no service_registration.
Most of their metrics are dropped, so that dashboards still see only the active server.
*/}}
{{- if and $ha (not $labels) (regexMatch "report|seal" (include "vault.alerts.groups" .)) }}
{{- $keep := list (dict "action" "keep" "sourceLabels" (list "__name__") "regex" "vault_(core_unsealed|doctor_.+|seal_healthy|seal_pending_changes)") }}
{{- $scrapes = append $scrapes (dict "name" (printf "%s-seals" (include "vault.fullname" .)) "labels" (dict "vault-internal" "true") "metricRelabelings" $keep) }}
{{- end }}
{{- range $scrape := $scrapes }}
{{- with $ }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "vault.metadata" (dict "name" $scrape.name "labels" ($monitor.selectors | default (dict "release" "prometheus")) "root" .) | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- merge $scrape.labels (include "vault.selector" . | fromYaml) | toYaml | nindent 6 }}
  endpoints:
    - port: {{ include "vault.scheme" . }}
      scheme: {{ include "vault.scheme" . }}
      path: /v1/sys/metrics
      params:
        format:
          - prometheus
      interval: {{ $monitor.interval }}
      scrapeTimeout: {{ $monitor.scrapeTimeout }}
      {{- if $monitor.tlsConfig }}
      tlsConfig:
        {{- include "vault.map" (dict "value" $monitor.tlsConfig "what" "serverTelemetry.serviceMonitor.tlsConfig" "root" .) | nindent 8 }}
      {{- else if $tls.enabled }}
      tlsConfig:
        ca:
          secret:
            name: {{ include "vault.tls.secretName" . }}
            key: ca.crt
        serverName: {{ include "vault.fullname" . }}.{{ include "vault.namespace" . }}.svc
      {{- else if eq (include "vault.scheme" .) "https" }}
      tlsConfig:
        insecureSkipVerify: true
      {{- end }}
      {{- range $key := list "authorization" "metricRelabelings" "relabelings" }}
      {{- with get (hasKey $scrape $key | ternary $scrape $monitor) $key }}
      {{ $key }}:
        {{- include "vault.yaml" (dict "value" . "root" $) | nindent 8 }}
      {{- end }}
      {{- end }}
  namespaceSelector:
    matchNames:
      - {{ include "vault.namespace" . }}
{{- end }}
{{- end }}
{{- end }}
