{{- include "vault.defaults" . -}}
{{- /* ui.enabled=true gives the Service also where global.enabled is off, for servers that are switched on later. */ -}}
{{- if and (ne (include "vault.mode" .) "external") (include "vault.on" (dict "switch" .Values.ui.enabled "root" .)) }}
{{- $ui := .Values.ui }}
apiVersion: v1
kind: Service
metadata:
  {{- $labels := merge (dict "app.kubernetes.io/name" (printf "%s-ui" (include "vault.name" .))) (include "vault.map" (dict "value" $ui.extraLabels "what" "ui.extraLabels" "root" .) | fromYaml) }}
  name: {{ include "vault.fullname" . }}-ui
  namespace: {{ include "vault.namespace" . }}
  labels:
    {{- merge $labels (include "vault.labels" . | fromYaml) | toYaml | nindent 4 }}
  {{- with include "vault.annotations" (dict "values" (list $ui.annotations) "root" .) }}
  {{- . | nindent 2 }}
  {{- end }}
spec:
  type: {{ $ui.serviceType }}
  {{- with include "vault.ipFamilies" (dict "policy" $ui.serviceIPFamilyPolicy "families" $ui.serviceIPFamilies "root" .) | trim }}
  {{- . | nindent 2 }}
  {{- end }}
  {{- if eq $ui.serviceType "LoadBalancer" }}
  {{- with $ui.loadBalancerIP }}
  loadBalancerIP: {{ . }}
  {{- end }}
  {{- with $ui.loadBalancerSourceRanges }}
  loadBalancerSourceRanges:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- end }}
  {{- if and $ui.externalTrafficPolicy (has $ui.serviceType (list "NodePort" "LoadBalancer")) }}
  externalTrafficPolicy: {{ $ui.externalTrafficPolicy }}
  {{- end }}
  {{- $anyReady := and $ui.activeVaultPodOnly (include "vault.recommended.noLabels" .) }}
  publishNotReadyAddresses: {{ and (not $anyReady) $ui.publishNotReadyAddresses }}
  ports:
    - name: {{ include "vault.scheme" . }}
      port: {{ $ui.externalPort }}
      targetPort: {{ $ui.targetPort }}
      {{- if and $ui.serviceNodePort (has $ui.serviceType (list "NodePort" "LoadBalancer")) }}
      nodePort: {{ $ui.serviceNodePort }}
      {{- end }}
  selector:
    {{- include "vault.selector" . | nindent 4 }}
    component: server
    {{- if and $ui.activeVaultPodOnly (eq (include "vault.mode" .) "ha") (not $anyReady) }}
    vault-active: "true"
    {{- end }}
{{- end }}
