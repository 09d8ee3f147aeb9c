{{/* Values that were written for OpenBao's chart. They may call these templates. */}}
{{- define "openbao.name" }}{{ include "vault.name" . }}{{ end -}}
{{- define "openbao.fullname" }}{{ include "vault.fullname" . }}{{ end -}}
{{- define "openbao.chart" }}{{ include "vault.chart" . }}{{ end -}}
{{- define "openbao.namespace" }}{{ include "vault.namespace" . }}{{ end -}}
{{- define "openbao.scheme" }}{{ include "vault.scheme" . }}{{ end -}}
{{- define "openbao.serviceAccount.name" }}{{ include "vault.serviceAccount.name" . }}{{ end -}}

{{/* Warnings about what needs OpenBao's chart or image, one per line. Servers may work despite these, and every release accepted them. */}}
{{- define "vault.openbao.warnings" -}}
{{- if or (include "vault.openbao.isMentioned" .) (include "vault.openbao.mayOverridePath" .) -}}
  {{- $with := dict "strings" (include "vault.openbao.strings" . | fromJson) "root" . -}}
  {{- range list "storage" "paths" "variables" "names" -}}
    {{- range include (print "vault.openbao." .) $with | splitList "\n" | compact | uniq }}{{ print "\n" . }}{{ end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* Refuses a storage path that misses the claimed volume, unless the path may be overridden. Then it is a warning. */}}
{{- define "vault.openbao.checks" -}}
{{- $hasClaim := include "vault.persistent" (dict "storage" "data" "root" .) -}}
{{- if and (include "vault.runs" .) $hasClaim (not (include "vault.openbao.mayOverridePath" .)) -}}
  {{- with include "vault.openbao.storage" (dict "strings" (include "vault.openbao.strings" . | fromJson) "root" .) }}{{ fail (print (trim .) ". If the data need not last, set server.dataStorage.enabled=false") }}{{ end -}}
{{- end -}}
{{- end -}}

{{/* "true" if the storage path may come from a file or a Secret that the chart cannot read. */}}
{{- define "vault.openbao.mayOverridePath" -}}
{{- $hasOtherConfig := contains "-config" (toString .Values.server.extraArgs) -}}
{{- $hasSecretPath := contains "VAULT_RAFT_PATH" (toJson .Values.server.extraSecretEnvironmentVars) -}}
{{- if include "vault.runs" . }}{{ if or $hasOtherConfig $hasSecretPath }}true{{ end }}{{ end -}}
{{- end -}}

{{- define "vault.openbao.isMentioned" -}}
{{- if and (include "vault.runs" .) (contains "bao" (toJson .Values.server | lower)) }}true{{ end -}}
{{- end -}}

{{/* What the server's container reads or runs, as JSON, by the name of its value. */}}
{{- define "vault.openbao.strings" -}}
{{- $server := .Values.server -}}
{{- $strings := dict "server.extraArgs" (toString $server.extraArgs) "server.postStart" (join " " $server.postStart) "server.preStop" (join " " $server.preStop) -}}
{{- if $server.livenessProbe.enabled }}{{ $_ := set $strings "server.livenessProbe.execCommand" (join " " $server.livenessProbe.execCommand) }}{{ end -}}
{{- range list "apiAddr" "clusterAddr" }}{{ $_ := set $strings (print "server.ha." .) (index $server.ha . | default "") }}{{ end -}}
{{- range $name, $value := $server.extraEnvironmentVars }}{{ $_ := set $strings (print "server.extraEnvironmentVars." $name) (toString $value) }}{{ end -}}

{{- if ne (include "vault.mode" .) "dev" -}}
  {{- $comments := "(?m)(^|[ \\t])/\\*(?s:.*?)\\*/|(^|[ \\t])(#|//).*" -}}
  {{- $_ := set $strings (include "vault.openbao.configName" .) (regexReplaceAll $comments (include "vault.config" .) "") -}}
{{- end -}}
{{- toJson $strings -}}
{{- end -}}

{{- define "vault.openbao.configName" -}}
server.{{ include "vault.mode" . }}{{ if include "vault.raft" . }}.raft{{ end }}.config
{{- end -}}

{{/* "true" if a path is in one of the mounts: list PATH MOUNTS. The working directory is /. */}}
{{- define "vault.openbao.isMounted" -}}
{{- $path := print (clean (print "/" (first .))) "/" -}}
{{- $mounted := false -}}
{{- range last . }}{{ if hasPrefix (print (clean (print "/" .mountPath)) "/") $path }}{{ $mounted = true }}{{ end }}{{ end -}}
{{- if $mounted }}true{{ end -}}
{{- end -}}

{{/* The two charts mount the data volume in different places. With only one of the path and the mount copied, the data would miss the volume. */}}
{{- define "vault.openbao.storage" -}}
{{- $server := .root.Values.server -}}
{{- $value := include "vault.openbao.configName" .root -}}
{{- $config := get .strings $value -}}
{{- $block := regexFind "(?s)\\bstorage\\W+(raft|file)\\b.*?\\bpath\"?\\s*[=:]\\s*\"[^\"]*" $config -}}
{{- $path := regexFind "[^\"]*$" $block -}}

