{{/*
Values for which null gave different working results in different releases. Those that change TLS, Services or permissions are refused.
The others have the meaning of b1d21557, with a warning.

A value is listed only while it has an effect. It is not listed if the other result was an error, a broken object, or the same after Kubernetes' defaults.
With --reuse-values, a key that the earlier chart lacked looks like a null. So never list a value that is new.
*/}}
{{- define "vault.nulls.check" -}}
{{- if include "vault.nulls.areVisible" . -}}
  {{- $paths := include "vault.nulls.access" . -}}
  {{- /* All releases that have the recommended set-up agree on the other values. */ -}}
  {{- if not .Values.recommended }}{{ $paths = print $paths (include "vault.nulls.network" .) }}{{ end -}}
  {{- include "strongroom.nulls.refuse" (dict "paths" $paths "root" .) -}}
{{- end -}}
{{- end -}}

{{- define "vault.nulls.warnings" -}}
{{- if and (include "vault.nulls.areVisible" .) (not .Values.recommended) -}}
  {{- $given := .Values.defaultsRestored.given -}}
  {{- $paths := include "vault.nulls.server" . -}}
  {{- /* The first release had neither an injector nor a CSI provider, so its defaults lack their keys. */ -}}
  {{- if or .Release.IsInstall ($given.injector).leaderElector (($given.csi).livenessProbe).successThreshold -}}
    {{- $paths = print $paths (include "vault.nulls.injector" .) (include "vault.nulls.csi" .) -}}
  {{- end -}}
  {{- include "strongroom.nulls.warnings" (dict "paths" $paths "root" .) -}}
{{- end -}}
{{- end -}}

{{/* "true" unless the values are reused from another chart, which may lack any key. Every release has some of these defaults. */}}
{{- define "vault.nulls.areVisible" -}}
{{- $given := .Values.defaultsRestored.given -}}
{{- $server := $given.server | default dict -}}
{{- if or .Release.IsInstall ($server.tls).renewSchedule ($server.peerUnseal).expirationSeconds (eq (toString $given.confirmRevision) "0") }}true{{ end -}}
{{- end -}}

{{- define "vault.nulls.access" -}}
{{- $server := .Values.server -}}
{{- $mode := include "vault.mode" . -}}
{{- if and $mode (or $server.serviceAccount.create $server.serviceAccount.name) }} server.authDelegator.enabled{{ end -}}
{{- if eq $mode "dev" }} server.dev.devRootToken{{ end -}}
{{- if and (include "vault.runs" .) .Values.global.openshift $server.route.enabled }} server.route.host{{ end -}}

{{- if ne $mode "external" -}}
  {{- $hasUI := include "vault.on" (dict "switch" .Values.ui.enabled "root" .) -}}
  {{- $usesScheme := or $mode $hasUI (include "vault.csi.on" .) (include "vault.on" (dict "switch" .Values.csi.driver.enabled "root" .)) -}}
  {{- if and $usesScheme (not $server.tls.enabled) }} global.tlsDisable{{ end -}}
  {{- if $hasUI }} ui.publishNotReadyAddresses{{ end -}}
{{- end -}}

{{- /* Only a server with another configuration file could start without this one. */ -}}
{{- if contains "-config" (toString $server.extraArgs) -}}
  {{- if eq $mode "standalone" }} server.standalone.config{{ end -}}
  {{- if include "vault.raft" . }} server.ha.raft.config{{ end -}}
{{- end -}}
{{- end -}}

{{- define "vault.nulls.network" -}}
{{- $server := .Values.server -}}
{{- $mode := include "vault.mode" . -}}
{{- if include "vault.runs" . }} server.service.enabled
  {{- if include "vault.serviceDiscovery" . }} server.serviceAccount.serviceDiscovery.enabled{{ end -}}
  {{- if and .Values.global.openshift $server.route.enabled }} server.route.tls server.route.tls.termination{{ end -}}

  {{- if $server.service.enabled }} server.service.publishNotReadyAddresses server.service.instanceSelector.enabled
    {{- if eq $mode "ha" }} server.service.active.enabled server.service.standby.enabled{{ end -}}
    {{- if ne (toString $server.service.port) "8200" }} server.service.targetPort{{ end -}}
  {{- end -}}
  {{- if and (include "vault.on" (dict "switch" .Values.ui.enabled "root" .)) (ne (toString .Values.ui.externalPort) "8200") }} ui.targetPort{{ end -}}

  {{- if $server.tls.enabled }} server.tls.source
    {{- if eq $server.tls.source "certManager" }} server.tls.duration server.tls.renewBefore{{ end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "vault.nulls.server" -}}
{{- $server := .Values.server -}}
{{- $mode := include "vault.mode" . -}}
{{- $switches := list $server.enabled .Values.injector.enabled .Values.csi.enabled .Values.csi.driver.enabled .Values.ui.enabled -}}
{{- if eq $mode "standalone" }}{{ $switches = append $switches $server.standalone.enabled }}{{ end -}}
{{- if eq $mode "external" }}{{ $switches = rest $switches }}{{ end -}}
{{- if has "-" $switches }} global.enabled{{ end -}}

