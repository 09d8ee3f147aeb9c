{{/* server.expose: the API and web UI at a public address, through Traefik. */}}

{{/* "true" if the servers are exposed. A trial must not claim production's host name. */}}
{{- define "vault.expose.on" -}}
{{- if and .Values.server.expose.host (not .Values.server.trial) }}true{{ end -}}
{{- end -}}

{{- define "vault.expose.name" -}}{{ include "vault.fullname" . }}-public{{- end -}}

{{- define "vault.expose.port" -}}8443{{- end -}}

{{- define "vault.expose.secretName" -}}
{{- .Values.server.expose.secretName | default (printf "%s-tls" (include "vault.expose.name" .)) -}}
{{- end -}}

{{/*
Only Traefik can connect, because only it and the servers have a certificate from the chart's CA. So X-Forwarded-For is trusted
from every address.
*/}}
{{- define "vault.expose.hcl" -}}
listener "public" {
  address = "[::]:{{ include "vault.expose.port" . }}"
  public_address = "https://{{ .Values.server.expose.host }}"
  tls_cert_file = "/vault/tls/tls.crt"
  tls_key_file = "/vault/tls/tls.key"
  tls_client_ca_file = "/vault/tls/ca.crt"
  tls_require_and_verify_client_cert = true
  x_forwarded_for_authorized_addrs = ["0.0.0.0/0", "::/0"]
}
{{- end -}}

{{- define "vault.expose.checks" -}}
{{- $expose := .Values.server.expose -}}
{{- $tls := .Values.server.tls -}}
{{- if and (not $expose.host) $expose.sourceRanges -}}
  {{- fail "server.expose.sourceRanges restricts only server.expose.host, which is not set. Set the host, or remove the ranges" -}}
{{- end -}}
{{- if include "vault.expose.on" . -}}
{{- if not .Values.recommended -}}
  {{- fail "server.expose.host needs recommended=true. For other set-ups, use server.ingress" -}}
{{- end -}}
{{- $usesOwnIssuer := and (eq $tls.source "certManager") (not $tls.issuerRef.name) -}}
{{- if not (or (include "vault.tls.generated" .) $usesOwnIssuer) -}}
  {{- fail "server.expose.host needs the chart's own CA, because anyone with a certificate from the servers' CA could pose as Traefik. Remove server.tls.source and server.tls.issuerRef, or use server.ingress. The public certificate is set in server.expose" -}}
{{- end -}}
{{- $serverSecret := include "vault.tls.secretName" . -}}
{{- if has (include "vault.expose.secretName" .) (list $serverSecret (print $serverSecret "-ca") (include "vault.recommended.secretName" .)) -}}
  {{- fail "server.expose.secretName names one of the servers' own Secrets. Choose another name for the public certificate" -}}
{{- end -}}
{{- if and $expose.sourceRanges (not $expose.traefikSeesClients) -}}
{{- if ne (lookup "v1" "Service" "kube-system" "traefik" | dig "spec" "externalTrafficPolicy" "") "Local" -}}
  {{- fail "server.expose.sourceRanges works only if Traefik sees each client's address, and by default K3s replaces it with a node's. Set externalTrafficPolicy: Local for Traefik, as in docs/guides/expose.md. If the chart cannot read that, as in Argo CD, check it yourself and set server.expose.traefikSeesClients=true" -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "vault.expose.notes" -}}
{{- if include "vault.expose.on" . }}
{{- $expose := .Values.server.expose }}

Once the cluster is set up, Traefik serves it at https://{{ $expose.host }}.
{{- if not $expose.issuerRef.name }} Its certificate must be in the Secret {{ include "vault.expose.secretName" . }}, or browsers show a warning.{{ end }}
{{- if not (or $expose.traefikSeesClients $expose.sourceRanges) }}
By default, K3s hides the clients' addresses from the audit log and from lockouts. To change that, see docs/guides/expose.md.
{{- end }}
{{- end }}
{{- end -}}
