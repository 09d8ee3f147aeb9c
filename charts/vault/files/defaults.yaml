# Generated from values.yaml by go test -tags integration ./test/integration/charts -update. Do not edit.
confirmRevision: 0
csi:
  daemonSet:
    annotations: {}
    extraLabels: {}
    kubeletRootDir: /var/lib/kubelet
    providersDir: /etc/kubernetes/secrets-store-csi-providers
    securityContext:
      container: {}
      pod: {}
    updateStrategy:
      maxUnavailable: ""
      type: RollingUpdate
  debug: false
  driver:
    audience: ""
    enabled: false
    name: csi.strongroom
  enabled: false
  extraArgs: []
  hmacSecretName: ""
  hostNetwork: false
  image:
    pullPolicy: IfNotPresent
    repository: ""
    tag: ""
  livenessProbe:
    failureThreshold: 2
    initialDelaySeconds: 5
    periodSeconds: 5
    successThreshold: 1
    timeoutSeconds: 3
  logLevel: info
  pod:
    affinity: {}
    annotations: {}
    extraLabels: {}
    nodeSelector: {}
    tolerations: []
  priorityClassName: ""
  readinessProbe:
    failureThreshold: 2
    initialDelaySeconds: 5
    periodSeconds: 5
    successThreshold: 1
    timeoutSeconds: 3
  resources: {}
  serviceAccount:
    annotations: {}
    extraLabels: {}
  volumeMounts: null
  volumes: null
global:
  enabled: true
  externalVaultAddr: ""
  imagePullSecrets: []
  namespace: ""
  openshift: false
  serverTelemetry:
    prometheusOperator: false
  skipImageCheck: false
  tlsDisable: true
injector:
  affinity: |
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm:
            labelSelector:
              matchLabels:
                app.kubernetes.io/name: {{ template "vault.name" . }}-agent-injector
                app.kubernetes.io/instance: "{{ .Release.Name }}"
                component: webhook
            topologyKey: kubernetes.io/hostname
  agentDefaults:
    cpuLimit: 500m
    cpuRequest: 250m
    ephemeralLimit: ""
    ephemeralRequest: ""
    memLimit: 128Mi
    memRequest: 64Mi
    template: map
    templateConfig:
      exitOnRetryFailure: true
      staticSecretRenderInterval: ""
  agentImage:
    repository: ""
    tag: ""
  annotations: {}
  authPath: auth/kubernetes
  certs:
    caBundle: ""
    certName: tls.crt
    keyName: tls.key
    secretName: null
  enabled: ""
  externalVaultAddr: ""
  extraEnvironmentVars: {}
  extraLabels: {}
  failurePolicy: ""
  hostNetwork: false
  image:
    pullPolicy: IfNotPresent
    repository: ""
    tag: ""
  leaderElector:
    enabled: true
  livenessProbe:
    failureThreshold: 2
    initialDelaySeconds: 5
    periodSeconds: 2
    successThreshold: 1
    timeoutSeconds: 5
  logFormat: standard
  logLevel: info
  metrics:
    enabled: false
  namespaceSelector: {}
  nativeSidecars: auto
  nodeSelector: {}
  objectSelector: {}
  podDisruptionBudget: {}
  port: 8080
  priorityClassName: ""
  readinessProbe:
    failureThreshold: 2
    initialDelaySeconds: 0
    periodSeconds: 2
    successThreshold: 1
    timeoutSeconds: 5
  replicas: 1
  resources: {}
  revokeOnShutdown: false
  securityContext:
    container: {}
    pod: {}
  service:
    annotations: {}
  serviceAccount:
    annotations: {}
  startupProbe:
    failureThreshold: 60
    initialDelaySeconds: 2
    periodSeconds: 1
    successThreshold: 1
    timeoutSeconds: 5
  strategy: {}
  tolerations: []
  topologySpreadConstraints: []
  webhook:
    annotations: {}
    failurePolicy: ""
    matchPolicy: Exact
    namespaceSelector: {}
    objectSelector: |
      matchExpressions:
        - key: app.kubernetes.io/name
          operator: NotIn
          values:
            - {{ template "vault.name" . }}-agent-injector
    timeoutSeconds: 30
  webhookAnnotations: {}
