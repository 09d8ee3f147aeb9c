# About everything that can be set, as values written for HashiCorp's chart have it.
controller:
  replicas: 2
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  priorityClassName: system-cluster-critical
  hostAliases:
    - ip: 192.168.1.100
      hostnames: [vault.example.com]
  nodeSelector:
    kubernetes.io/os: linux
  tolerations:
    - {key: key1, operator: Equal, value: value1, effect: NoSchedule}
  affinity:
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 1
          podAffinityTerm:
            topologyKey: kubernetes.io/hostname
            labelSelector: {matchLabels: {control-plane: controller-manager}}
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: topology.kubernetes.io/zone
      whenUnsatisfiable: ScheduleAnyway
      labelSelector: {matchLabels: {control-plane: controller-manager}}
  podDisruptionBudget: {enabled: true, minAvailable: "1", maxUnavailable: "0"}
  imagePullSecrets:
    - name: pull-secret
    - another
  extraLabels: {team: platform}
  annotations: {example.com/note: hello}
  serviceAccount:
    annotations: {example.com/role: operator}
  rbac:
    clusterRoleAggregation:
      viewerRoles: ["*"]
      editorRoles: [VaultAuth, VaultSecret]
      userFacingRoles: {view: true, edit: true}
  manager:
    image: {repository: registry.example.com/strongroom-operator, tag: 1.2.3, pullPolicy: Always}
    logging: {level: debug-extended, format: text, timeEncoding: iso8601, stacktraceLevel: error}
    maxConcurrentReconciles: 16
    kubeClient: {qps: 50, burst: 100}
    extraEnv: [{name: HTTP_PROXY, value: "http://proxy:3128"}]
    extraArgs: ["--resolve=vault.example.com:8200=192.168.1.100:8200"]
    resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {cpu: "1", memory: 512Mi}}
    volumes: [{name: ca, configMap: {name: ca}}]
    volumeMounts: [{name: ca, mountPath: /etc/ssl/certs}]
    clientCache: {persistenceModel: direct-encrypted, cacheSize: 1000, storageEncryption: {enabled: true}}
    globalTransformationOptions: {excludeRaw: true}
    globalVaultAuthOptions: {allowDefaultGlobals: true}
    reportAs: prod eu
    backoffOnSecretSourceError: {initialInterval: 5s, maxInterval: 60s}
  terminationGracePeriodSeconds: 60
  preDeleteHookTimeoutSeconds: 60
  kubernetesClusterDomain: example.local
  kubeRbacProxy: {image: {repository: unused}}
metricsService:
  type: ClusterIP
  ports: [{name: metrics, port: 9090, protocol: TCP, targetPort: http}]
defaultVaultConnection:
  enabled: true
  address: https://vault.example.com:8200
  caCertSecret: vault-ca
  tlsServerName: vault
  timeout: 20s
  headers: {X-Team: platform}
defaultAuthMethod:
  enabled: true
  namespace: team
  allowedNamespaces: [apps]
  mount: kubernetes
  kubernetes: {role: operator, serviceAccount: reader, tokenAudiences: [vault]}
  vaultAuthGlobalRef: {enabled: true, name: shared, allowDefault: false, mergeStrategy: {headers: merge}}
  params: {purpose: test}
  headers: {X-Login: "yes"}
telemetry:
  serviceMonitor:
    enabled: true
    selectors: {release: prometheus}
    port: metrics
    interval: 15s
    scrapeTimeout: 5s
    bearerTokenFile: ""
  dashboard: {enabled: true, namespace: monitoring, annotations: {grafana_folder: Secrets}}
  alerts:
    enabled: true
    selectors: {release: prometheus}
    labels: {team: platform}
    problemFor: 5m
    staleAfterSeconds: 10000
    rules: [{alert: Own, expr: vector(1)}]
hooks:
  upgradeCRDs: {backoffLimit: 2, executionTimeout: 60s}
