{{- include "vault.defaults" . -}}
{{- $account := .Values.server.serviceAccount }}
{{- if and (include "vault.mode" .) .Values.server.authDelegator.enabled (or $account.create $account.name) }}
# Lets the servers ask Kubernetes whose a token is, which logins by Kubernetes need.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "vault.fullname" . }}-server-binding
  labels:
    {{- include "vault.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: system:auth-delegator
subjects:
  - kind: ServiceAccount
    name: {{ include "vault.serviceAccount.name" . }}
    namespace: {{ include "vault.namespace" . }}
{{- range $resource, $enabled := dict "namespaces" .Values.server.authDelegator.readNamespaces "serviceaccounts" .Values.server.authDelegator.readServiceAccounts }}
{{- if $enabled }}
---
# Lets the Kubernetes auth method read {{ $resource }}.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "vault.fullname" $ }}-server-{{ $resource }}
  labels:
    {{- include "vault.labels" $ | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [{{ $resource }}]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "vault.fullname" $ }}-server-{{ $resource }}
  labels:
    {{- include "vault.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "vault.fullname" $ }}-server-{{ $resource }}
subjects:
  - kind: ServiceAccount
    name: {{ include "vault.serviceAccount.name" $ }}
    namespace: {{ include "vault.namespace" $ }}
{{- end }}
{{- end }}
{{- end }}