recommended: false
server:
  acceptedWarnings: []
  admissionPolicy: null
  affinity: |
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/name: {{ template "vault.name" . }}
              app.kubernetes.io/instance: "{{ .Release.Name }}"
              component: server
          topologyKey: kubernetes.io/hostname
  annotations: {}
  auditStorage:
    accessMode: ReadWriteOnce
    annotations: {}
    enabled: false
    labels: {}
    mountPath: /vault/audit
    size: 10Gi
    storageClass: null
  authDelegator:
    enabled: true
    readNamespaces: false
    readServiceAccounts: false
  dataStorage:
    accessMode: ReadWriteOnce
    annotations: {}
    enabled: true
    labels: {}
    mountPath: /vault/data
    size: 10Gi
    storageClass: null
  dev:
    devRootToken: root
    enabled: false
  enabled: '-'
  expose:
    host: ""
    issuerRef:
      group: cert-manager.io
      kind: ClusterIssuer
      name: ""
    secretName: ""
    sourceRanges: []
    traefikSeesClients: false
  extraArgs: ""
  extraContainers: null
  extraEnvironmentVars: {}
  extraInitContainers: null
  extraLabels: {}
  extraPorts: null
  extraSecretEnvironmentVars: []
  extraVolumes: []
  ha:
    apiAddr: null
    clusterAddr: null
    config: ""
    disruptionBudget:
      enabled: true
      maxUnavailable: null
    enabled: false
    raft:
      config: |
        ui = true

        listener "tcp" {
          tls_disable = 1
          address = "[::]:8200"
          cluster_address = "[::]:8201"
          # Metrics without a token, for Prometheus.
          #telemetry {
          #  unauthenticated_metrics_access = "true"
          #}
        }

        storage "raft" {
          path = "/vault/data"
        }

        service_registration "kubernetes" {}
      enabled: false
      setNodeId: false
    replicas: 3
  hostAliases: []
  hostNetwork: false
  httproute:
    activeService: true
    additionalRules: []
    annotations: {}
    enabled: false
    filters: []
    hostnames: []
    labels: {}
    matches:
      path:
        type: PathPrefix
        value: /
    parentRefs: []
    timeouts: {}
  image:
    pullPolicy: IfNotPresent
    repository: strongroom
    tag: 0.1.1-dev
  includeConfigAnnotation: false
  ingress:
    activeService: true
    annotations: {}
    enabled: false
    extraPaths: []
    hosts:
    - host: chart-example.local
      paths: []
    ingressClassName: ""
    labels: {}
    pathType: Prefix
    tls: []
  initialize: ""
  livenessProbe:
    enabled: false
    execCommand: []
    failureThreshold: 2
    initialDelaySeconds: 60
    path: /v1/sys/health?standbyok=true
    periodSeconds: 5
    port: 8200
    successThreshold: 1
    timeoutSeconds: 3
  logFormat: ""
  logLevel: ""
  networkPolicy:
    egress: []
    enabled: false
    ingress:
    - from:
      - namespaceSelector: {}
      ports:
      - port: 8200
        protocol: TCP
  nodeSelector: {}
  peerUnseal:
    audience: strongroom-peer-unseal
    enabled: false
    expirationSeconds: 600
  persistentVolumeClaimRetentionPolicy: {}
  podManagementPolicy: Parallel
  postStart: []
  preStop: []
  preStopSleepSeconds: 5
  priorityClassName: ""
  readinessProbe:
    enabled: true
    failureThreshold: 2
    initialDelaySeconds: 5
    periodSeconds: 5
    port: 8200
    successThreshold: 1
    timeoutSeconds: 3
  resources: {}
  restore:
    at: ""
    clusterId: ""
    endpoint: ""
    region: ""
    secretName: ""
    url: ""
  route:
    activeService: true
    annotations: {}
    enabled: false
    host: chart-example.local
    labels: {}
    tls:
      termination: passthrough
  seals: []
  service:
    active:
      annotations: {}
      enabled: true
      extraLabels: {}
    annotations: {}
    enabled: true
    externalTrafficPolicy: Cluster
    extraLabels: {}
    instanceSelector:
      enabled: true
    internal:
      annotations: {}
    ipFamilies: []
    ipFamilyPolicy: ""
    port: 8200
    publishNotReadyAddresses: true
    standby:
      annotations: {}
      enabled: true
      extraLabels: {}
    targetPort: 8200
  serviceAccount:
    annotations: {}
    create: true
    createSecret: false
    extraLabels: {}
    name: ""
    serviceDiscovery:
      enabled: true
  serviceCA:
    configMapName: service-ca-bundle
    enabled: false
    secretName: vault-tls
  shareProcessNamespace: false
  standalone:
    config: |-
      ui = true

      listener "tcp" {
        tls_disable = 1
        address = "[::]:8200"
        cluster_address = "[::]:8201"
        # Metrics without a token, for Prometheus.
        #telemetry {
        #  unauthenticated_metrics_access = "true"
        #}
      }
      storage "file" {
        path = "/vault/data"
      }
    enabled: '-'
  statefulSet:
    annotations: {}
    securityContext:
      container: {}
      pod: {}
  takeover: false
  terminationGracePeriodSeconds: 30
  tls:
    dnsNames: []
    duration: 8760h
    enabled: false
    ipAddresses: []
    issuerRef:
      group: cert-manager.io
      kind: Issuer
      name: ""
    renewBefore: 2920h
    renewSchedule: 17 3 * * *
    secretName: ""
    source: generated
  tolerations: []
  topologySpreadConstraints: []
  tpm:
    group: 0
    privileged: false
    resource: ""
  trial: null
  updateStrategyType: ""
  volumeMounts: null
  volumes: null
serverTelemetry:
  prometheusRules:
    backupAlerts: true
    enabled: false
    healthAlerts: true
    rules: []
    sealAlerts: true
    secretAlerts: true
    selectors: {}
  serviceMonitor:
    authorization: {}
    enabled: false
    interval: 30s
    matchLabels: {}
    metricRelabelings: []
    relabelings: []
    scrapeTimeout: 10s
    selectors: {}
    tlsConfig: {}
ui:
  activeVaultPodOnly: false
  annotations: {}
  enabled: false
  externalPort: 8200
  externalTrafficPolicy: Cluster
  extraLabels: {}
  publishNotReadyAddresses: true
  serviceIPFamilies: []
  serviceIPFamilyPolicy: ""
  serviceNodePort: null
  serviceType: ClusterIP
  targetPort: 8200
