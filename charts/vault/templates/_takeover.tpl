{{/*
An upgrade from HashiCorp's chart: docs/guides/coming-from-vault.md#take-over-in-place. Helm detects it by reading the release's objects from the cluster.
helm template and Argo CD cannot, so there server.takeover turns on the checks that need only the values.
*/}}

{{/* The release's StatefulSet as JSON, if another chart wrote it and its servers keep data. Every version of this chart has the same loop in its script. */}}
{{- define "vault.takeover.statefulSet" -}}
{{- if and .Release.IsUpgrade (has (include "vault.mode" .) (list "ha" "standalone")) -}}
{{- with lookup "apps/v1" "StatefulSet" (include "vault.namespace" .) (include "vault.fullname" .) -}}
{{- $script := (first .spec.template.spec.containers).args | default list | join " " -}}
{{- if and (contains "storageconfig.hcl" $script) (not (contains "for name in HOST_IP" $script)) -}}{{ toJson . }}{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The release's injector as JSON, if it is HashiCorp's or was kept from that chart, where it is on by default. */}}
{{- define "vault.takeover.injector" -}}
{{- if .Release.IsUpgrade -}}
{{- with lookup "apps/v1" "Deployment" (include "vault.namespace" .) (include "vault.injector.name" .) -}}
{{- $foreign := has "agent-inject" ((first .spec.template.spec.containers).args | default list) -}}
{{- $kept := dig "annotations" "strongroom/kept" "" .metadata -}}
{{- $owned := eq (dig "annotations" "meta.helm.sh/release-name" "" .metadata) $.Release.Name -}}
{{- if and $owned (or $foreign $kept) -}}{{ toJson . }}{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Refuses values with which the takeover would fail only after Vault's pods are gone. */}}
{{- define "vault.takeover.checks" -}}
{{- $copied := and (contains "vault-k8s" (toString .Values.injector.image.repository)) (hasSuffix "vault-csi-provider" (toString .Values.csi.image.repository)) -}}
{{- if and $copied (include "vault.takeover.statefulSet" .) -}}
  {{- fail "the values contain the defaults of HashiCorp's chart, including HashiCorp's images. Use --reset-then-reuse-values instead of --reuse-values. In a values file, remove server.image, injector.image, injector.agentImage and csi.image" -}}
{{- end -}}
{{- with include "vault.takeover.statefulSet" . -}}
  {{- $with := dict "live" (fromJson .) "root" $ -}}
  {{- include "vault.takeover.checkUnchanged" $with -}}
  {{- include "vault.takeover.checkImage" $with -}}
{{- end -}}
{{- if or .Values.server.takeover (include "vault.takeover.statefulSet" .) -}}
  {{- include "vault.takeover.checkPods" . -}}
  {{- include "vault.takeover.checkServices" . -}}
{{- end -}}
{{- if and .Values.server.takeover (eq (toString .Values.injector.enabled) "") -}}
  {{- fail "server.takeover: HashiCorp's chart runs an injector by default, and this chart does not. Set injector.enabled=true to keep the injector, or false to remove it" -}}
{{- end -}}
{{- end -}}

{{/* With any --set or --values, Helm forgets the release's values. Three servers would become one, or lose TLS. dict "live" … "root" $. */}}
{{- define "vault.takeover.checkUnchanged" -}}
{{- $root := .root -}}
{{- $pod := .live.spec.template.spec -}}
{{- $configMap := lookup "v1" "ConfigMap" (include "vault.namespace" $root) (printf "%s-config" (include "vault.fullname" $root)) -}}
{{- $storage := include "vault.config.storage" (dig "data" "extraconfig-from-values.hcl" "" $configMap) -}}
{{- if not (has $storage (list "" "raft" "file")) -}}
  {{- fail (printf "Vault keeps its data in storage %q, and only raft and file can be taken over in place. Install this chart as a separate release: see docs/guides/coming-from-vault.md" $storage) -}}
{{- end -}}
{{- $facts := list
  (list "the storage" $storage (include "vault.config.storage" (include "vault.config" $root)))
  (list "the number of servers" (toString .live.spec.replicas) (include "vault.replicas" $root))
  (list "the protocol" (first (first $pod.containers).ports).name (include "vault.scheme" $root))
  (list "the service account" $pod.serviceAccountName (include "vault.serviceAccount.name" $root))
  (list "the user ID" (dig "securityContext" "runAsUser" "" $pod | int64) (include "vault.securityContext.pod" $root | fromYaml | dig "securityContext" "runAsUser" "" | int64)) -}}
{{- range (first $pod.containers).volumeMounts -}}
  {{- if eq .name "data" }}{{ $facts = append $facts (list "the data directory" .mountPath $root.Values.server.dataStorage.mountPath) }}{{ end -}}
{{- end -}}
{{- range $facts -}}
  {{- /* A StatefulSet that was scaled to 0, or a configuration from elsewhere, says nothing. */ -}}
  {{- if and (not (has (toString (index . 1)) (list "" "0"))) (ne (toString (index . 1)) (toString (index . 2))) -}}
    {{- fail (printf "this upgrade from HashiCorp's chart would change %s from %v to %v. Use --reset-then-reuse-values to keep the release's values, and change them after the takeover" (index . 0) (index . 1) (index . 2)) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* Values that pin Vault's image or version would run Vault again, or name an image that does not exist. dict "live" … "root" $. */}}
{{- define "vault.takeover.checkImage" -}}
{{- $image := .root.Values.server.image -}}
{{- $old := (first .live.spec.template.spec.containers).image -}}
{{- $hint := printf "Set server.image.repository and server.image.tag to Strongroom's image, whose tag is %s" .root.Chart.AppVersion -}}
{{- if not (contains "strongroom" $old) -}}
  {{- if hasPrefix (printf "%s:" $image.repository) $old -}}
    {{- fail (printf "server.image.repository is still Vault's, %s. %s" $image.repository $hint) -}}
  {{- else if and (hasSuffix (printf ":%v" $image.tag) $old) (ne (toString $image.tag) "latest") -}}
    {{- fail (printf "server.image.tag is still Vault's version, %v. %s" $image.tag $hint) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* Until the takeover, all pods must run at once, although none is initialized or ready. */}}
{{- define "vault.takeover.checkPods" -}}
{{- $server := .Values.server -}}
{{- $path := "/v1/sys/health?standbyok=true&sealedcode=204&uninitcode=204" -}}
{{- if ne (include "vault.updateStrategy" .) "OnDelete" -}}
  {{- fail "a rolling update would start replacing Vault's pods immediately, and Strongroom servers cannot join the remaining Vault servers. Set server.updateStrategyType=OnDelete until the takeover is done" -}}
{{- end -}}
{{- with $server.livenessProbe -}}
  {{- if and .enabled (not .execCommand) (contains "sys/health" .path) (not (and (contains "uninitcode=2" .path) (contains "sealedcode=2" .path))) -}}
    {{- fail (printf "the liveness probe would restart the servers during the takeover. Set server.livenessProbe.path to %q" $path) -}}
  {{- end -}}
{{- end -}}
{{- if and (eq $server.podManagementPolicy "OrderedReady") (gt (int (include "vault.replicas" .)) 1) $server.readinessProbe.enabled -}}
  {{- if not (contains "uninitcode=2" ($server.readinessProbe.path | default "")) -}}
    {{- fail (printf "with server.podManagementPolicy=OrderedReady only the first server would start, and the takeover needs all servers. Set server.readinessProbe.path to %q until the takeover is done" $path) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* HashiCorp's chart gives each Service a load balancer, and this chart only the main one. A released address may never come back. */}}
{{- define "vault.takeover.checkServices" -}}
{{- range $name := list "active" "standby" -}}
  {{- $service := printf "%s-%s" (include "vault.fullname" $) $name -}}
  {{- $type := lookup "v1" "Service" (include "vault.namespace" $) $service | dig "spec" "type" "" -}}
  {{- if and $.Values.server.takeover (eq (include "vault.mode" $) "ha") $.Values.server.service.enabled (get $.Values.server.service $name).enabled -}}
    {{- $type = $type | default (toString $.Values.server.service.type) -}}
  {{- end -}}
  {{- if and (eq $type "LoadBalancer") (not (get $.Values.server.service $name).type) -}}
    {{- fail (printf "the Service %s would lose its load balancer. Set server.service.%s.type=LoadBalancer to keep the load balancer, or ClusterIP to remove it" $service $name) -}}
  {{- end -}}
{{- end -}}
{{- end -}}
