{{/* Refuses an upgrade that drops a value without which the operator cannot reach the servers. Under helm template and Argo CD, it finds nothing. */}}
{{- define "vso.upgrade.checks" -}}
{{- if include "strongroom.upgrade.unconfirmed" . -}}
  {{- $deployments := lookup "apps/v1" "Deployment" .Release.Namespace (include "vso.fullname" .) | list | compact -}}
  {{- /* A name override may have been dropped too. Listing needs another right, so it comes second. */ -}}
  {{- if not $deployments }}{{ $deployments = (lookup "apps/v1" "Deployment" .Release.Namespace "").items }}{{ end -}}

  {{- range $deployments -}}
    {{- if eq (dig "annotations" "meta.helm.sh/release-name" "" .metadata) $.Release.Name -}}
      {{- include "strongroom.upgrade.refuse" (dict "losses" (include "vso.upgrade.losses" (dict "live" . "root" $)) "root" $) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* One loss per line: dict "live" (the Deployment) "root" $. */}}
{{- define "vso.upgrade.losses" -}}
{{- $values := .root.Values -}}
{{- $flag := "--server-tls-secret=" -}}
{{- $secret := (first .live.spec.template.spec.containers).args | join " " | regexFind (print $flag `\S+`) | trimPrefix $flag -}}
{{- $isSecretSet := or $values.serverTLSSecret (contains $flag (join " " $values.controller.manager.extraArgs)) -}}
{{- $wasRecommended := hasKey .live.metadata.annotations "strongroom/recommended" -}}

{{- if and $wasRecommended (not $values.recommended) -}}
  {{- if not (include "strongroom.upgrade.isExplicit" (list .root "recommended")) }}
drop recommended=true (if intended, set recommended=false)
  {{- end -}}
{{- end -}}

{{- /* recommended=true supplies this Secret, and the check above covers its loss. */ -}}
{{- $followsRecommended := and (eq $secret "vault/vault-tls") (or $wasRecommended $values.recommended) -}}
{{- if and $secret (not $isSecretSet) (not $followsRecommended) -}}
  {{- if not (include "strongroom.upgrade.isExplicit" (list .root "serverTLSSecret")) }}
drop serverTLSSecret={{ $secret }}, the servers' CA (if intended, set serverTLSSecret="")
  {{- end -}}
{{- end -}}
{{- end -}}
