# Generated from values.yaml by go test -tags integration ./test/integration/charts -update. Do not edit.
configResources:
  enabled: false
confirmRevision: 0
controller:
  affinity: {}
  annotations: {}
  extraLabels: {}
  hostAliases: []
  imagePullSecrets: []
  kubeRbacProxy: {}
  kubernetesClusterDomain: cluster.local
  manager:
    backoffOnSecretSourceError: {}
    clientCache: {}
    extraArgs: []
    extraEnv: []
    globalTransformationOptions:
      excludeRaw: false
    globalVaultAuthOptions:
      allowDefaultGlobals: false
    image:
      pullPolicy: IfNotPresent
      repository: strongroom-operator
      tag: ""
    kubeClient:
      burst: null
      qps: null
    logging:
      format: json
      level: info
      stacktraceLevel: panic
      timeEncoding: rfc3339
    maxConcurrentReconciles: null
    reportAs: ""
    resources:
      limits:
        cpu: 500m
        memory: 256Mi
      requests:
        cpu: 10m
        memory: 64Mi
    volumeMounts: []
    volumes: []
  nodeSelector: {}
  podDisruptionBudget:
    enabled: false
    maxUnavailable: 0
    minAvailable: 0
  podSecurityContext:
    runAsNonRoot: true
    seccompProfile:
      type: RuntimeDefault
  preDeleteHookTimeoutSeconds: 120
  priorityClassName: ""
  rbac:
    clusterRoleAggregation:
      editorRoles: []
      userFacingRoles:
        edit: false
        view: false
      viewerRoles: []
    serviceAccountNames: []
  replicas: 1
  securityContext:
    allowPrivilegeEscalation: false
    capabilities:
      drop:
      - ALL
    readOnlyRootFilesystem: true
  serviceAccount:
    annotations: {}
    create: true
    labels: {}
    name: ""
  shards: 1
  strategy: {}
  terminationGracePeriodSeconds: 120
  tolerations: []
  topologySpreadConstraints: []
crds:
  install: true
csi:
  enabled: false
defaultAuthMethod:
  allowedNamespaces: []
  appRole:
    roleId: ""
    secretRef: ""
  enabled: false
  headers: {}
  jwt:
    role: ""
    secretRef: ""
    serviceAccount: default
    tokenAudiences: []
  kubernetes:
    role: ""
    serviceAccount: default
    tokenAudiences: []
  method: kubernetes
  mount: kubernetes
  namespace: ""
  params: {}
  vaultAuthGlobalRef:
    allowDefault: null
    enabled: false
    mergeStrategy:
      headers: none
      params: none
    name: ""
    namespace: ""
defaultVaultConnection:
  address: ""
  caCertSecret: ""
  enabled: false
  headers: {}
  skipTLSVerify: false
  timeout: ""
  tlsServerName: ""
fullnameOverride: ""
global:
  skipImageCheck: false
hooks:
  resources:
    limits:
      cpu: 500m
      memory: 128Mi
    requests:
      cpu: 10m
      memory: 64Mi
  upgradeCRDs:
    backoffLimit: 5
    enabled: true
    executionTimeout: 30s
metricsService:
  ports:
  - name: http
    port: 8080
    protocol: TCP
    targetPort: http
  type: ClusterIP
nameOverride: ""
recommended: false
serverTLSSecret: ""
telemetry:
  alerts:
    enabled: false
    labels: {}
    outageFor: 2m
    problemFor: 15m
    rules: []
    selectors: {}
    staleAfterSeconds: 7200
  dashboard:
    annotations: {}
    enabled: false
    labels:
      grafana_dashboard: "1"
    namespace: ""
  serviceMonitor:
    bearerTokenFile: ""
    enabled: false
    interval: 30s
    path: /metrics
    port: http
    scheme: http
    scrapeTimeout: 10s
    selectors: {}
tests:
  enabled: true
watchNamespaces: []
