{{- include "vault.defaults" . -}}
{{- if and .Values.recommended (eq .Values.server.priorityClassName (include "vault.recommended.priorityClass" .)) }}
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: {{ .Values.server.priorityClassName }}
  labels:
    {{- include "vault.labels" . | nindent 4 }}
# Above applications, and below Longhorn and Kubernetes, which the servers need.
value: 1000000
description: Strongroom's servers
{{- end }}
