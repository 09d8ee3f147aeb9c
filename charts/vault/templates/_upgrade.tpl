{{/*
Refuses an upgrade that would lose the servers, their quorum, TLS or a seal, unless a value asks for that. Each check prints one loss per line.

The checks read the live objects, so they also cover failed upgrades. Under helm template and Argo CD, they find nothing: see _guard.tpl.
A forbidden lookup fails the upgrade, so an ordinary upgrade reads only objects that Helm must read anyway.
*/}}
{{- define "vault.upgrade.checks" -}}
{{- if include "strongroom.upgrade.unconfirmed" . -}}
  {{- if include "vault.upgrade.mayHaveServers" . -}}
    {{- include "strongroom.upgrade.refuse" (dict "losses" (include "vault.upgrade.losses" .) "root" .) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* The owner of a release without servers may lack the right to read StatefulSets. So this asks for a kind that the release still has. */}}
{{- define "vault.upgrade.mayHaveServers" -}}
{{- $namespace := include "vault.namespace" . -}}
{{- if include "vault.runs" . -}}true
{{- else if include "vault.on" (dict "switch" .Values.injector.enabled "root" .) -}}
  {{- if lookup "v1" "Service" $namespace (printf "%s-internal" (include "vault.fullname" .)) }}true{{ end -}}
{{- else -}}
  {{- $account := lookup "v1" "ServiceAccount" $namespace (include "vault.serviceAccount.name" .) -}}
  {{- if and $account (not (include "vault.externalAddr" .)) }}true{{ end -}}
{{- end -}}
{{- end -}}

{{- define "vault.upgrade.losses" -}}
{{- $namespace := include "vault.namespace" . -}}
{{- $name := include "vault.fullname" . -}}
{{- $statefulSet := lookup "apps/v1" "StatefulSet" $namespace $name -}}
{{- $container := dig "spec" "template" "spec" "containers" (list dict) $statefulSet | first -}}
{{- $script := join " " $container.args -}}

{{- if not (contains "vault server -dev" $script) -}}
  {{- /* Either object may be missing. For example, users delete the StatefulSet to enlarge its claims. */ -}}
  {{- $files := (lookup "v1" "ConfigMap" $namespace (printf "%s-config" $name)).data | default dict -}}
  {{- $config := include "vault.upgrade.withoutComments" (get $files "extraconfig-from-values.hcl") -}}
  {{- $live := dict "replicas" (dig "spec" "replicas" 0 $statefulSet) "container" $container "script" $script "config" $config -}}
  {{- $_ := set $live "volumes" (dig "spec" "template" "spec" "volumes" list $statefulSet) -}}
  {{- $with := dict "live" $live "config" (include "vault.upgrade.withoutComments" (include "vault.config" .)) "root" . -}}

  {{- $wasRecommended := hasKey $files "recovery-kit.yaml" -}}
  {{- if not $files }}{{ $wasRecommended = contains `"/vault/recovery"` (toJson $container.volumeMounts) }}{{ end -}}

  {{- if not (or $statefulSet $files) -}}
    {{- if include "vault.runs" . }}{{ include "vault.upgrade.newServers" . }}{{ end -}}
  {{- else if and $wasRecommended (not .Values.recommended) -}}
    {{- if not (include "strongroom.upgrade.isExplicit" (list . "recommended")) }}
drop recommended=true, which provides Raft, TLS and the seals (if intended, set recommended=false)
    {{- end -}}
  {{- else if not (include "vault.runs" .) -}}
    {{- if ne (toString .Values.server.enabled) "false" }}
remove all servers (if intended, set server.enabled=false)
    {{- end -}}
  {{- else if eq (include "vault.mode" .) "dev" }}
replace the servers with an empty development server
  {{- else -}}
    {{- include "vault.upgrade.quorum" $with -}}
    {{- include "vault.upgrade.dataVolume" $with -}}
    {{- include "vault.upgrade.tls" $with -}}
    {{- include "vault.upgrade.seals" $with -}}
    {{- include "vault.upgrade.inputs" $with -}}
  {{- end -}}

  {{- if include "vault.runs" . }}{{ include "vault.upgrade.trial" $with }}{{ end -}}
{{- end -}}
{{- end -}}

{{- define "vault.upgrade.withoutComments" -}}
{{- regexReplaceAll `("(?:\\.|[^"\\\n])*")|#.*|//.*|(?s:/\*.*?\*/)` . "${1}" -}}
{{- end -}}

{{/* No server has the new name. The release's servers have another name or namespace, or it has none, or its installation failed. */}}
{{- define "vault.upgrade.newServers" -}}
{{- $namespace := include "vault.namespace" . -}}
{{- $name := include "vault.fullname" . -}}
{{- $status := include "strongroom.upgrade.lastStatus" . -}}
{{- $retriesInstall := and (eq $status "failed") (eq (int .Release.Revision) 2) -}}

{{- if and (eq $status "deployed") (ne (toString .Values.server.enabled) "true") }}
start new servers named {{ $namespace }}/{{ $name }} (check nameOverride, fullnameOverride, global.namespace, global.externalVaultAddr and server.enabled)
{{- else if not $retriesInstall -}}
  {{- range (lookup "apps/v1" "StatefulSet" $namespace "").items -}}
    {{- $isOwned := eq (dig "annotations" "meta.helm.sh/release-name" "" .metadata) $.Release.Name -}}
    {{- if and $isOwned (contains "storageconfig.hcl" (toJson .spec.template.spec.containers)) }}
replace the servers {{ .metadata.name }} with new servers named {{ $name }} (check nameOverride and fullnameOverride)
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* The checks below take dict "live" … "config" (the new configuration) "root" $. */}}

