{{/* Warnings about the values, one per line. NOTES.txt and warnings-configmap.yaml show them. */}}
{{- define "vault.warnings" -}}
{{- $open := list "server.route.tls" "server.httproute.matches" "injector.startupProbe" "injector.readinessProbe" "injector.livenessProbe" -}}
{{- $rules := print (include "vault.warnings.unsupported" .) (include "vault.warnings.mode" .) (include "vault.warnings.network" .) (include "vault.warnings.overridden" .) -}}
{{- include "strongroom.values.ignored" (dict "rules" $rules "implicit" (include "vault.warnings.implicit" .) "open" $open "root" .) -}}
{{- include "strongroom.image.warnings" (dict "images" (include "vault.images" .) "name" "strongroom" "root" .) -}}
{{- include "vault.openbao.warnings" . -}}
{{- if and (include "vault.restore.on" .) .Values.server.restore.at }}
server.restore.at: remove this value after the restore. Otherwise the next restore ignores all newer snapshots
{{- end -}}
{{- if and (include "vault.restore.on" .) (regexMatch "\\.snap/*$" (toString .Values.server.restore.url)) }}
server.restore.url: names a single snapshot. After the restore, {{ if .Values.recommended }}remove this value{{ else }}set the URL to the prefix that holds the snapshots{{ end }}. Otherwise the next restore ignores all newer snapshots
{{- end -}}
{{- if include "vault.recommended.noLabels" . }}
recommended: Kubernetes {{ .Capabilities.KubeVersion.Version }} cannot limit the servers to changing labels, so they may not label their pods. The active and standby Services select every ready server. Upgrade to Kubernetes 1.30, or pass --kube-version to helm template
{{- end -}}
{{- $monitor := .Values.serverTelemetry.serviceMonitor -}}
{{- if and (include "vault.alerts.groups" .) (or $monitor.enabled .Values.global.serverTelemetry.prometheusOperator) (not $monitor.authorization) -}}
{{- if not (regexMatch "(?m)^([^#\\n]*|\\{.*)unauthenticated_metrics_access\\W+[tT1]" (include "vault.config" .)) }}
serverTelemetry.serviceMonitor.authorization: is not set, and no listener sets unauthenticated_metrics_access, so the servers refuse every scrape. See docs/operations/monitoring.md
{{- end -}}
{{- end -}}
{{- if and (include "vault.injector.offByDefault" .) (include "vault.externalAddr" .) (not (include "vault.csi.on" .)) (not .Values.csi.driver.enabled) }}
injector.enabled: is not set, so this release has neither a server nor an injector. HashiCorp's chart runs an injector by default. Set injector.enabled=true to run an injector, or false to silence this warning
{{- end -}}
{{- end -}}

{{/* "true" if there is no injector only because injector.enabled is not set. HashiCorp's chart would run one. */}}
{{- define "vault.injector.offByDefault" -}}
{{- if and (eq (toString .Values.injector.enabled) "") .Values.global.enabled (not (include "vault.injector.on" .)) }}true{{ end -}}
{{- end -}}

{{/* The values that values.yaml mentions only in comments, and the defaults of those that only HashiCorp's chart has. */}}
{{- define "vault.warnings.implicit" -}}
nameOverride: ""
fullnameOverride: ""
global: {psp: {enable: false}}
injector: {uid: 0, gid: 0}
csi: {agent: {enabled: false}}
server:
  uid: 0
  gid: 0
  enterpriseLicense: {secretKey: license}
  readinessProbe: {path: ""}
  ha: {raft: {redundancyZones: {enabled: false}}}
  service: {type: "", clusterIP: "", loadBalancerSourceRanges: [], nodePort: 0, activeNodePort: 0, standbyNodePort: 0, active: {type: ""}, standby: {type: ""}}
ui: {loadBalancerIP: "", loadBalancerSourceRanges: []}
{{- end -}}

{{/* The following templates are the rules of strongroom.values.ignored. */}}

{{- define "vault.warnings.unsupported" }}
global.psp: Kubernetes 1.25 removed PodSecurityPolicy. The servers and the injector satisfy the restricted Pod Security profile
server.enterpriseLicense: Strongroom needs no licence
server.image.registry injector.image.registry injector.agentImage.registry csi.image.registry: this chart expects the registry at the start of the repository. Without one, images come from Docker Hub
global.externalBaoAddr injector.externalBaoAddr: this chart calls it global.externalVaultAddr
snapshotAgent: this chart has no snapshot agent. Let the servers take the snapshots: see docs/operations/backup.md
server.configAnnotation: this chart calls it server.includeConfigAnnotation
server.gateway: this chart has only server.httproute
server.service.headless: this chart calls it server.service.internal
ui.activeOpenbaoPodOnly: this chart calls it ui.activeVaultPodOnly
server.ha.raft.redundancyZones: Strongroom has no redundancy zones. Spread the servers over zones with server.topologySpreadConstraints
{{- if include "vault.csi.on" . }}
csi.agent: the provider renews leases itself, without an agent
{{- else }}
csi.agent: csi.enabled is false
{{- end }}
{{- if include "vault.injector.offByDefault" . }}
{{ without (keys .Values.injector) "externalVaultAddr" | sortAlpha | join " injector." | print "injector." }}: the injector is off by default, unlike in HashiCorp's chart. Set injector.enabled=true, or annotated pods will start without their secrets
{{- end }}
injector.leaderElector: the injector's replicas need no leader
{{- end -}}

