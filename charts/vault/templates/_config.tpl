{{/* The server's configuration: the user's, and what single values add to it. What the user wrote wins. */}}

{{- define "vault.config" -}}
{{- $mode := include "vault.mode" . -}}
{{- $config := .Values.server.standalone.config -}}
{{- if include "vault.raft" . -}}
  {{- $config = .Values.server.ha.raft.config -}}
{{- else if eq $mode "ha" -}}
  {{- $config = .Values.server.ha.config -}}
{{- end -}}
{{- if and $config (not (kindIs "string" $config)) -}}
  {{- fail "structured server config is not supported, value must be a string: write server.standalone.config, server.ha.config or server.ha.raft.config as HCL or JSON in a block scalar (config: |)" -}}
{{- end -}}
{{- $config = tpl ($config | default "") . -}}
{{- if hasPrefix "{" (trim $config) -}}
{{- include "vault.config.json" (dict "config" (mustFromJson $config) "root" .) -}}
{{- else -}}
{{- include "vault.config.hcl" (dict "config" $config "root" .) -}}
{{- end -}}
{{- end -}}

{{- define "vault.config.hcl" -}}
{{- $config := .config -}}
{{- $tls := .root.Values.server.tls -}}
{{- /* A listener that has a certificate is the user's. Those that have not get one, and lose their tls_disable. */ -}}
{{- if and $tls.enabled (not (regexMatch "(?m)^[ \\t]*tls_cert_file\\b" $config)) -}}
  {{- $config = regexReplaceAll "(?m)^[ \\t]*tls_disable[ \\t]*=.*\\n?" $config "" -}}
  {{- $files := "tls_cert_file = \"/vault/tls/tls.crt\"\n  tls_key_file = \"/vault/tls/tls.key\"" -}}
  {{- $config = regexReplaceAll "(?m)^([ \\t]*listener[ \\t]+\"?tcp\"?[ \\t]*\\{)" $config (printf "${1}\n  %s" $files) -}}
{{- end -}}
{{- if and (include "vault.raft" .root) (not (regexMatch "(?m)^[^#\\n]*\\bretry_join\\b" $config)) -}}
  {{- $blocks := "" -}}
  {{- range (include "vault.config.peers" .root | fromYamlArray) -}}
    {{- $blocks = printf "%s\n  retry_join {" $blocks -}}
    {{- range $key, $value := . -}}
      {{- $blocks = printf "%s\n    %s = %q" $blocks $key $value -}}
    {{- end -}}
    {{- $blocks = printf "%s\n  }" $blocks -}}
  {{- end -}}
  {{- $config = regexReplaceAll "(?m)^([ \\t]*storage[ \\t]+\"?raft\"?[ \\t]*\\{)" $config (printf "${1}%s\n" $blocks) -}}
{{- end -}}
{{- $config = trim $config -}}
{{- with include "vault.seals.hcl" .root | trim -}}
  {{- if regexMatch "(?m)^[ \\t]*(seal[ \\t]|enable_multiseal\\b)" (regexReplaceAll "seal[ \\t]+\"?peer\\b" $config "") -}}
    {{- fail "The configuration has its own seal block or enable_multiseal, but server.seals or recommended is set. Move all seals to server.seals" -}}
  {{- end -}}
  {{- $config = printf "%s\n\n%s" $config . -}}
{{- end -}}
{{- with .root.Values.server.peerUnseal -}}
  {{- if and .enabled (not (regexMatch "(?m)^[ \\t]*seal[ \\t]+\"?peer\\b" $config)) -}}
    {{- $config = printf "%s\n\nseal \"peer\" {\n  token_path = %q\n  audience = %q\n}" $config "/var/run/secrets/peer/token" .audience -}}
  {{- end -}}
{{- end -}}
{{- if include "vault.restore.on" .root -}}
  {{- if regexMatch "(?m)^[ \\t]*restore[ \\t]" $config }}{{ fail "server.restore.url is set, and the configuration has its own restore block. Remove one of them" }}{{ end -}}
  {{- $config = printf "%s\n\n%s" $config (include "vault.restore.hcl" .root) -}}
{{- end -}}
{{- with .root.Values.server.initialize -}}
  {{- $config = printf "%s\n\n%s" $config (trim .) -}}
{{- end -}}
{{- if .root.Values.recommended -}}
  {{- $config = printf "%s\n\n%s" $config (include "vault.recommended.hcl" (dict "config" $config "root" .root)) -}}
{{- end -}}
{{- if include "vault.expose.on" .root -}}
  {{- $config = printf "%s\n\n%s" $config (include "vault.expose.hcl" .root) -}}
{{- end -}}
{{- if not (regexMatch "(?m)^[ \\t]*disable_mlock\\b" $config) -}}
  {{- $config = printf "%s\ndisable_mlock = true" $config | trim -}}
{{- end -}}
{{- $config -}}
{{- end -}}

