{{- include "vault.defaults" . -}}
{{- $policy := .Values.server.networkPolicy }}
{{- if and (include "vault.runs" .) $policy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "vault.metadata" (dict "name" (include "vault.fullname" .) "root" .) | nindent 2 }}
spec:
  {{- $servers := printf "matchLabels:\n  %s\n  component: server" (include "vault.selector" . | indent 2 | trim) }}
  podSelector:
    {{- $servers | nindent 4 }}
  {{- /* Kubernetes derives the types only at creation, so egress rules that an upgrade adds would not be enforced. */}}
  policyTypes:
    - Ingress
    {{- if $policy.egress }}
    - Egress
    {{- end }}
  ingress:
    {{- with $policy.ingress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    {{- if include "vault.expose.on" . }}
    - from:
        - namespaceSelector: {}
          podSelector:
            matchLabels:
              app.kubernetes.io/name: traefik
      ports:
        - port: {{ include "vault.expose.port" . }}
          protocol: TCP
    {{- end }}
    # The servers among themselves, whatever else is allowed.
    - from:
        - podSelector:
            {{- $servers | nindent 12 }}
      ports:
        - port: 8200
          protocol: TCP
        - port: 8201
          protocol: TCP
  {{- with $policy.egress }}
  egress:
    {{- toYaml . | nindent 4 }}
    - to:
        - podSelector:
            {{- $servers | nindent 12 }}
      ports:
        - port: 8200
          protocol: TCP
        - port: 8201
          protocol: TCP
    # Names; without them the servers do not find each other.
    - ports:
        - port: 53
          protocol: UDP
        - port: 53
          protocol: TCP
  {{- end }}
{{- end }}
