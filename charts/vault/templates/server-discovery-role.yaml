{{- include "vault.defaults" . -}}
{{- if include "vault.serviceDiscovery" . }}
# Lets a server keep the labels of its pod true, and see whether the StatefulSet still wants it when it is told to stop.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "vault.metadata" (dict "name" (printf "%s-discovery-role" (include "vault.fullname" .)) "root" .) | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [pods]
    {{- if include "vault.recommended.noLabels" . }}
    verbs: [get, watch, list]
    {{- else if .Values.recommended }}
    verbs: [get, watch, list, patch] # an admission policy limits patch to the labels
    {{- else }}
    verbs: [get, watch, list, update, patch]
    {{- end }}
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [{{ include "vault.fullname" . }}]
    verbs: [get]
  # The doctor checks that these still exist.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get]
  - apiGroups: [""]
    resources: [services]
    resourceNames: [{{ include "vault.fullname" . }}-internal]
    verbs: [get]
{{- end }}
