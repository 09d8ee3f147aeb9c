{{/*
Values for which null gave different working results in different releases. Either meaning would silently change somebody's cluster, so they are refused.
A value is listed only while it has an effect. It is not listed if the other result was an error, a broken object, or the same after Kubernetes' defaults.

With --reuse-values, a key that the earlier chart lacked looks like a null. So never list a value that is new.
*/}}
{{- define "vso.nulls.ambiguous" -}}
{{- $telemetry := .Values.telemetry -}}
{{- $auth := .Values.defaultAuthMethod -}}
{{- $hasHook := and .Values.hooks.upgradeCRDs.enabled (not .Values.watchNamespaces) -}}
controller.serviceAccount.create tests.enabled
{{- if $hasHook }} hooks.upgradeCRDs.enabled{{ end -}}

{{- /* For the other values, all releases that have the recommended set-up agree on the default. */ -}}
{{- if not .Values.recommended }}
  controller.manager.resources controller.podSecurityContext controller.securityContext controller.terminationGracePeriodSeconds
  {{- if eq (toString .Values.controller.manager.image.tag) "latest" }} controller.manager.image.pullPolicy{{ end -}}
  {{- if $hasHook }} hooks.upgradeCRDs.backoffLimit{{ end -}}
  {{- if or $hasHook .Values.tests.enabled }} hooks.resources{{ end -}}
  {{- if and $auth.enabled (or $auth.vaultAuthGlobalRef.enabled (ne $auth.method "kubernetes")) }} defaultAuthMethod.mount{{ end -}}
  {{- if $telemetry.alerts.enabled }} telemetry.alerts.outageFor telemetry.alerts.problemFor{{ end -}}
  {{- if $telemetry.dashboard.enabled }} telemetry.dashboard.labels{{ end -}}
  {{- if $telemetry.serviceMonitor.enabled }} telemetry.serviceMonitor.interval telemetry.serviceMonitor.scrapeTimeout{{ end -}}
{{- end -}}
{{- end -}}