{{- define "vault.config.json" -}}
{{- $config := .config -}}
{{- if not (hasKey $config "disable_mlock") }}{{ $_ := set $config "disable_mlock" true }}{{ end -}}
{{- if and .root.Values.server.tls.enabled (not (contains "tls_cert_file" (toJson $config))) -}}
  {{- fail "server.tls.enabled with a configuration in JSON: set \"tls_cert_file\": \"/vault/tls/tls.crt\" and \"tls_key_file\": \"/vault/tls/tls.key\" in the listener, or write the configuration in HCL" -}}
{{- end -}}
{{- if .root.Values.server.initialize -}}
  {{- fail "server.initialize with a configuration in JSON: add \"initialize\" to the JSON, or write the configuration in HCL" -}}
{{- end -}}
{{- if .root.Values.server.seals -}}
  {{- fail "server.seals with a configuration in JSON: add the seals to the JSON, or write the configuration in HCL" -}}
{{- end -}}
{{- $raft := dig "storage" "raft" dict $config -}}
{{- if and (include "vault.raft" .root) (kindIs "map" $raft) (not (hasKey $raft "retry_join")) -}}
  {{- $_ := set $raft "retry_join" (include "vault.config.peers" .root | fromYamlArray) -}}
{{- end -}}
{{- with .root.Values.server.peerUnseal -}}
  {{- if and .enabled (not (hasKey $config "seal")) -}}
    {{- $_ := set $config "seal" (dict "peer" (dict "token_path" "/var/run/secrets/peer/token" "audience" .audience)) -}}
  {{- end -}}
{{- end -}}
{{- if include "vault.restore.on" .root -}}
  {{- if hasKey $config "restore" }}{{ fail "server.restore.url is set, and the configuration has its own \"restore\". Remove one of them" }}{{ end -}}
  {{- $_ := set $config "restore" (dict "aws-s3" (include "vault.restore.settings" .root | fromJson)) -}}
{{- end -}}
{{- toJson $config -}}
{{- end -}}

{{/* The servers that a new one asks to let it in, as a YAML list of retry_join's keys. */}}
{{- define "vault.config.peers" -}}
{{- $full := include "vault.fullname" . -}}
{{- range until (int (include "vault.replicas" .)) }}
- leader_api_addr: {{ include "vault.scheme" $ }}://{{ $full }}-{{ . }}.{{ $full }}-internal:8200
  {{- if $.Values.server.tls.enabled }}
  leader_ca_cert_file: /vault/tls/ca.crt
  {{- end }}
{{- end }}
{{- end -}}

{{/* The type of storage in a server's configuration, in HCL or JSON. */}}
{{- define "vault.config.storage" -}}
{{- regexFind "(?m)(^[ \\t]*storage[ \\t]+\"?|\"storage\"\\s*:[\\s\\[{]*\")\\w+" . | regexFind "\\w+$" -}}
{{- end -}}

{{/* The first seal in a configuration whose type matches a regular expression: dict "config" … "types" …. */}}
{{- define "vault.config.seal" -}}
{{- regexFind (printf "(?m)(^[ \\t]*seal[ \\t]+\"?|\"seal\"\\s*:[\\s\\[{]*\")(%s)" .types) .config | regexFind "\\w+$" -}}
{{- end -}}

{{/* "true" if the servers share an auto seal, with which a new one joins without key shares. A TPM is not shared. */}}
{{- define "vault.config.autoSeal" -}}
{{- $config := include "vault.config" . -}}
{{- if include "vault.config.seal" (dict "config" $config "types" "static|transit|\\w*(kms|kmip|keyvault|pkcs11)") -}}true{{- end -}}
{{- end -}}

