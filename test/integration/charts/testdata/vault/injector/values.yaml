# The agent injector as a values file for the well-known chart has it, with whatever can be given.
global:
  imagePullSecrets: [registry]
server:
  tls:
    enabled: true
injector:
  enabled: true
  replicas: 2
  metrics:
    enabled: true
  agentImage:
    repository: registry.example.com/strongroom
    tag: "1"
  agentDefaults:
    cpuLimit: ""
    template: json
    templateConfig:
      staticSecretRenderInterval: 30s
  authPath: auth/cluster-a
  logLevel: debug
  logFormat: json
  revokeOnShutdown: true
  webhook:
    failurePolicy: Ignore
    timeoutSeconds: 5
    namespaceSelector:
      matchLabels: {sidecar-injector: enabled}
    annotations: |
      cert-manager.io/inject-ca-from: {{ .Release.Namespace }}/injector-certificate
  certs:
    secretName: injector-tls
  resources:
    requests: {memory: 64Mi, cpu: 50m}
  extraEnvironmentVars:
    AGENT_INJECT_TLS_MIN_VERSION: tls13
  affinity: null
  topologySpreadConstraints: |
    - maxSkew: 1
      topologyKey: topology.kubernetes.io/zone
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels:
          component: webhook
  tolerations:
    - {key: secrets, operator: Exists, effect: NoSchedule}
  nodeSelector: |
    kubernetes.io/os: linux
  priorityClassName: system-cluster-critical
  annotations: {example.com/pod: "yes"}
  extraLabels: {team: security}
  service:
    annotations: {example.com/service: "yes"}
  serviceAccount:
    annotations: {example.com/account: "yes"}
  podDisruptionBudget:
    maxUnavailable: 1
  strategy: |
    type: RollingUpdate
    rollingUpdate: {maxSurge: 1}
