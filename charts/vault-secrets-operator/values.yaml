# What can be set, with its defaults. Values written for HashiCorp's chart of the same name mean the same here; those that this operator has no use for
# are accepted, and say so. An empty (null) value means the default. Inside resources, security contexts and the dashboard's labels, it removes that key.

global:
  # The chart refuses an image that looks like HashiCorp's. Set true if your copy of Strongroom's image has such a name or tag.
  skipImageCheck: false

nameOverride: ""
fullnameOverride: ""

# The namespaces whose resources the operator serves; all of them by default. With a list, the operator gets Roles in these namespaces and no rights over the
# cluster: they must exist before, and the operator must be restarted to learn of more. The hook that upgrades the definitions of the operator's kinds needs
# rights over the cluster, so it is left out then: whoever administers the cluster upgrades them (files/crds/ of this chart).
watchNamespaces: []

# Turns on VaultPolicy, VaultAuthRole and VaultConfig, which manage policies, roles and mounts with the login of a VaultAuth (docs/guides/config-resources.md).
configResources:
  enabled: false

controller:
  # More than one stands by: the one that holds the Lease works.
  replicas: 1

  # With more than one, all replicas work, each on some of these parts of the namespaces; twice the replicas is a good number. To change it, stop all replicas first.
  shards: 1

  # Of the Deployment. With one replica, RollingUpdate has the next one start, and wait for the Lease, before the old one ends.
  strategy: {}

  priorityClassName: ""
  hostAliases: []
  nodeSelector: {}
  tolerations: []
  affinity: {}
  # A constraint without a labelSelector gets that of the operator's pods.
  topologySpreadConstraints: []

  # Set one limit, as a number or a percentage. 0 means not set. Without a limit, one pod may be unavailable.
  podDisruptionBudget:
    enabled: false
    maxUnavailable: 0
    minAvailable: 0

  # As a list of names, or of maps with a name.
  imagePullSecrets: []

  # Of the pods and the Deployment.
  extraLabels: {}
  # Of the pods.
  annotations: {}

  serviceAccount:
    create: true
    # Default: RELEASE-controller-manager.
    name: ""
    annotations: {}
    labels: {}

  rbac:
    # The names of the service accounts that logins may use, in any namespace that is served; all by default. A list limits the operator's right to request
    # their tokens to these.
    serviceAccountNames: []
    # ClusterRoles for people, beside the operator's own: who may see, or edit, which of its kinds. A list of kinds such as VaultAuth, or of "*" for all.
    clusterRoleAggregation:
      viewerRoles: []
      editorRoles: []
      # Adds them to the cluster's own roles view and edit.
      userFacingRoles:
        view: false
        edit: false

  # Together they satisfy Pod Security's restricted profile.
  podSecurityContext:
    runAsNonRoot: true
    seccompProfile:
      type: RuntimeDefault
  securityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities:
      drop: [ALL]

  manager:
    image:
      repository: strongroom-operator
      # Default: the chart's appVersion. It may be a digest (sha256:…), or end with one.
      tag: ""
      pullPolicy: IfNotPresent

    logging:
      # error, warn, info or debug. debug-extended and trace mean debug.
      level: info
      # json or text
      format: json
      # Accepted for HashiCorp's chart, and without effect: times are RFC 3339, and no stack traces are logged.
      timeEncoding: rfc3339
      stacktraceLevel: panic

    # How many resources of each kind are worked on at a time; the operator's default is 16.
    maxConcurrentReconciles:

    # Requests to the API server: a second in the long run, and at once. The operator's defaults are 500 and 1000: API priority and fairness shares the API server.
    kubeClient:
      qps:
      burst:

    # Further environment variables and arguments. Variables that begin with VAULT_ are dropped by the operator: a resource names its server itself.
    extraEnv: []
    extraArgs: []

    # As in a pod's specification.
    volumes: []
    volumeMounts: []

    resources:
      requests:
        cpu: 10m
        memory: 64Mi
      limits:
        cpu: 500m
        memory: 256Mi

    # allowDefaultGlobals lets VaultAuths inherit from the VaultAuthGlobal called default, where they ask for it without a name.
    globalVaultAuthOptions:
      allowDefaultGlobals: false

    # excludeRaw leaves the key _raw, the server's whole answer, out of every Secret, whatever its resource says.
    globalTransformationOptions:
      excludeRaw: false

    # What this cluster is to be called in the server's web UI. With a name, each server is told which resources use its secrets, and how they are: kinds, names,
    # paths, versions and states, never a value. Without one nothing is told.
    reportAs: ""

    # Accepted for HashiCorp's chart, and without effect in this version: logins are shared by all who use the same VaultAuth, are kept in memory only, and are never
    # written to the cluster; a failure is tried again after half a second and then ever later, within 15 seconds of a server's return.
    clientCache: {}
    backoffOnSecretSourceError: {}

  terminationGracePeriodSeconds: 120

  # Of the cluster's names, where it is not cluster.local.
  kubernetesClusterDomain: cluster.local

  # Accepted for HashiCorp's chart, and without effect: no hook runs before the operator is removed; it ends its own logins when it stops.
  preDeleteHookTimeoutSeconds: 120
  kubeRbacProxy: {}