{{- define "vault.upgrade.quorum" -}}
{{- $storage := include "vault.config.storage" .config -}}
{{- if and (eq (include "vault.config.storage" .live.config) "raft") (has $storage (list "file" "inmem")) }}
change the storage from raft to {{ $storage }}
{{- end -}}

{{- $replicas := int (include "vault.replicas" .root) -}}
{{- if lt $replicas (int .live.replicas) -}}
  {{- if ne (include "vault.mode" .root) "ha" }}
replace {{ .live.replicas }} servers with one standalone server
  {{- else if not (include "strongroom.upgrade.isExplicit" (list .root "server.ha.replicas")) }}
scale from {{ .live.replicas }} servers to {{ $replicas }} (if intended, set server.ha.replicas={{ $replicas }})
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* Kubernetes protects the chart's claims, but not a data volume from server.volumes. */}}
{{- define "vault.upgrade.dataVolume" -}}
{{- $path := "" -}}
{{- range include "vault.scratch" .root | fromYamlArray }}{{ if eq .name "data" }}{{ $path = clean .mountPath }}{{ end }}{{ end -}}

{{- $name := "" -}}
{{- range .live.container.volumeMounts }}{{ if eq (clean .mountPath) $path }}{{ $name = .name }}{{ end }}{{ end -}}

{{- range .live.volumes -}}
  {{- if and (eq .name $name) (not (hasKey . "emptyDir")) }}
replace the data volume {{ $name }} with an emptyDir (check server.volumes and server.volumeMounts)
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "vault.upgrade.tls" -}}
{{- $port := .live.container.ports | default (list dict) | first -}}
{{- $losesScheme := and (eq (get $port "name") "https") (eq (include "vault.scheme" .root) "http") -}}
{{- $losesCertificate := and (contains "tls_cert_file" .live.config) (not (contains "tls_cert_file" .config)) -}}

{{- if or $losesScheme $losesCertificate -}}
  {{- if not (contains "/vault/tls/tls.crt" .live.config) }}
turn off TLS (check global.tlsDisable and the listener)
  {{- else if not (include "strongroom.upgrade.isExplicit" (list .root "server.tls.enabled")) }}
turn off TLS (if intended, set server.tls.enabled=false)
  {{- end -}}
{{- end -}}

{{- $tls := .root.Values.server.tls -}}
{{- if and $tls.enabled (not $tls.secretName) (contains "/vault/tls/tls.crt" .live.config) -}}
  {{- $default := include "vault.tls.productionSecretName" .root -}}
  {{- range .live.volumes -}}
    {{- $secret := dig "secret" "secretName" $default . -}}
    {{- if and (eq .name "tls") (not (has $secret (list $default (print $default "-trial")))) }}
stop serving the certificate in the Secret {{ $secret }} (if intended, set server.tls.secretName={{ $default }})
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "vault.upgrade.trial" -}}
{{- $wasTrial := regexMatch `\s--?trial(=true)?(\s|$)` .live.script -}}
{{- if not .live.script -}}
  {{- $config := lookup "v1" "ConfigMap" (include "vault.namespace" .root) (printf "%s-config" (include "vault.fullname" .root)) -}}
  {{- $wasTrial = contains "trial mode" (dig "metadata" "annotations" "strongroom/protected" "" $config) -}}
{{- end -}}
{{- if and $wasTrial (not (regexMatch `\s--?trial\b` (include "vault.script" .root))) }}
end the trial (to start production, set server.trial=false)
{{- end -}}
{{- if include "vault.trial.replacesProduction" .root }}
turn servers that may be production into a trial (install the trial on another Kubernetes cluster)
{{- end -}}
{{- end -}}

{{/* Files and variables that the servers would still need, such as a seal's key or a certificate. */}}
{{- define "vault.upgrade.inputs" -}}
{{- $script := include "vault.script" .root -}}
{{- $env := include "vault.env" .root | fromYamlArray -}}

{{- $flag := `-config[= ]+\S+` -}}
{{- if lt (len (regexFindAll $flag $script -1)) (len (regexFindAll $flag .live.script -1)) }}
drop a -config file from server.extraArgs, with any seal that it defines
{{- end -}}

{{- $mounts := list -}}
{{- range include "vault.volumeMounts" .root | fromYamlArray }}{{ $mounts = append $mounts (clean .mountPath | regexQuoteMeta) }}{{ end -}}
{{- range $path := regexFindAll `/[\w./@+-]+` (print .config " " $script " " (toJson $env)) -1 -}}
  {{- if not (regexMatch (printf "^(%s)(/|$)" (join "|" $mounts)) (clean $path)) -}}
    {{- range $.live.container.volumeMounts -}}
      {{- if hasPrefix (print (clean .mountPath) "/") (print (clean $path) "/") }}
remove the volume {{ .name }}, from which the servers read {{ clean $path }}
      {{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{- $names := list -}}
{{- range $env }}{{ $names = append $names .name }}{{ end -}}
{{- $needed := include "vault.upgrade.sealVariables" (dict "config" .config "env" $env) | fromJsonArray -}}
{{- range regexFindAll `env://\w+` .config -1 }}{{ $needed = append $needed (trimPrefix "env://" .) }}{{ end -}}
{{- range .live.container.env -}}
  {{- if and (regexMatch (printf "^(%s)$" (join "|" $needed)) .name) (not (has .name $names)) }}
remove the variable {{ .name }}, which a seal or the configuration reads
  {{- end -}}
{{- end -}}
{{- end -}}