{{- if include "vault.runs" . }} server.enabled server.podManagementPolicy server.readinessProbe.enabled
  {{- if eq $mode "standalone" }} server.standalone.enabled{{ end -}}
  {{- if include "vault.persistent" (dict "storage" "data" "root" .) }} server.dataStorage.enabled{{ end -}}
  {{- $needsBudget := or (gt (int $server.ha.replicas) 2) (not (kindIs "invalid" $server.ha.disruptionBudget.maxUnavailable)) -}}
  {{- if and (eq $mode "ha") $needsBudget }} server.ha.disruptionBudget.enabled{{ end -}}
  {{- if $server.peerUnseal.enabled }} server.peerUnseal.expirationSeconds{{ end -}}
  {{- if $server.readinessProbe.enabled }}{{ include "vault.nulls.probe" "server.readinessProbe" }}{{ end -}}
  {{- if $server.livenessProbe.enabled }}{{ include "vault.nulls.probe" "server.livenessProbe" }}{{ end -}}
  {{- if and $server.livenessProbe.enabled (not $server.livenessProbe.execCommand) }} server.livenessProbe.path{{ end -}}

  {{- /* A null tag meant "latest", which only the user's own repository can have. */ -}}
  {{- if not (include "vault.image.resolve" (dict "value" "server.image" "root" .) | fromJson).inherited }} server.image.tag{{ end -}}
  {{- include "vault.nulls.pullPolicy" (dict "value" "server.image" "root" .) -}}

  {{- if or .Values.serverTelemetry.serviceMonitor.enabled .Values.global.serverTelemetry.prometheusOperator }}
    serverTelemetry.serviceMonitor.interval serverTelemetry.serviceMonitor.scrapeTimeout
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "vault.nulls.injector" -}}
{{- if include "vault.injector.on" . }}
  injector.webhook.matchPolicy injector.webhook.timeoutSeconds
  injector.readinessProbe.failureThreshold injector.readinessProbe.periodSeconds injector.readinessProbe.timeoutSeconds
  {{- if not .Values.injector.objectSelector }} injector.webhook.objectSelector{{ end -}}
  {{- include "vault.nulls.probe" "injector.livenessProbe" -}}
  {{- include "vault.nulls.probe" "injector.startupProbe" -}}
  {{- include "vault.nulls.pullPolicy" (dict "value" "injector.image" "root" .) }}
  injector.webhook injector.agentDefaults
{{- end -}}
{{- end -}}

{{- define "vault.nulls.csi" -}}
{{- if or (include "vault.csi.on" .) (include "vault.on" (dict "switch" .Values.csi.driver.enabled "root" .)) -}}
  {{- include "vault.nulls.probe" "csi.livenessProbe" -}}
  {{- include "vault.nulls.probe" "csi.readinessProbe" -}}
  {{- include "vault.nulls.pullPolicy" (dict "value" "csi.image" "root" .) -}}
{{- end -}}
{{- end -}}

{{/* The fields of a probe, given by its path, for which Kubernetes has other defaults than this chart. */}}
{{- define "vault.nulls.probe" }} {{ . }}.failureThreshold {{ . }}.initialDelaySeconds {{ . }}.periodSeconds {{ . }}.timeoutSeconds{{ end -}}

{{/* Without a policy, Kubernetes always pulls the tag "latest": dict "value" (such as csi.image) "root" $. */}}
{{- define "vault.nulls.pullPolicy" -}}
{{- if hasSuffix ":latest" (include "vault.image.of" .) }} {{ .value }}.pullPolicy{{ end -}}
{{- end -}}
