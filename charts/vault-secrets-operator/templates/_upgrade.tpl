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

{{- /* Earlier charts wrote no annotation, and their recommended=true only selected this Secret. */ -}}
{{- $isDefaultSecret := eq $secret "vault/vault-tls" -}}
{{- $wasRecommended := hasKey .live.metadata.annotations "strongroom/recommended" -}}

{{- if and $wasRecommended (not $values.recommended) -}}
  {{- if not (include "strongroom.upgrade.isExplicit" (list .root "recommended")) }}
drop recommended=true (if intended, set recommended=false)
  {{- end -}}
{{- end -}}

{{- if or (not $secret) $isSecretSet -}}
{{- else if and $isDefaultSecret $values.recommended -}}
{{- else if include "strongroom.upgrade.isExplicit" (list .root "serverTLSSecret") -}}
{{- else if not $isDefaultSecret }}
drop serverTLSSecret={{ $secret }}, the servers' CA (if intended, set serverTLSSecret="")
{{- else if not (include "strongroom.upgrade.isExplicit" (list .root "recommended")) }}
turn off TLS to the servers (if intended, set recommended=false)
{{- end -}}
{{- end -}}
