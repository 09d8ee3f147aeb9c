{{- include "vault.defaults" . -}}
{{- if include "vault.tls.generated" . }}
{{- $name := include "vault.tls.cronJob" . }}
{{- $hook := include "vault.short" (dict "name" (printf "%s-install" $name) "most" 63) }}
{{- $when := dict "helm.sh/hook" "pre-install,pre-upgrade" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
# Before the servers start they need a certificate. Where there is a good one, this does nothing.
{{ include "vault.tls.account" (dict "name" $hook "annotations" (list $when (dict "helm.sh/hook-weight" "-10")) "root" .) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "vault.metadata" (dict "name" $hook "annotations" (list $when (dict "helm.sh/hook-weight" "-5")) "root" .) | nindent 2 }}
spec:
  backoffLimit: 6
  # A pod that cannot start never fails, and Argo CD waits for a hook without a timeout.
  activeDeadlineSeconds: 900
  template:
    {{- include "vault.tls.pod" (dict "account" $hook "root" .) | nindent 4 }}
---
# The same, daily, so that the certificate is renewed in time. The servers read the new one by themselves.
{{ include "vault.tls.account" (dict "name" $name "root" .) }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "vault.metadata" (dict "name" $name "root" .) | nindent 2 }}
spec:
  schedule: {{ .Values.server.tls.renewSchedule | quote }}
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: 6
      # A pod that cannot start would block all later runs.
      activeDeadlineSeconds: 900
      template:
        {{- include "vault.tls.pod" (dict "account" $name "root" .) | nindent 8 }}
{{- end }}
