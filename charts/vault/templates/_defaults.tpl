{{/*
An empty (null) value usually means the default. Helm drops such a value together with its default, and templates cannot read values.yaml, so files/defaults.yaml
repeats it. Every template begins with "vault.defaults", which puts the defaults back into .Values once.
The upgrade checks must tell a dropped value from an explicit one, so defaultsRestored keeps the values as they were given.
*/}}
{{- define "vault.defaults" -}}
{{- if not .Values.defaultsRestored -}}
{{- $given := toJson .Values | fromJson -}}
{{- $_ := unset .Values "confirmRevision" -}}{{- /* The recovery kit must not repeat it. */ -}}
{{- include "vault.defaults.restore" (dict "values" .Values "defaults" (.Files.Get "files/defaults.yaml" | fromYaml) "off" (include "vault.defaults.off" . | fromYaml) "path" "") -}}
{{- $_ := set .Values "defaultsRestored" (dict "given" $given) -}}
{{- if .Values.recommended }}{{ include "vault.recommended.apply" . }}{{ end -}}
{{- end -}}
{{- end -}}

{{- define "vault.defaults.restore" -}}
{{- $removable := include "vault.defaults.removable" . | splitList " " -}}
{{- range $name, $default := .defaults -}}
  {{- $path := print $.path $name -}}
  {{- $value := index $.values $name -}}
  {{- if kindIs "invalid" $value -}}
    {{- if not (has $path $removable) }}{{ $_ := set $.values $name (dig $path $default $.off) }}{{ end -}}
  {{- else if and (kindIs "map" $value) (kindIs "map" $default) -}}
    {{- include "vault.defaults.restore" (dict "values" $value "defaults" $default "off" $.off "path" (print $path ".")) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* Where null means "none", as in the values files of HashiCorp's chart. Without devRootToken, the server generates one. */}}
{{- define "vault.defaults.removable" -}}
{{- print "server.affinity injector.affinity server.networkPolicy.ingress server.dev.devRootToken " -}}
injector.agentDefaults.cpuLimit injector.agentDefaults.cpuRequest injector.agentDefaults.memLimit injector.agentDefaults.memRequest
{{- end -}}

{{/*
Where null means "off", because the default would disable TLS, grant access or expose something.
A switch does not belong here if turning it off removes the servers or a protection, as server.enabled and server.dataStorage.enabled do.
*/}}
{{- define "vault.defaults.off" -}}
global.tlsDisable: false
server.authDelegator.enabled: false
server.route.host: ""
ui.publishNotReadyAddresses: false
{{- /* The recommended set-up needs these. */}}
{{- if not .Values.recommended }}
server.service.active.enabled: false
server.service.enabled: false
server.service.publishNotReadyAddresses: false
server.service.standby.enabled: false
server.serviceAccount.serviceDiscovery.enabled: false
{{- end }}
{{- /* The default configuration would add a listener without TLS to the user's own file. */}}
{{- if contains "-config" (toString (.Values.server).extraArgs) }}
server.ha.raft.config: ""
server.standalone.config: ""
{{- end }}
{{- end -}}
