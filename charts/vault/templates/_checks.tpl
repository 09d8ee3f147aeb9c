{{/* What values are refused, and what to do instead. The schema has refused what is of a wrong type before. */}}
{{- define "vault.checks" -}}
{{- include "vault.checks.emptyValues" . -}}
{{- include "vault.takeover.checks" . -}}
{{- include "vault.injector.checks" . -}}
{{- include "strongroom.image.check" (dict "images" (include "vault.images" .) "name" "strongroom" "root" .) -}}
{{- include "vault.origin.check" . -}}
{{- include "vault.checks.sourceRanges" . -}}
{{- include "vault.checks.switches" . -}}
{{- $server := .Values.server -}}
{{- $raftless := and (eq (include "vault.mode" .) "ha") (not (include "vault.raft" .)) -}}
{{- if and $raftless (not $server.ha.config) -}}
  {{- fail "server.ha.enabled needs server.ha.raft.enabled=true: the servers store their own data and replicate it with Raft. External storage such as Consul is not supported. Alternatively, provide a complete configuration in server.ha.config" -}}
{{- end -}}
{{- include "vault.config.checks" . -}}
{{- include "vault.openbao.checks" . -}}
{{- include "vault.restore.checks" . -}}
{{- include "vault.seals.checks" . -}}
{{- include "vault.trial.checks" . -}}
{{- include "vault.expose.checks" . -}}
{{- if and $server.tls.enabled (eq (include "vault.mode" .) "dev") -}}
  {{- fail "server.tls.enabled: development mode supports only plain HTTP. Use standalone mode (server.dev.enabled=false)" -}}
{{- end -}}
{{- if and $server.tls.enabled (eq $server.tls.source "secret") (not $server.tls.secretName) -}}
  {{- fail "server.tls.source=secret needs server.tls.secretName. Set it to the name of a Secret with tls.crt, tls.key and ca.crt" -}}
{{- end -}}
{{- if and (include "vault.serviceCA" .) $server.tls.enabled (eq (include "vault.tls.secretName" .) $server.serviceCA.secretName) -}}
  {{- fail "server.serviceCA and server.tls name the same Secret. Turn one off, or change server.serviceCA.secretName" -}}
{{- end -}}
{{- if and (include "vault.serviceCA" .) (not $server.service.enabled) -}}
  {{- fail "server.serviceCA.enabled needs server.service.enabled=true: OpenShift issues the certificate for that Service" -}}
{{- end -}}
{{- if and $server.peerUnseal.enabled (not (include "vault.raft" .)) -}}
  {{- fail "server.peerUnseal.enabled needs peers: set server.ha.enabled=true and server.ha.raft.enabled=true" -}}
{{- end -}}
{{- include "vault.upgrade.checks" . -}}
{{- end -}}

{{/* Each value is checked only while it has an effect. */}}
{{- define "vault.checks.emptyValues" -}}
{{- $server := .Values.server -}}
{{- $mode := include "vault.mode" . -}}
{{- $paths := list -}}
{{- if and (ne $mode "external") (not $server.tls.enabled) }}{{ $paths = append $paths "global.tlsDisable" }}{{ end -}}
{{- if and $mode (or $server.serviceAccount.create $server.serviceAccount.name) }}{{ $paths = append $paths "server.authDelegator.enabled" }}{{ end -}}
{{- if eq $mode "dev" }}{{ $paths = append $paths "server.dev.devRootToken" }}{{ end -}}

{{- /* The values that --reuse-values takes from HashiCorp's chart lack some of these keys, and all three defaults below. */ -}}
{{- $given := .Values.defaultsRestored.given -}}
{{- $hasOwnDefaults := or .Release.IsInstall (($given.server).tls).renewSchedule (($given.server).peerUnseal).expirationSeconds (eq (toString $given.confirmRevision) "0") -}}
{{- if and (include "vault.runs" .) (not .Values.recommended) $hasOwnDefaults -}}
  {{- if include "vault.serviceDiscovery" . }}{{ $paths = append $paths "server.serviceAccount.serviceDiscovery.enabled" }}{{ end -}}
  {{- if $server.tls.enabled }}{{ $paths = append $paths "server.tls.source" }}{{ end -}}

  {{- $service := $server.service -}}
  {{- $types := list $service.type $service.active.type $service.standby.type -}}
  {{- if or (has "NodePort" $types) (has "LoadBalancer" $types) -}}
    {{- $paths = append $paths "server.service.enabled" -}}
    {{- if eq $mode "ha" }}{{ $paths = concat $paths (list "server.service.active.enabled" "server.service.standby.enabled") }}{{ end -}}
  {{- end -}}
{{- end -}}

{{- /* The default configuration would add its own listener and storage to the user's file. */ -}}
{{- if contains "-config" (toString $server.extraArgs) -}}
  {{- if eq $mode "standalone" }}{{ $paths = append $paths "server.standalone.config" }}{{ end -}}
  {{- if include "vault.raft" . }}{{ $paths = append $paths "server.ha.raft.config" }}{{ end -}}
{{- end -}}

{{- include "strongroom.values.refuseEmpty" (dict "paths" $paths "root" .) -}}
{{- end -}}

{{/* Refuses source ranges that a Service outside the cluster would not enforce. */}}
{{- define "vault.checks.sourceRanges" -}}
{{- $service := .Values.server.service -}}
{{- if and $service.loadBalancerSourceRanges (include "vault.runs" .) (has "NodePort" (list $service.type $service.active.type $service.standby.type)) -}}
  {{- fail "server.service.loadBalancerSourceRanges does not restrict a NodePort Service. Use the type LoadBalancer, or remove the value" -}}
{{- end -}}
{{- if and .Values.ui.loadBalancerSourceRanges (include "vault.on" (dict "switch" .Values.ui.enabled "root" .)) (eq .Values.ui.serviceType "NodePort") -}}
  {{- fail "ui.loadBalancerSourceRanges does not restrict a NodePort Service. Set ui.serviceType=LoadBalancer, or remove the value" -}}
{{- end -}}
{{- end -}}

{{/* These switches may be strings, and only "true" turns them on. A "True" or "yes" in server.dataStorage.enabled would put the data into an emptyDir. */}}
{{- define "vault.checks.switches" -}}
{{- range $section := list "injector" "csi" "csi.driver" "ui" "server" "server.standalone" "server.dataStorage" "server.auditStorage" -}}
  {{- $values := $.Values -}}
  {{- range splitList "." $section }}{{ $values = index $values . }}{{ end -}}
  {{- $switch := toString $values.enabled -}}
  {{- $meansOn := or (has (lower $switch) (list "true" "yes" "y" "on" "1")) (and (hasSuffix "Storage" $section) (not (has (lower $switch) (list "false" "no" "n" "off" "0" "")))) -}}
  {{- if and $meansOn (ne $switch "true") -}}
    {{- fail (printf "%s.enabled is %q. Set it to true or false" $section $switch) -}}
  {{- end -}}
{{- end -}}
{{- end -}}
