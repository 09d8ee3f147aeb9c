{{/*
Values for which null gave different working results in different releases. Those that change TLS, Services or permissions are refused.
The others have the meaning of b1d21557, with a warning.

A value is listed only while it has an effect. It is not listed if the other result was an error, a broken object, or the same after Kubernetes' defaults.
With --reuse-values, a key that the earlier chart lacked looks like a null. So never list a value that is new.
*/}}
{{- define "vso.nulls.check" -}}
{{- $paths := "controller.serviceAccount.create" -}}
{{- if not .Values.watchNamespaces }}{{ $paths = print $paths " hooks.upgradeCRDs.enabled" }}{{ end -}}
{{- include "strongroom.nulls.refuse" (dict "paths" $paths "root" .) -}}
{{- if include "strongroom.nulls.find" (dict "paths" "tests.enabled" "root" .) }}{{ $_ := set .Values.tests "enabled" false }}{{ end -}}
{{- end -}}

{{- define "vso.nulls.warnings" -}}
{{- if include "strongroom.nulls.find" (dict "paths" "tests.enabled" "root" .) }}
tests.enabled: is empty (null), so the tests are off. Set it to true or false
{{- end -}}

{{- /* All releases that have the recommended set-up agree on these. */ -}}
{{- if not .Values.recommended }}{{ include "strongroom.nulls.warnings" (dict "paths" (include "vso.nulls.defaulted" .) "root" .) }}{{ end -}}
{{- end -}}

{{- define "vso.nulls.defaulted" -}}
{{- $telemetry := .Values.telemetry -}}
{{- $auth := .Values.defaultAuthMethod -}}
{{- $hasHook := and .Values.hooks.upgradeCRDs.enabled (not .Values.watchNamespaces) -}}
controller.manager.resources controller.podSecurityContext controller.securityContext controller.terminationGracePeriodSeconds
{{- if eq (toString .Values.controller.manager.image.tag) "latest" }} controller.manager.image.pullPolicy{{ end -}}
{{- if $hasHook }} hooks.upgradeCRDs.backoffLimit{{ end -}}
{{- if or $hasHook .Values.tests.enabled }} hooks.resources{{ end -}}
{{- if and $auth.enabled (or $auth.vaultAuthGlobalRef.enabled (ne $auth.method "kubernetes")) }} defaultAuthMethod.mount{{ end -}}
{{- if $telemetry.alerts.enabled }} telemetry.alerts.outageFor telemetry.alerts.problemFor{{ end -}}
{{- if $telemetry.dashboard.enabled }} telemetry.dashboard.labels{{ end -}}
{{- if $telemetry.serviceMonitor.enabled }} telemetry.serviceMonitor.interval telemetry.serviceMonitor.scrapeTimeout{{ end -}}
{{- end -}}
