{{/* What values are refused, and what to do instead. The schema has refused what is of a wrong type before. */}}
{{- define "vault.checks" -}}
{{- include "vault.takeover.checks" . -}}
{{- include "vault.injector.checks" . -}}
{{- if hasSuffix "vault-csi-provider" (.Values.csi.image.repository | default "") -}}
  {{- fail "csi.image.repository: the provider is in the servers' image. Leave csi.image out" -}}
{{- end -}}
{{- $server := .Values.server -}}
{{- $raftless := and (eq (include "vault.mode" .) "ha") (not (include "vault.raft" .)) -}}
{{- /* Rendering without a cluster goes on, since looking at one object of the chart needs no storage. */ -}}
{{- if and $raftless (not $server.ha.config) (lookup "v1" "Namespace" "" "kube-system") -}}
  {{- fail "server.ha.enabled needs server.ha.raft.enabled=true: the servers keep their data themselves and replicate it by Raft, and use no storage elsewhere, such as Consul. Or write a whole configuration to server.ha.config" -}}
{{- end -}}
{{- if and $server.tls.enabled (eq (include "vault.mode" .) "dev") -}}
  {{- fail "server.tls.enabled: development mode speaks plain HTTP. Use standalone mode (server.dev.enabled=false)" -}}
{{- end -}}
{{- if and $server.tls.enabled (eq $server.tls.source "secret") (not $server.tls.secretName) -}}
  {{- fail "server.tls.source=secret needs server.tls.secretName, a Secret with tls.crt, tls.key and ca.crt" -}}
{{- end -}}
{{- if and $server.peerUnseal.enabled (not (include "vault.raft" .)) -}}
  {{- fail "server.peerUnseal.enabled needs peers: set server.ha.enabled=true and server.ha.raft.enabled=true" -}}
{{- end -}}
{{- end -}}

{{/* The values that are set and have no effect beside the others, a line each, for the notes after an installation. */}}
{{- define "vault.idle" -}}
{{- $ui := .Values.ui -}}
{{- $service := .Values.server.service -}}
{{- if and $ui.serviceNodePort (not (has $ui.serviceType (list "NodePort" "LoadBalancer"))) }}
  ui.serviceNodePort: needs ui.serviceType=NodePort or LoadBalancer
{{- end }}
{{- range list "loadBalancerIP" "loadBalancerSourceRanges" }}
{{- if and (get $ui .) (ne $ui.serviceType "LoadBalancer") }}
  ui.{{ . }}: needs ui.serviceType=LoadBalancer
{{- end }}
{{- end }}
{{- range list "nodePort" "activeNodePort" "standbyNodePort" }}
{{- if and (get $service .) (not (has (toString $service.type) (list "NodePort" "LoadBalancer"))) }}
  server.service.{{ . }}: needs server.service.type=NodePort or LoadBalancer
{{- end }}
{{- end }}
{{- if and (include "vault.csi.on" .) (.Values.csi.agent).enabled }}
  csi.agent: the provider renews what pods were lent, and needs no agent for that
{{- end }}
{{- if (.Values.global.psp).enable }}
  global.psp.enable: Kubernetes has no PodSecurityPolicy since 1.25; the pods pass Pod Security's level restricted
{{- end }}
{{- if (.Values.server.enterpriseLicense).secretName }}
  server.enterpriseLicense: Strongroom needs no licence
{{- end }}
{{- end -}}
