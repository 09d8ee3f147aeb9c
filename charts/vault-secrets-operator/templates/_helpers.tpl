{{/* What everything is named after: vault-secrets-operator when the release is called so. */}}
{{- define "vso.fullname" -}}
{{- $name := default .Chart.Name .Values.nameOverride -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride | trunc 63 | trimSuffix "-" -}}
{{- else if contains $name .Release.Name -}}
{{- .Release.Name | trunc 63 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name $name | trunc 63 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}

{{/* A name with a suffix, which a long name makes room for: (list . "suffix"). */}}
{{- define "vso.named" -}}
{{- $suffix := index . 1 -}}
{{- $name := include "vso.fullname" (index . 0) -}}
{{- printf "%s-%s" ($name | trunc (sub 62 (len $suffix) | int) | trimSuffix "-") $suffix -}}
{{- end -}}

{{- define "vso.serviceAccount" -}}
{{- if .Values.controller.serviceAccount.name -}}
{{- .Values.controller.serviceAccount.name -}}
{{- else if .Values.controller.serviceAccount.create -}}
{{- include "vso.named" (list . "controller-manager") -}}
{{- else -}}
default
{{- end -}}
{{- end -}}

{{- define "vso.selector" -}}
app.kubernetes.io/name: {{ default .Chart.Name .Values.nameOverride | trunc 63 | trimSuffix "-" }}
app.kubernetes.io/instance: {{ .Release.Name }}
control-plane: controller-manager
{{- end -}}

{{/* Labels of the operator's own objects. */}}
{{- define "vso.labels" -}}
{{ include "vso.selector" . }}
{{ include "vso.commonLabels" . }}
{{- end -}}

{{- define "vso.commonLabels" -}}
app.kubernetes.io/component: controller-manager
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimSuffix "-" }}
{{- end -}}

{{/* Labels of what hooks and tests run: not those by which the operator's pods are selected. */}}
{{- define "vso.hookLabels" -}}
app.kubernetes.io/name: {{ printf "%s-hook" (default .Chart.Name .Values.nameOverride | trunc 58) }}
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{- define "vso.image" -}}
{{- include "strongroom.image" (get (include "vso.images" . | fromYaml) "controller.manager.image") -}}
{{- end -}}

{{/* Where the pods of the operator, of hooks and of tests run, and from where their image comes. */}}
{{- define "vso.placement" -}}
{{- with .Values.controller.imagePullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ if kindIs "string" . }}{{ . }}{{ else }}{{ .name }}{{ end }}
  {{- end }}
{{- end }}
{{- with .Values.controller.nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.controller.tolerations }}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{/* The rules of config/rbac/role.yaml that hold in the namespaces whose resources are served. A test compares them. */}}
{{- define "vso.rules" -}}
- apiGroups: [""]
  resources: [configmaps, secrets]
  verbs: [create, delete, get, list, patch, watch]
- apiGroups: [""]
  resources: [events]
  verbs: [create, patch]
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get, list, watch]
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get]
- apiGroups: [""]
  resources: [pods]
  verbs: [list, watch]
- apiGroups: [""]
  resources: [serviceaccounts/token]
  {{- with .Values.controller.rbac.serviceAccountNames }}
  resourceNames:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  verbs: [create]
- apiGroups: [apps]
  resources: [daemonsets, deployments, statefulsets]
  verbs: [get, list, patch, watch]
- apiGroups: [argoproj.io]
  resources: [rollouts]
  verbs: [get, list, patch]
- apiGroups: [batch]
  resources: [cronjobs]
  verbs: [list, watch]
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [create, patch, update]
- apiGroups: [secrets.hashicorp.com]
  resources: [secrettransformations, vaultauthglobals, vaultauths, vaultconnections]
  verbs: [get, list, patch, watch]
- apiGroups: [secrets.hashicorp.com]
  resources: [vaultdynamicsecrets, vaultpkisecrets, vaultpushsecrets, vaultsecrets, vaultstaticsecrets]
  verbs: [get, list, patch, watch]
- apiGroups: [secrets.hashicorp.com]
  resources:
    - secrettransformations/status
    - vaultauthglobals/status
    - vaultauths/status
    - vaultconnections/status
    - vaultdynamicsecrets/status
    - vaultpkisecrets/status
    - vaultpushsecrets/status
    - vaultsecrets/status
    - vaultstaticsecrets/status
  verbs: [get, patch, update]
- apiGroups: [secrets.hashicorp.com]
  resources: [vaultdynamicsecrets/finalizers, vaultpkisecrets/finalizers, vaultpushsecrets/finalizers, vaultsecrets/finalizers, vaultstaticsecrets/finalizers]
  verbs: [update]
{{- if .Values.configResources.enabled }}
- apiGroups: [secrets.hashicorp.com]
  resources: [vaultauthroles, vaultconfigs, vaultpolicies]
  verbs: [get, list, patch, watch]
- apiGroups: [secrets.hashicorp.com]
  resources: [vaultauthroles/status, vaultconfigs/status, vaultpolicies/status]
  verbs: [get, patch, update]
{{- end }}
{{- end -}}

