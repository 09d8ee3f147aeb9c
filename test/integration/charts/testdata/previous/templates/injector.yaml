{{- if has (toString .Values.injector.enabled) (list "-" "true") }}
{{- $name := contains "vault" .Release.Name | ternary .Release.Name (printf "%s-vault" .Release.Name) | printf "%s-agent-injector" }}
{{- $selector := dict "app.kubernetes.io/name" "vault-agent-injector" "app.kubernetes.io/instance" .Release.Name "component" "webhook" | toJson }}
apiVersion: v1
kind: ServiceAccount
metadata: {name: {{ $name }}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: {{ $name }}-clusterrole}
rules: [{apiGroups: [admissionregistration.k8s.io], resources: [mutatingwebhookconfigurations], verbs: [get, list, watch, patch]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: {{ $name }}-binding}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name }}-clusterrole}
subjects: [{kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace }}}]
---
apiVersion: v1
kind: Service
metadata: {name: {{ $name }}-svc}
spec:
  ports: [{name: https, port: 443, targetPort: 8080}]
  selector: {{ $selector }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: {{ $name }}}
spec:
  replicas: 1
  selector: {matchLabels: {{ $selector }}}
  template:
    metadata: {labels: {{ $selector }}}
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {labelSelector: {matchLabels: {{ $selector }}}, topologyKey: kubernetes.io/hostname}
      serviceAccountName: {{ $name }}
      securityContext: {runAsNonRoot: true, runAsUser: 100, runAsGroup: 1000, fsGroup: 1000}
      containers:
        - name: sidecar-injector
          image: {{ .Values.injector.image.repository }}:{{ .Values.injector.image.tag }}
          imagePullPolicy: Never
          args: [agent-inject, 2>&1]
          env:
            - {name: AGENT_INJECT_LISTEN, value: ":8080"}
            - {name: AGENT_INJECT_VAULT_IMAGE, value: "{{ .Values.injector.agentImage.repository }}:{{ .Values.injector.agentImage.tag }}"}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
          {{- range list "livenessProbe" "readinessProbe" "startupProbe" }}
          {{ . }}: {httpGet: {path: /health/ready, port: 8080, scheme: HTTPS}}
          {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: {name: {{ $name }}-cfg}
webhooks:
  - name: vault.hashicorp.com
    failurePolicy: Ignore
    matchPolicy: Exact
    sideEffects: None
    timeoutSeconds: 30
    admissionReviewVersions: [v1, v1beta1]
    clientConfig:
      service: {name: {{ $name }}-svc, namespace: {{ .Release.Namespace }}, path: /mutate}
      caBundle: ""
    rules: [{operations: [CREATE], apiGroups: [""], apiVersions: [v1], resources: [pods], scope: Namespaced}]
    objectSelector:
      matchExpressions: [{key: app.kubernetes.io/name, operator: NotIn, values: [vault-agent-injector]}]
{{- end }}
