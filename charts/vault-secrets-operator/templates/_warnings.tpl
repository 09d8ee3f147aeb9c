{{/* Warnings about the values, one per line. NOTES.txt and warnings-configmap.yaml show them. */}}
{{- define "vso.warnings" -}}
{{- $open := include "vso.defaults.verbatim" . | splitList " " -}}
{{- include "strongroom.values.ignored" (dict "rules" (include "vso.warnings.rules" .) "implicit" "{}" "open" $open "root" .) -}}
{{- include "strongroom.image.warnings" (dict "images" (include "vso.images" .) "name" "strongroom-operator" "root" .) -}}
{{- range .Values.controller.manager.extraEnv -}}
{{- if and (regexMatch "^(VSO|VAULT)_\\w+$" (toString .name)) (ne .name "VSO_GLOBAL_TRANSFORMATION_OPTIONS") }}
controller.manager.extraEnv: the operator ignores {{ .name }}
{{- end -}}
{{- end -}}
{{- $ports := list -}}
{{- range .Values.metricsService.ports }}{{ $ports = append $ports .name }}{{ end -}}
{{- if and .Values.telemetry.serviceMonitor.enabled (not (has .Values.telemetry.serviceMonitor.port $ports)) }}
telemetry.serviceMonitor.port: is not a name in metricsService.ports, so Prometheus scrapes nothing
{{- end -}}
{{- end -}}

{{/* The rules of strongroom.values.ignored. */}}
{{- define "vso.warnings.rules" }}
controller.manager.clientCache: the operator keeps its tokens in memory only
controller.manager.backoffOnSecretSourceError: the operator's retry intervals are fixed
controller.manager.logging.timeEncoding controller.manager.logging.stacktraceLevel: logs have RFC 3339 times and no stack traces
controller.kubeRbacProxy: there is no proxy. The metrics contain no secrets, and scraping them needs no token
controller.controllerConfigMapYaml: the operator has no configuration file. Use controller.manager.extraArgs
controller.preDeleteHookTimeoutSeconds: the chart has no pre-delete hook
csi: this chart has no CSI driver. To install one, set csi.driver.enabled in the vault chart
{{- $method := .Values.defaultAuthMethod.method }}
defaultAuthMethod.{{ without (list "kubernetes" "jwt" "appRole" "aws" "gcp") $method | join " defaultAuthMethod." }}: defaultAuthMethod.method names another method
{{- with .Values.controller.rbac.clusterRoleAggregation }}
{{- if not .viewerRoles }}
controller.rbac.clusterRoleAggregation.userFacingRoles.view: viewerRoles is empty
{{- end }}
{{- if not .editorRoles }}
controller.rbac.clusterRoleAggregation.userFacingRoles.edit: editorRoles is empty
{{- end }}
{{- end }}
{{- end -}}

{{/* The image that this release runs, as YAML, by the value that names it. */}}
{{- define "vso.images" -}}
{{- with .Values.controller.manager.image -}}
{{- $default := include "strongroom.repository" (dict "name" "strongroom-operator" "root" $) -}}
{{- $inherited := has .repository (list "strongroom-operator" $default) -}}
{{- /* --reuse-values hands a published chart the name of an imported image, but this chart's version is in the registry. */ -}}
{{- $repository := and $inherited (empty .tag) | ternary $default .repository -}}
{{- $image := dict "repository" $repository "tag" (.tag | default $.Chart.AppVersion) "inherited" $inherited "since" "0.3" -}}
{{- dict "controller.manager.image" $image | toYaml -}}
{{- end -}}
{{- end -}}