{{- $variable := "server.extraEnvironmentVars.VAULT_RAFT_PATH" -}}
{{- if and (get .strings $variable) (eq (include "vault.config.storage" $config) "raft") -}}
  {{- $value = $variable -}}
  {{- $path = get .strings $variable -}}
{{- end -}}

{{- /* With a claim, the user expects the data to last, so scratch directories do not count. */ -}}
{{- $mounts := include "vault.volumeMounts" .root | fromYamlArray -}}
{{- $scratch := list -}}
{{- if include "vault.persistent" (dict "storage" "data" "root" .root) }}{{ $scratch = include "vault.scratch" .root | fromYamlArray }}{{ end -}}
{{- range $scratch }}{{ $mounts = without $mounts . }}{{ end -}}

{{- $isScratch := include "vault.openbao.isMounted" (list $path $scratch) -}}
{{- $isCopied := contains "bao" (print $path $server.dataStorage.mountPath) -}}
{{- if and $path (or $isCopied $isScratch) (not (include "vault.openbao.isMounted" (list $path $mounts))) }}
{{ $value }}: stores data in {{ $path }}, but server.dataStorage.mountPath is {{ $server.dataStorage.mountPath }}. Set both to the same path. If the servers have data, save a snapshot first
{{- end -}}
{{- end -}}

{{/* Directories that OpenBao's chart or image provides. Others below /openbao may come from the user's own image. */}}
{{- define "vault.openbao.paths" -}}
{{- $mounts := include "vault.volumeMounts" .root | fromYamlArray -}}
{{- $pattern := "(^|[\\s\"'=<>]|file://)(/openbao/(audit|config|data|file|logs|userconfig)|/home/openbao)\\b[\\w./-]*" -}}
{{- range $value, $string := .strings -}}
{{- range regexFindAll $pattern $string -1 -}}
{{- $path := regexFind "/\\w.*" . | clean -}}
{{- $exists := include "vault.openbao.isMounted" (list $path $mounts) -}}
{{- range $mounts }}{{ if hasPrefix (print $path "/") .mountPath }}{{ $exists = true }}{{ end }}{{ end -}}
{{- if not $exists }}
{{ $value }}: no volume is mounted at {{ $path }}. Use {{ regexReplaceAll "^(/home)?/openbao" $path "${1}/vault" }}, or mount the volume there
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The server reads only the BAO_HSM_ variables. Another is harmless if its VAULT_ twin is set, or if the user's own values refer to it. */}}
{{- define "vault.openbao.variables" -}}
{{- $names := list -}}
{{- range include "vault.env.merged" (dict "ours" list "root" .root) | fromYamlArray }}{{ $names = append $names (toString .name) }}{{ end -}}
{{- $references := regexFindAll "(\\$[({]?|env://|\")BAO_\\w+" (values .strings | join " ") -1 | join " " -}}

{{- range $name := $names -}}
{{- $twin := print "VAULT_" (trimPrefix "BAO_" $name) -}}
{{- $isUsed := or (hasPrefix "BAO_HSM_" $name) (has $twin $names) (contains (print $name " ") (print $references " ")) -}}
{{- if and (hasPrefix "BAO_" $name) (not $isUsed) }}
{{ $name }}: the server does not read this variable. Rename it to {{ $twin }}. If a script needs it, set both
{{- end -}}
{{- end -}}

{{- range $value, $string := .strings -}}
{{- range regexFindAll "\\$[({]?BAO_(K8S_\\w+|(API_|CLUSTER_)?ADDR|RAFT_NODE_ID)\\b" $string -1 -}}
{{- $name := regexFind "\\w+" . -}}
{{- if not (has $name $names) }}
{{ $value }}: this chart does not set {{ $name }}. Use VAULT_{{ trimPrefix "BAO_" $name }}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The names of OpenBao's binary, pods and labels. */}}
{{- define "vault.openbao.names" -}}
{{- $service := print (include "vault.fullname" .root) "-internal" -}}
{{- range $value, $string := .strings -}}
{{- $isCommand := regexMatch "(postStart|preStop|execCommand)$" $value -}}
{{- if and $isCommand (regexMatch "(^|[\\s;&|(])((/usr)?/bin/)?bao[\\s)]" $string) }}
{{ $value }}: the image has no command bao. Use vault
{{- end -}}

{{- /* Other addresses, such as a transit seal's, may belong to a real OpenBao. */ -}}
{{- $peers := regexFindAll "(api_addr|cluster_addr|auto_join)\"?\\s*[=:]\\s*\"(\\\\.|[^\"])*" $string -1 | join " " -}}
{{- if regexMatch "Addr$|_(API|CLUSTER)_ADDR$" $value }}{{ $peers = $string }}{{ end -}}
{{- range regexFindAll "[\\w-]*openbao-internal\\b" $peers -1 -}}
{{- if ne . $service }}
{{ $value }}: names the Service {{ . }}, but this release has {{ $service }}. Set fullnameOverride={{ trimSuffix "-internal" . }} before you install, or correct the address
{{- end -}}
{{- end -}}
{{- if and (contains "app.kubernetes.io/name=openbao" $peers) (not (hasPrefix "openbao" (include "vault.name" $.root))) }}
{{ $value }}: auto_join selects OpenBao's pods. Remove the retry_join block, and the chart adds its own
{{- end -}}
{{- end -}}
{{- end -}}
