{{/* Where this chart and its image came from: a registry, or a checkout. */}}

{{/* "true" if a published chart has the name of an imported image, which --reuse-values takes from a chart of a checkout. */}}
{{- define "vault.origin.imported" -}}
{{- if and (include "strongroom.registry" .) (eq .Values.server.image.repository "strongroom") }}true{{ end -}}
{{- end -}}

{{/* The nodes have the imported image that they run, but would look for another tag on Docker Hub. */}}
{{- define "vault.origin.check" -}}
{{- if include "vault.origin.imported" . -}}
  {{- $image := include "vault.image" . -}}
  {{- with lookup "apps/v1" "StatefulSet" (include "vault.namespace" .) (include "vault.fullname" .) -}}
    {{- if ne (first .spec.template.spec.containers).image $image -}}
      {{- fail (printf "the nodes cannot pull %s, because it names no registry. Set server.image.repository to %s/strongroom, or to docker.io/library/strongroom if you have imported the image" $image (include "strongroom.registry" $)) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "vault.origin.notes" -}}
{{- if include "strongroom.registry" . }}
Its chart is {{ include "strongroom.chart" (dict "name" "vault" "version" .Chart.Version "root" .) }}
{{- end }}
{{- $differs := or (include "vault.origin.imported" .) (ne (toString .Values.server.image.tag) .Chart.AppVersion) }}
{{- if and .Release.IsUpgrade $differs }}

Your values select the image {{ include "vault.image" . }}, not this chart's.
--reuse-values keeps the previous image. To follow the chart, leave server.image.tag unset, and upgrade with --reset-then-reuse-values.
{{- end }}
{{- end -}}

{{/*
Helm's arguments for a chart in the kit: dict "name" … "root" $.
A kit outlives upgrades, so an exact version would give newer data to an older server.
A range selects the newest chart, and fails if the registry has only older ones.
*/}}
{{- define "vault.origin.kitChart" -}}
{{- $minimum := .root.Chart.Version | splitList "+" | first -}}
{{- $image := include "vault.image.resolve" (dict "value" "server.image" "root" .root) | fromJson -}}
{{- /* An image's tag gives its chart's version as in build/chart. */ -}}
{{- $running := regexReplaceAll "(-dev(\\.g.*)?)?(@.*)?$" (toString $image.tag) "" -}}
{{- if and $image.inherited (regexMatch "^\\d+\\.\\d+\\.\\d+(-[a-z]+(\\.?[1-9]\\d*)?)?$" $running) -}}
  {{- if gt ((semver $running).Compare (semver $minimum)) 0 }}{{ $minimum = $running }}{{ end -}}
{{- end -}}
{{- include "strongroom.chart" (dict "name" .name "version" (print ">=" $minimum) "root" .root) -}}
{{- end -}}

{{- define "vault.origin.kitHelp" -}}
{{- if include "strongroom.registry" . -}}
# Helm takes the newest release. Never use an older version than your servers
# last ran: after a release candidate, put its version in --version. A private
# registry needs "helm registry login", and pull Secrets for both charts.
{{- else -}}
# "make package" writes ./dist/helm; a chart repository works too.
{{- end -}}
{{- end -}}