{{/* "true" if a new cluster serves without anybody's help: it has initialize blocks and an auto seal. */}}
{{- define "vault.config.selfInitializing" -}}
{{- $config := include "vault.config" . -}}
{{- if and (regexMatch "(?m)^[ \\t]*initialize[ \\t]|\"initialize\"\\s*:" $config) (include "vault.config.autoSeal" .) -}}true{{- end -}}
{{- end -}}

{{/* Refuses a configuration for Vault with which the servers would not start. */}}
{{- define "vault.config.checks" -}}
{{- if has (include "vault.mode" .) (list "ha" "standalone") -}}
{{- $config := regexReplaceAll "(?ms)^[ \\t]*/\\*.*?\\*/" (include "vault.config" .) "" -}}{{- /* without block comments */ -}}
{{- $missing := "(alicloud|oci|ovhcloud|huaweicloud|tencentcloud)kms|kmip" -}}
{{- $variable := get (.Values.server.extraEnvironmentVars | default dict) "VAULT_SEAL_TYPE" | toString | regexFind $missing -}}
{{- with include "vault.config.seal" (dict "config" $config "types" $missing) | default $variable -}}
  {{- if not (regexMatch (printf "\\bplugin\\b[\\s\"\\[{:]*kms[\\s\"\\[{:]*%s\\b" .) $config) -}}
    {{- fail (printf "Strongroom has no seal %q, so its servers would not start. Add a KMS plugin for this seal (docs/operations/auto-unseal.md), or see the section Auto-unseal in docs/guides/coming-from-vault.md" .) -}}
  {{- end -}}
{{- end -}}
{{- if regexMatch "(?m)^[ \\t]*ha_storage\\b|\"ha_storage\"\\s*:" $config -}}
  {{- fail "Strongroom has no ha_storage, so its servers would not start. Remove the block: storage raft provides high availability" -}}
{{- end -}}
{{- $storage := include "vault.config.storage" $config -}}
{{- if not (has $storage (list "" "raft" "file" "inmem")) -}}
  {{- fail (printf "Strongroom has no storage %q, so its servers would not start. Use raft storage. A single server can also use file storage. To move Vault's data, see docs/guides/coming-from-vault.md" $storage) -}}
{{- end -}}
{{- if has $storage (list "raft" "file") }}{{ include "vault.config.checkVolume" (dict "config" $config "root" .) }}{{ end -}}
{{- end -}}
{{- end -}}

{{/* High availability without server.ha.raft.enabled gets no claim, so the data directory is an emptyDir: dict "config" … "root" $. */}}
{{- define "vault.config.checkVolume" -}}
{{- $server := .root.Values.server -}}
{{- $directory := trimSuffix "/" $server.dataStorage.mountPath -}}
{{- $used := regexMatch (printf "\\bpath\"?\\s*[=:]\\s*\"%s[/\"]" (regexQuoteMeta $directory)) .config -}}
{{- $mounted := include "vault.persistent" (dict "storage" "data" "root" .root) -}}
{{- range $server.volumeMounts }}{{ if hasPrefix (print $directory "/") (print .mountPath "/") }}{{ $mounted = true }}{{ end }}{{ end -}}
{{- if and $used (not $mounted) (eq (toString $server.dataStorage.enabled) "true") -}}
  {{- fail (printf "server.ha.config stores data in %s, which is lost when a pod is replaced. The chart creates volumes only with server.ha.raft.enabled=true. Set that value, and move the configuration to server.ha.raft.config. If the servers have data, save a snapshot first. To run without volumes, set server.dataStorage.enabled=false" $directory) -}}
{{- end -}}
{{- end -}}

{{/*
The annotation that changes with the configuration. It is always computed for three servers: if retry_join changed it,
a rolling update would restart the remaining servers while the others leave.
*/}}
{{- define "vault.config.checksum" -}}
{{- if and .Values.server.includeConfigAnnotation (ne (include "vault.mode" .) "dev") -}}
{{- $ha := .Values.server.ha -}}
{{- $replicas := $ha.replicas -}}
{{- $_ := set $ha "replicas" 3 -}}
vault.hashicorp.com/config-checksum: {{ include "vault.config" . | sha256sum }}
{{- $_ := set $ha "replicas" $replicas -}}
{{- end -}}
{{- end -}}
