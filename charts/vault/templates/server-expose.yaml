{{- include "vault.defaults" . -}}
{{- if include "vault.expose.on" . }}
{{- $expose := .Values.server.expose }}
{{- $name := include "vault.expose.name" . }}
{{- $metadata := include "vault.metadata" (dict "name" $name "root" .) }}
{{- $port := include "vault.expose.port" . }}
# Only the public listener of the active server. An empty, restoring or sealed cluster has none.
apiVersion: v1
kind: Service
metadata:
  {{- $metadata | nindent 2 }}
spec:
  {{- with include "vault.ipFamilies" (dict "policy" .Values.server.service.ipFamilyPolicy "families" .Values.server.service.ipFamilies "root" .) | trim }}
  {{- . | nindent 2 }}
  {{- end }}
  ports:
    - name: https
      port: {{ $port }}
  selector:
    {{- include "vault.selector" . | nindent 4 }}
    component: server
    {{- if and (include "vault.serviceDiscovery" .) (not (include "vault.recommended.noLabels" .)) }}
    vault-active: "true"
    {{- end }}
---
# Traefik verifies the servers, and proves itself to them. It follows the Secret, and so a new CA.
apiVersion: traefik.io/v1alpha1
kind: ServersTransport
metadata:
  {{- $metadata | nindent 2 }}
spec:
  serverName: {{ include "vault.fullname" . }}.{{ include "vault.namespace" . }}.svc
  rootCAsSecrets: [{{ include "vault.tls.secretName" . | quote }}]
  certificatesSecrets: [{{ include "vault.tls.secretName" . | quote }}]
{{- with $expose.sourceRanges }}
---
apiVersion: traefik.io/v1alpha1
kind: Middleware
metadata:
  {{- $metadata | nindent 2 }}
spec:
  ipAllowList:
    sourceRange:
      {{- toYaml . | nindent 6 }}
{{- end }}
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata:
  {{- $metadata | nindent 2 }}
spec:
  entryPoints: [websecure]
  routes:
    - kind: Rule
      match: Host(`{{ $expose.host }}`)
      {{- if $expose.sourceRanges }}
      middlewares:
        - name: {{ $name }}
      {{- end }}
      services:
        - name: {{ $name }}
          port: {{ $port }}
          scheme: https
          serversTransport: {{ $name }}
  tls:
    secretName: {{ include "vault.expose.secretName" . | quote }}
{{- if $expose.issuerRef.name }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- $metadata | nindent 2 }}
spec:
  secretName: {{ include "vault.expose.secretName" . | quote }}
  dnsNames: [{{ quote $expose.host }}]
  issuerRef:
    name: {{ quote $expose.issuerRef.name }}
    kind: {{ quote $expose.issuerRef.kind }}
    group: {{ quote $expose.issuerRef.group }}
{{- end }}
{{- end }}