{{/* The plurals of some kinds. Takes the root context and their names; * includes the kinds of configResources only while they are on. */}}
{{- define "vso.resources" -}}
{{- $kinds := list "secrettransformation" "vaultauth" "vaultauthglobal" "vaultconnection" "vaultdynamicsecret" "vaultpkisecret" "vaultpushsecret" "vaultsecret" "vaultstaticsecret" -}}
{{- $optional := list "vaultauthrole" "vaultconfig" "vaultpolicy" -}}
{{- $enabled := (index . 0).Values.configResources.enabled -}}
{{- $chosen := list -}}
{{- range index . 1 -}}
{{- if eq . "*" -}}
{{- $chosen = concat $chosen $kinds (ternary $optional list $enabled) -}}
{{- else if has (lower .) (concat $kinds $optional) -}}
{{- $chosen = append $chosen (lower .) -}}
{{- else -}}
{{- fail (printf "controller.rbac.clusterRoleAggregation: this operator has no kind %s; it has SecretTransformation, VaultAuth, VaultAuthGlobal, VaultAuthRole, VaultConfig, VaultConnection, VaultDynamicSecret, VaultPKISecret, VaultPolicy, VaultPushSecret, VaultSecret and VaultStaticSecret" .) -}}
{{- end -}}
{{- end -}}
{{- range $chosen | uniq | sortAlpha }}
- {{ printf "%ss" . | replace "policys" "policies" }}
{{- end -}}
{{- end -}}

{{/* Refuses what cannot work, and says what to do. */}}
{{- define "vso.checks" -}}
{{- if not .Values.watchNamespaces -}}
{{- include "strongroom.values.refuseEmpty" (dict "paths" (list "hooks.upgradeCRDs.enabled") "root" .) -}}
{{- end -}}
{{- include "strongroom.image.check" (dict "images" (include "vso.images" .) "name" "strongroom-operator" "root" .) -}}
{{- if not (has (((.Values.controller.controllerConfigMapYaml).metrics).bindAddress | default ":8080") (list ":8080" "0.0.0.0:8080")) -}}
{{- fail "controller.controllerConfigMapYaml.metrics.bindAddress would not change the address that serves the metrics. Remove the value. To set the address, add --metrics-bind-address to controller.manager.extraArgs" -}}
{{- end -}}
{{- if eq (toString .Values.controller.rbac.enabled) "false" -}}
{{- fail "controller.rbac.enabled: the chart always creates the operator's roles. Limit them with watchNamespaces and controller.rbac.serviceAccountNames" -}}
{{- end -}}
{{- if .Values.csi.enabled -}}
{{- fail "csi.enabled: this chart has no CSI driver. Leave csi.enabled false. Use VaultSecret resources, or set csi.driver.enabled in the vault chart" -}}
{{- end -}}
{{- with .Values.defaultVaultConnection -}}
{{- if and .enabled (not .address) -}}
{{- fail "defaultVaultConnection.address: set the server's address, such as http://vault.vault.svc.cluster.local:8200" -}}
{{- end -}}
{{- end -}}
{{- with .Values.defaultAuthMethod -}}
{{- if .enabled -}}
{{- if not (has .method (list "kubernetes" "jwt" "appRole")) -}}
{{- fail (printf "defaultAuthMethod.method: this operator supports kubernetes, jwt and appRole, but not %s" .method) -}}
{{- end -}}
{{- if and (eq .method "kubernetes") (not .kubernetes.role) (not .vaultAuthGlobalRef.enabled) -}}
{{- fail "defaultAuthMethod.kubernetes.role: set the role to log in with" -}}
{{- end -}}
{{- if and (eq .method "jwt") (not .jwt.role) (not .vaultAuthGlobalRef.enabled) -}}
{{- fail "defaultAuthMethod.jwt.role: set the role to log in with" -}}
{{- end -}}
{{- if and (eq .method "appRole") (not .appRole.roleId) (not .vaultAuthGlobalRef.enabled) -}}
{{- fail "defaultAuthMethod.appRole.roleId: set the role ID to log in with" -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if and .Values.watchNamespaces (or .Values.defaultVaultConnection.enabled .Values.defaultAuthMethod.enabled) (not (has .Release.Namespace .Values.watchNamespaces)) -}}
{{- fail (printf "watchNamespaces: defaultVaultConnection and defaultAuthMethod are created in namespace %s, which the operator would not watch. Add that namespace to watchNamespaces" .Release.Namespace) -}}
{{- end -}}
{{- range .Values.metricsService.ports -}}
{{- if not (has (toString (default .port .targetPort)) (list "http" "8080")) -}}
{{- fail (printf "metricsService.ports: the operator serves its metrics over plain HTTP, so the target port must be http, not %v" (default .port .targetPort)) -}}
{{- end -}}
{{- end -}}
{{- if ne .Values.telemetry.serviceMonitor.scheme "http" -}}
{{- fail "telemetry.serviceMonitor.scheme: the operator's metrics are served only over http; they contain no secrets" -}}
{{- end -}}
{{- end -}}