# The Service at which Prometheus finds the operator's metrics. They hold no secrets and are served over plain HTTP.
metricsService:
  type: ClusterIP
  ports:
    - name: http
      port: 8080
      protocol: TCP
      targetPort: http

# A VaultConnection called default in the release's namespace.
defaultVaultConnection:
  enabled: false
  # Such as http://vault.vault.svc.cluster.local:8200
  address: ""
  # Name of a Secret in the release's namespace whose key ca.crt holds the certificates to trust.
  caCertSecret: ""
  tlsServerName: ""
  skipTLSVerify: false
  # Of one request, such as 10s.
  timeout: ""
  headers: {}

# A VaultAuth called default in the release's namespace. Resources of other namespaces refer to it as NAMESPACE/default, if allowedNamespaces lets them.
defaultAuthMethod:
  enabled: false
  # On the server, not of Kubernetes.
  namespace: ""
  # Kubernetes namespaces, or "*".
  allowedNamespaces: []
  # kubernetes, jwt or appRole.
  method: kubernetes
  mount: kubernetes
  kubernetes:
    role: ""
    serviceAccount: default
    tokenAudiences: []
  # Of Secrets in the namespaces of the resources that log in: its key jwt, or the service account's token.
  jwt:
    role: ""
    secretRef: ""
    serviceAccount: default
    tokenAudiences: []
  # Of Secrets in the namespaces of the resources that log in: its key id.
  appRole:
    roleId: ""
    secretRef: ""
  # Inherit from a VaultAuthGlobal. The values above take precedence: set mount or serviceAccount to "" to inherit them too.
  vaultAuthGlobalRef:
    enabled: false
    name: ""
    namespace: ""
    # true: without a name, use the one called default. Needs controller.manager.globalVaultAuthOptions.allowDefaultGlobals.
    allowDefault:
    # union (or merge), replace or none.
    mergeStrategy:
      headers: none
      params: none
  params: {}
  headers: {}

telemetry:
  # For the Prometheus operator, which must be installed.
  serviceMonitor:
    enabled: false
    # Labels of the ServiceMonitor, by which a Prometheus selects it. Default: release=prometheus.
    selectors: {}
    scheme: http
    port: http
    path: /metrics
    bearerTokenFile: ""
    interval: 30s
    scrapeTimeout: 10s
  # A ConfigMap with the Grafana dashboard, which Grafana's sidecar finds by its label.
  dashboard:
    enabled: false
    # Default: the release's.
    namespace: ""
    labels:
      grafana_dashboard: "1"
    # Such as grafana_folder.
    annotations: {}
  # A PrometheusRule, for the Prometheus operator, which must be installed.
  alerts:
    enabled: false
    # Labels of the PrometheusRule, by which a Prometheus selects it.
    selectors: {}
    # Labels of the alerts, by which an Alertmanager routes them.
    labels: {}
    # How long a resource may have a problem of its own, and a server be out, before it is told.
    problemFor: 15m
    outageFor: 2m
    # How old the last success of a resource that is looked at regularly may be: more than the longest refreshAfter, and than the hour after which one
    # that learns of changes by events is looked at.
    staleAfterSeconds: 7200
    # Further rules.
    rules: []

crds:
  # Creates the definitions of the operator's kinds that the cluster lacks. The chart never deletes a definition.
  install: true

hooks:
  # Before an install or upgrade, a Job upgrades the definitions that the cluster already has, also those of HashiCorp's operator.
  upgradeCRDs:
    enabled: true
    backoffLimit: 5
    executionTimeout: 30s
  resources:
    requests:
      cpu: 10m
      memory: 64Mi
    limits:
      cpu: 500m
      memory: 128Mi

# helm test asks whether the API server serves the operator's kinds and the operator answers.
tests:
  enabled: true

# Not shipped yet; true is refused.
csi:
  enabled: false
