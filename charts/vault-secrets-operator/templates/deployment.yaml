{{- include "vso.defaults" . -}}
{{- include "vso.checks" . }}
{{- include "vso.upgrade.checks" . }}
{{- $manager := .Values.controller.manager }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "vso.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "vso.labels" . | nindent 4 }}
    {{- with .Values.controller.extraLabels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- if .Values.recommended }}
  annotations:
    strongroom/recommended: "true"
  {{- end }}
spec:
  replicas: {{ .Values.controller.replicas }}
  {{- with .Values.controller.strategy }}
  strategy:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  selector:
    matchLabels:
      {{- include "vso.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "vso.labels" . | nindent 8 }}
        {{- with .Values.controller.extraLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        kubectl.kubernetes.io/default-container: manager
        {{- with .Values.controller.annotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "vso.serviceAccount" . }}
      terminationGracePeriodSeconds: {{ .Values.controller.terminationGracePeriodSeconds }}
      {{- with .Values.controller.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with .Values.controller.podSecurityContext }}
      securityContext:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.controller.hostAliases }}
      hostAliases:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.controller.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.controller.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- range . }}
        {{- /* A constraint without a selector counts no pods. */}}
        {{- $default := dict "labelSelector" (dict "matchLabels" (include "vso.selector" $ | fromYaml)) }}
        {{- list (empty .labelSelector | ternary (merge $default .) .) | toYaml | nindent 8 }}
        {{- end }}
      {{- end }}
      {{- with $manager.volumes }}
      volumes:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with include "vso.placement" . | trim }}
      {{- . | nindent 6 }}
      {{- end }}
      containers:
        - name: manager
          image: {{ include "vso.image" . | quote }}
          imagePullPolicy: {{ $manager.image.pullPolicy }}
          args:
            - --metrics-bind-address=:8080
            - --health-probe-bind-address=:8081
            - --leader-elect
            - --leader-election-id={{ include "vso.fullname" . }}
            {{- if and (eq (int .Values.controller.replicas) 1) (le (int .Values.controller.shards) 1) }}
            {{- /* Nobody waits for a single replica's place: it outlasts a restart of the API server of up to 20 s. */}}
            - --leader-election-lease-duration=30s
            {{- end }}
            - --log-level={{ has $manager.logging.level (list "debug-extended" "trace") | ternary "debug" $manager.logging.level }}
            - --log-format={{ $manager.logging.format }}
            {{- if gt (int .Values.controller.shards) 1 }}
            - --shards={{ int .Values.controller.shards }}
            - --replicas={{ .Values.controller.replicas }}
            {{- end }}
            {{- with .Values.watchNamespaces }}
            - --watch-namespaces={{ join "," . }}
            {{- end }}
            {{- if ($manager.globalVaultAuthOptions).allowDefaultGlobals }}
            - --global-vault-auth-options=allow-default-globals
            {{- end }}
            {{- if ($manager.globalTransformationOptions).excludeRaw }}
            - --global-transformation-options=exclude-raw
            {{- end }}
            {{- range $manager.extraEnv }}
            {{- if and (eq (toString .name) "VSO_GLOBAL_TRANSFORMATION_OPTIONS") (or .value .valueFrom) }}
            - --global-transformation-options=$(VSO_GLOBAL_TRANSFORMATION_OPTIONS)
            {{- end }}
            {{- end }}
            {{- if .Values.configResources.enabled }}
            - --config-resources
            {{- end }}
            {{- with .Values.serverTLSSecret | default (.Values.recommended | ternary "vault/vault-tls" "") }}
            {{- if and $.Values.watchNamespaces (not (has (dir .) $.Values.watchNamespaces)) }}
            {{- fail (printf "watchNamespaces: the operator must read the servers' CA from the Secret %s. Add %s to watchNamespaces" . (dir .)) }}
            {{- end }}
            - --server-tls-secret={{ . }}
            {{- end }}
            {{- with $manager.reportAs }}
            - {{ printf "--report-as=%s" . | quote }}
            {{- end }}
            {{- with $manager.maxConcurrentReconciles }}
            - --concurrency={{ int . }}
            {{- end }}
            {{- with $manager.kubeClient.qps }}
            - --kube-client-qps={{ . }}
            {{- end }}
            {{- with $manager.kubeClient.burst }}
            - --kube-client-burst={{ int . }}
            {{- end }}
            {{- with $manager.extraArgs }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- if or .Values.recommended $manager.extraEnv }}
          env:
            {{- if .Values.recommended }}
            - name: STRONGROOM_APPS_ROLE
              value: "true"
            - name: STRONGROOM_REPORT_OWN_SERVER
              value: "true"
            {{- end }}
            {{- with $manager.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- end }}
          {{- with $manager.volumeMounts }}
          volumeMounts:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - name: http
              containerPort: 8080
              protocol: TCP
            - name: health
              containerPort: 8081
              protocol: TCP
          livenessProbe:
            httpGet:
              path: /healthz
              port: health
            initialDelaySeconds: 15
            periodSeconds: 20
          readinessProbe:
            httpGet:
              path: /readyz
              port: health
            periodSeconds: 5
          {{- with $manager.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- with .Values.controller.securityContext }}
          securityContext:
            {{- toYaml . | nindent 12 }}
          {{- end }}
