{{- include "vault.defaults" . -}}
{{- $rules := .Values.serverTelemetry.prometheusRules }}
{{- $backup := and $rules.backupAlerts (ne (include "vault.mode" .) "dev") }}
{{- $seal := and $rules.sealAlerts (ne (include "vault.mode" .) "dev") }}
{{- $secrets := and $rules.secretAlerts (ne (include "vault.mode" .) "dev") }}
{{- if and (include "vault.runs" .) $rules.enabled (or $rules.rules $backup $seal $secrets) }}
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
    {{- if $backup }}
    - name: {{ include "vault.fullname" . }}-backup
      rules:
        {{- include "vault.alerts.backup" . | nindent 8 }}
    {{- end }}
    {{- if $seal }}
    - name: {{ include "vault.fullname" . }}-seal
      rules:
        {{- include "vault.alerts.seal" . | nindent 8 }}
    {{- end }}
    {{- if $secrets }}
    - name: {{ include "vault.fullname" . }}-secrets
      rules:
        {{- include "vault.alerts.secrets" . | nindent 8 }}
    {{- end }}
{{- end }}
