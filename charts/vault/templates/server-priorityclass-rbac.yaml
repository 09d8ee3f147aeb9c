{{- include "vault.defaults" . -}}
{{- $class := include "vault.recommended.priorityClass" . }}
{{- if and .Values.recommended (include "vault.serviceDiscovery" .) (eq .Values.server.priorityClassName $class) }}
{{- $name := printf "%s-priority.%s" (include "vault.fullname" .) (include "vault.namespace" .) }}
# Lets the doctor check the priority class, without which Kubernetes creates no pod.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels:
    {{- include "vault.labels" . | nindent 4 }}
rules:
  - apiGroups: [scheduling.k8s.io]
    resources: [priorityclasses]
    resourceNames: [{{ $class }}]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "vault.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "vault.serviceAccount.name" . }}
    namespace: {{ include "vault.namespace" . }}
{{- end }}