{{- define "vault.warnings.mode" -}}
{{- $mode := include "vault.mode" . -}}
{{- $server := .Values.server -}}
{{- if eq $mode "external" }}
server.dev.enabled server.ha.enabled server.ingress.enabled server.route.enabled server.httproute.enabled server.networkPolicy.enabled server.initialize server.restore server.seals server.tpm ui.enabled serverTelemetry global.serverTelemetry: this release has no server when global.externalVaultAddr is set
{{- else if eq $mode "dev" }}
server.ha.enabled server.ha.raft server.ha.config server.standalone.config server.initialize server.seals server.tpm.privileged server.restore.url server.restore.at server.restore.clusterId server.dataStorage server.auditStorage server.affinity server.topologySpreadConstraints server.tolerations server.nodeSelector: server.dev.enabled is true
{{- else if eq $mode "standalone" }}
server.ha.replicas server.ha.raft server.ha.config server.ha.disruptionBudget.maxUnavailable ui.activeVaultPodOnly: server.ha.enabled is false
{{- else if include "vault.raft" . }}
server.standalone.config server.ha.config: servers with Raft use server.ha.raft.config
{{- else if eq $mode "ha" }}
server.standalone.config server.ha.raft server.dataStorage: servers without server.ha.raft.enabled use server.ha.config, and get no data volume
{{- end }}
{{- if not $server.serviceAccount.create }}
server.serviceAccount.createSecret server.serviceAccount.annotations server.serviceAccount.extraLabels: server.serviceAccount.create is false
{{- end }}
{{- if not (or .Values.serverTelemetry.prometheusRules.rules (include "vault.alerts.groups" .)) }}
serverTelemetry.prometheusRules.enabled: serverTelemetry.prometheusRules.rules is empty and no built-in alert applies
{{- end }}
{{- end -}}

{{- define "vault.warnings.network" -}}
{{- $service := .Values.server.service -}}
{{- $external := list "NodePort" "LoadBalancer" -}}
{{- if .Values.global.openshift }}
server.ingress.enabled: global.openshift is true. Use server.route
server.hostNetwork: global.openshift is true
{{- else }}
server.route.enabled server.serviceCA.enabled: global.openshift is false
{{- end }}
{{- if not .Values.server.expose.host }}
server.expose: server.expose.host is not set
{{- end }}
{{- if not .Values.server.networkPolicy.enabled }}
server.networkPolicy.ingress server.networkPolicy.egress: server.networkPolicy.enabled is false
{{- end }}
{{- if not (has $service.type $external) }}
server.service.nodePort: server.service.type is not NodePort or LoadBalancer
{{- end }}
{{- range $name := list "active" "standby" }}
{{- if not (has ((get $service $name).type | default (eq (toString $service.type) "NodePort" | ternary "NodePort" "")) $external) }}
server.service.{{ $name }}NodePort: server.service.{{ $name }}.type is not NodePort or LoadBalancer
{{- end }}
{{- end }}
{{- if not (has "LoadBalancer" (list $service.type $service.active.type $service.standby.type)) }}
server.service.loadBalancerSourceRanges: no Service of the servers is a LoadBalancer
{{- end }}
{{- if not (has .Values.ui.serviceType $external) }}
ui.serviceNodePort ui.externalTrafficPolicy: ui.serviceType is not NodePort or LoadBalancer
{{- end }}
{{- if ne .Values.ui.serviceType "LoadBalancer" }}
ui.loadBalancerIP ui.loadBalancerSourceRanges: ui.serviceType is not LoadBalancer
{{- end }}
{{- end -}}

{{- define "vault.warnings.overridden" -}}
{{- $injector := .Values.injector -}}
{{- if .Values.global.externalVaultAddr }}
injector.externalVaultAddr: global.externalVaultAddr takes precedence
{{- end }}
{{- range $name := list "failurePolicy" "namespaceSelector" }}
{{- if get $injector.webhook $name }}
injector.{{ $name }}: injector.webhook.{{ $name }} takes precedence
{{- end }}
{{- end }}
{{- if include "vault.injector.hasBothObjectSelectors" . }}
injector.objectSelector: injector.webhook.objectSelector takes precedence
{{- end }}
{{- if not $injector.certs.secretName }}
injector.certs.certName injector.certs.keyName: injector.certs.secretName is empty
{{- end }}
{{- if $injector.securityContext.pod }}
injector.uid injector.gid: injector.securityContext.pod takes precedence
{{- end }}
{{- if .Values.server.statefulSet.securityContext.pod }}
server.uid server.gid: server.statefulSet.securityContext.pod takes precedence
{{- end }}
{{- if .Values.global.openshift }}
server.uid server.gid injector.uid injector.gid: OpenShift assigns the IDs
{{- end }}
{{- if .Values.server.preStop }}
server.preStopSleepSeconds: server.preStop takes precedence
{{- end }}
{{- if .Values.server.livenessProbe.execCommand }}
server.livenessProbe.path server.livenessProbe.port: server.livenessProbe.execCommand takes precedence
{{- end }}
{{- end -}}
