# The chart's values and their defaults. Names and meanings match the widely used Vault chart (0.34), so you can use a values file written for that
# chart. This chart's additions include server.tls and server.peerUnseal. Where a value is "YAML or a string", the string is rendered as a template
# and can use expressions such as {{ .Release.Name }}.
#
# An empty (null) value selects the default. templates/_defaults.tpl lists the values where it means "none", such as server.affinity.
#
# In default names such as NAME-tls, NAME is the StatefulSet's name. If the release is called vault, NAME is vault.

# The recommended set-up of docs/guides/install.md, whose keys are in the Secret NAME-recovery. It always turns on server.ha, server.tls, an audit log and
# restarts after a configuration change. It also supplies server.resources, priorityClassName, updateStrategyType and seals, unless you set them.
# Default: false. Once it is true, helm upgrade turns it off only if you set false.
recommended: null

# helm upgrade refuses to drop values that the servers need. To drop them on purpose, set the number from the error. It applies to that revision only.
confirmRevision: 0

global:
  # If false, only the components that are explicitly set to true below are installed.
  enabled: true

  # The namespace to install into. Default: the release's namespace.
  namespace: ""

  # Secrets for pulling images. Each entry is a Secret's name, or a map with the key name.
  imagePullSecrets: []

  # The chart refuses an image whose name or tag looks like HashiCorp's or OpenBao's. Set this to true if the chart refuses your copy of Strongroom's
  # image.
  skipImageCheck: false

  # Whether the servers use plain HTTP. If you set it to false, add the listener's certificates to the configuration yourself. Alternatively, use
  # server.tls, which turns on TLS, configures the listener and generates the certificates.
  tlsDisable: true

  # The address of an external server. If it is set, the chart installs no server, only the service account that the external server uses to verify
  # logins.
  externalVaultAddr: ""

  # Lets OpenShift assign the security contexts, and renders server.route instead of server.ingress.
  openshift: false

  serverTelemetry:
    # The same as serverTelemetry.serviceMonitor.enabled.
    prometheusOperator: false

# The agent injector. It adds an agent to pods with the annotation vault.hashicorp.com/agent-inject. The agent writes secrets to in-memory files.
injector:
  # true, false, or "-" to follow global.enabled. Empty means false, unlike in HashiCorp's chart. However, if you upgrade from that chart with helm
  # upgrade, an existing injector stays enabled.
  enabled: ""

  # Every replica can renew the webhook's certificate. There is no leader, so leaderElector.enabled has no effect.
  replicas: 1
  leaderElector:
    enabled: true

  port: 8080

  # Serves Prometheus metrics at /metrics on injector.port.
  metrics:
    enabled: false

  # An older name for global.externalVaultAddr.
  externalVaultAddr: ""

  # The images of the injector and of the agents. If repository is empty, the server's repository is used, and tag defaults to the server's tag.
  image:
    repository: ""
    tag: ""
    pullPolicy: IfNotPresent
  agentImage:
    repository: ""
    tag: ""

  # Runs agents as native sidecars, so that Jobs can complete and secrets exist before the application starts. auto uses native sidecars on Kubernetes
  # 1.32 and newer. Set true if the cluster and all its nodes run 1.29 or newer. false uses an init container and a regular sidecar.
  nativeSidecars: auto

  # Defaults for agents, which a pod's annotations can override. If a request or limit is empty, the agent's container does not get that request or
  # limit.
  agentDefaults:
    cpuLimit: 500m
    cpuRequest: 250m
    memLimit: 128Mi
    memRequest: 64Mi
    ephemeralLimit: ""
    ephemeralRequest: ""
    # The format of secrets that have no template: map or json.
    template: map
    templateConfig:
      exitOnRetryFailure: true
      staticSecretRenderInterval: ""

  startupProbe:
    failureThreshold: 60
    initialDelaySeconds: 2
    periodSeconds: 1
    successThreshold: 1
    timeoutSeconds: 5
  readinessProbe:
    failureThreshold: 2
    initialDelaySeconds: 0
    periodSeconds: 2
    successThreshold: 1
    timeoutSeconds: 5
  livenessProbe:
    failureThreshold: 2
    initialDelaySeconds: 5
    periodSeconds: 2
    successThreshold: 1
    timeoutSeconds: 5

  # The mount path of the Kubernetes auth method.
  authPath: auth/kubernetes

  # logLevel is trace, debug, info, warn or error. logFormat is standard or json.
  logLevel: info
  logFormat: standard

  # Agents revoke their token when their pod stops.
  revokeOnShutdown: false

  webhook:
    # What happens to an annotated pod while the injector is unreachable. With Fail, the pod is not created until the injector is reachable again.
    # With Ignore, the pod starts without secrets. The default is Fail on Kubernetes 1.30 and newer. Older versions call the webhook for every pod, so
    # the default there is Ignore.
    failurePolicy: ""
    matchPolicy: Exact
    timeoutSeconds: 30
    # YAML or a string.
    namespaceSelector: {}
    # matchLabels:
    #   sidecar-injector: enabled
    # Excludes the injector's own pods, so that they can start without an injector.
    objectSelector: |
      matchExpressions:
        - key: app.kubernetes.io/name
          operator: NotIn
          values:
            - {{ template "vault.name" . }}-agent-injector
    annotations: {}

  # Older names for the values under webhook.
  failurePolicy: ""
  namespaceSelector: {}
  objectSelector: {}
  webhookAnnotations: {}

  # The webhook's certificate. If secretName is empty, the injector generates and renews the certificate.
  certs:
    secretName: null
    # The CA certificate, in PEM or base64-encoded PEM. Leave caBundle empty if cert-manager injects the certificate through an annotation on the
    # webhook.
    caBundle: ""
    certName: tls.crt
    keyName: tls.key

  # These replace the chart's security contexts, which satisfy the restricted Pod Security profile. YAML or a string.
  securityContext:
    pod: {}
    container: {}

  resources: {}

  # Options of `vault injector`, such as AGENT_INJECT_TLS_MIN_VERSION. They override the variables that the chart sets.
  extraEnvironmentVars: {}

  # Pod scheduling. YAML or a string. By default, replicas are spread across nodes where possible.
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
  topologySpreadConstraints: []
  tolerations: []
  nodeSelector: {}
  priorityClassName: ""

  # Annotations (YAML or a string) and labels of the pods.
  annotations: {}
  extraLabels: {}

  # For clusters whose API server cannot reach the pod network.
  hostNetwork: false

  # YAML or a string.
  service:
    annotations: {}
  serviceAccount:
    annotations: {}

  podDisruptionBudget: {}
  # maxUnavailable: 1

  # YAML or a string.
  strategy: {}

# Secrets as volumes; see docs/guides/workloads.md. The provider's and the driver's pods mount host directories, so their namespace must allow the
# privileged Pod Security level.
csi:
  # The provider "vault" for the Secrets Store CSI driver, on each node. Install the driver first: https://secrets-store-csi-driver.sigs.k8s.io
  enabled: false

  # Strongroom's own CSI driver, which updates volumes whenever a secret changes. It does not need another driver.
  driver:
    enabled: false
    # The driver name that pods refer to. A second release, for another server, needs a different name.
    name: csi.strongroom
    # The audience of the service account tokens that pods log in with. The auth method's role must have the same audience. If this value is empty,
    # the role must have no audience.
    audience: ""

  # Default: the server image, which contains both the provider and the driver.
  image:
    repository: ""
    tag: ""
    pullPolicy: IfNotPresent

  # Volumes and mounts, as in a pod spec. Use them for files such as the certificates that a SecretProviderClass refers to.
  volumes: null
  volumeMounts: null

  resources: {}

  # The name of the Secret that holds the provider's HMAC key. The provider creates this Secret, and uses the key to compute the secret versions that
  # the Secrets Store CSI driver stores.
  hmacSecretName: ""

  hostNetwork: false

  daemonSet:
    updateStrategy:
      type: RollingUpdate
      maxUnavailable: ""
    annotations: {}
    # The host directories where the driver looks for providers and where the kubelet stores pod data.
    providersDir: /etc/kubernetes/secrets-store-csi-providers
    kubeletRootDir: /var/lib/kubelet
    extraLabels: {}
    # YAML or a string. By default, the provider runs as root with no capabilities and a read-only file system.
    securityContext:
      pod: {}
      container: {}

  pod:
    annotations: {}
    # Pod scheduling. YAML or a string.
    tolerations: []
    nodeSelector: {}
    affinity: {}
    extraLabels: {}

  priorityClassName: ""

  serviceAccount:
    annotations: {}
    extraLabels: {}

  readinessProbe:
    failureThreshold: 2
    initialDelaySeconds: 5
    periodSeconds: 5
    successThreshold: 1
    timeoutSeconds: 3
  livenessProbe:
    failureThreshold: 2
    initialDelaySeconds: 5
    periodSeconds: 5
    successThreshold: 1
    timeoutSeconds: 3

  # trace, debug, info, warn or error. debug: true is an older form of logLevel: debug.
  logLevel: info
  debug: false

  # Additional arguments for "vault csi-provider".
  extraArgs: []

server:
  # true, false, or "-" to follow global.enabled.
  enabled: "-"

  # In all images, the tag may be a digest (sha256:…), or end with one (TAG@sha256:…).
  image:
    repository: strongroom
    tag: 0.1.1-dev
    pullPolicy: IfNotPresent

  # With Parallel, the servers do not have to start in order. With OrderedReady and server.initialize, an empty server counts as ready,
  # because it waits for the others.
  podManagementPolicy: Parallel

  # How an upgrade replaces pods. With OnDelete, you delete the standby pods one by one, and then the active pod. Unseal each new pod before you
  # delete the next. RollingUpdate is safe if pods unseal automatically. The default is RollingUpdate with server.peerUnseal, and OnDelete otherwise.
  # With server.peerUnseal, helm install uses OnDelete until the first upgrade, so that --wait does not wait for sealed servers.
  updateStrategyType: ""

  # With Argo CD, set this while you take over a release of HashiCorp's chart. The chart then rejects values that would make the takeover fail. You do
  # not need this value with helm upgrade, which detects a takeover automatically. See docs/guides/coming-from-vault.md#take-over-in-place.
  takeover: false

  # trace, debug, info, warn or error. If empty, the server configuration sets the level.
  logLevel: ""
  # standard or json.
  logFormat: ""

  # The initial setup of a new cluster: initialize "…" { request "…" { … } } blocks in HCL, which are appended to the configuration. This value is
  # not rendered as a template, so {{identity.entity.id}} in a policy is preserved. Use eval_source to read secrets from extraSecretEnvironmentVars
  # or mounted files. See docs/operations/declarative.md.
  initialize: ""

  # true runs a test copy from a backup or a cloned volume. It takes no backups, and contacts no system that its data names.
  # Volumes that ran a trial start as production only with false. See docs/operations/backup.md#restore-a-test-copy.
  trial: null

  # An admission policy that refuses changes which would lose servers, data, a seal or TLS, also under Argo CD. It needs Kubernetes 1.30,
  # and the right to create a ValidatingAdmissionPolicy. See charts/README.md#upgrades.
  # By default, recommended=true turns it on, unless the servers need no other cluster-wide object.
  admissionPolicy: null

  # Codes of warnings that "vault operator doctor" shows as accepted, such as manual_unseal. A change needs no restart.
  # With one server, the chart adds too_few_nodes, unless the cluster once had more servers.
  acceptedWarnings: []

  # The bucket from which an empty cluster restores itself. Servers that have data ignore these settings. See docs/operations/backup.md.
  restore:
    # s3://BUCKET/PREFIX. Empty disables the restore.
    url: ""
    # A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and optionally AWS_ENDPOINT_URL and AWS_REGION. Snapshot schedules without their own
    # credentials use this Secret too. If secretName is empty, the pod's identity is used.
    secretName: ""
    # These take precedence over the Secret.
    endpoint: ""
    region: ""
    # Restore the last snapshot before this time (RFC 3339) instead of the newest.
    at: ""
    # Needed only if the prefix has snapshots of several clusters.
    clusterId: ""

  # Requests and limits of the server's container. A request of 256Mi and 250m is a good start.
  resources: {}

  # With recommended=true, publishes the API and web UI through K3s' Traefik. See docs/guides/expose.md.
  expose:
    # Such as vault.example.com.
    host: ""
    # The Secret with that host's certificate. Default: NAME-public-tls.
    secretName: ""
    # With a name, cert-manager issues the certificate.
    issuerRef:
      name: ""
      kind: ClusterIssuer
      group: cert-manager.io
    # The networks that may connect, such as 192.168.1.0/24. An empty list allows all.
    sourceRanges: []
    # Confirms that Traefik sees each client's address. sourceRanges needs that if the chart cannot check it, as in Argo CD.
    traefikSeesClients: false

  # Exposes the servers through an Ingress. On OpenShift, use route.
  ingress:
    enabled: false
    labels: {}
    # YAML or a string.
    annotations: {}
    ingressClassName: ""
    pathType: Prefix
    # With several servers, routes to the active one. If false, routes to any server.
    activeService: true
    hosts:
      - host: chart-example.local
        paths: [] # default: /
    # Inserted unchanged before the paths of every host.
    extraPaths: []
    # - path: /*
    #   backend:
    #     service:
    #       name: ssl-redirect
    #       port:
    #         name: use-annotation
    tls: []
    # - secretName: chart-example-tls
    #   hosts:
    #     - chart-example.local

  # Exposes the servers through a Gateway.
  httproute:
    enabled: false
    labels: {}
    # YAML or a string.
    annotations: {}
    activeService: true
    # The Gateways that the route attaches to.
    parentRefs: []
    # - name: gateway
    #   namespace: gateways
    #   sectionName: https
    hostnames: []
    # A list of matches, or a single one as a map.
    matches:
      path:
        type: PathPrefix
        value: /
    filters: []
    timeouts: {}
    # Complete rules, inserted before the rule that routes to the servers.
    additionalRules: []

  # Exposes the servers through an OpenShift route.
  route:
    enabled: false
    activeService: true
    labels: {}
    # YAML or a string.
    annotations: {}
    host: chart-example.local
    tls:
      termination: passthrough

  # Entries for the pods' /etc/hosts.
  hostAliases: []
  # - ip: 127.0.0.1
  #   hostnames:
  #     - chart-example.local

  # Binds the service account to system:auth-delegator. The Kubernetes auth method and server.peerUnseal need this binding to review tokens.
  authDelegator:
    enabled: true
    # Also lets the service account read namespaces. Roles of the Kubernetes auth method need this if they set
    # bound_service_account_namespace_selector.
    readNamespaces: false
    # Also lets the service account read service accounts. The Kubernetes auth method needs this if its config sets
    # use_annotations_as_alias_metadata.
    readServiceAccounts: false

  # Init containers and sidecars, as in a pod spec.
  extraInitContainers: null
  extraContainers: null

  # Lets sidecars see and signal the server's process.
  shareProcessNamespace: false

  # Additional arguments for "vault server", in one string.
  extraArgs: ""

  # Additional ports for the server's container.
  extraPorts: null
  # - containerPort: 8300
  #   name: monitoring

  # If path is not set, a server is ready when it is unsealed. The probe is then an HTTP request, unless the listener requires client certificates or
  # extraEnvironmentVars sets VAULT_ADDR. In those two cases, the probe runs "vault status".
  readinessProbe:
    enabled: true
    # path: /v1/sys/health?standbyok=true
    port: 8200
    failureThreshold: 2
    initialDelaySeconds: 5
    periodSeconds: 5
    successThreshold: 1
    timeoutSeconds: 3

  # Restarts a server that fails the probe. With the default path, a server fails the probe while it is sealed, or the cluster has no
  # active node. To prevent those restarts, append &sealedcode=204&uninitcode=204&haunhealthycode=204 to the path.
  livenessProbe:
    enabled: false
    # A command to run instead of the HTTP request.
    execCommand: []
    path: /v1/sys/health?standbyok=true
    port: 8200
    failureThreshold: 2
    initialDelaySeconds: 60
    periodSeconds: 5
    successThreshold: 1
    timeoutSeconds: 3

  # Seconds that a server has to shut down, including preStop. After preStop, a server may wait up to 10 seconds for a final backup. A server that is killed
  # before it finishes may not have transferred leadership, or may not have left the cluster after a scale-down.
  terminationGracePeriodSeconds: 30

  # How long the preStop hook waits, so that Kubernetes can remove the pod from the Services. The hook then sends SIGTERM, and the server transfers
  # leadership and stops.
  preStopSleepSeconds: 5

  # A command that replaces the default preStop hook, including its wait and its SIGTERM.
  preStop: []

  # A command to run after the container starts.
  postStart: []

  # Environment variables for the server. They override the variables that the chart sets.
  extraEnvironmentVars: {}
  # VAULT_TRANSIT_SEAL_KEY_NAME: autounseal

  # Environment variables whose values come from Secrets.
  extraSecretEnvironmentVars: []
  # - envName: VAULT_TOKEN
  #   secretName: transit
  #   secretKey: token

  # Secrets and ConfigMaps to mount at /vault/userconfig/NAME. This is an older alternative to volumes and volumeMounts.
  extraVolumes: []
  # - type: secret # or configMap
  #   name: my-secret
  #   path: null # instead of /vault/userconfig

  # Volumes and mounts, as in a pod spec.
  volumes: null
  volumeMounts: null

  # Pod scheduling. YAML or a string. By default, no two servers share a node. Set affinity to empty on a single-node cluster.
  affinity: |
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/name: {{ template "vault.name" . }}
              app.kubernetes.io/instance: "{{ .Release.Name }}"
              component: server
          topologyKey: kubernetes.io/hostname
  topologySpreadConstraints: []
  tolerations: []
  nodeSelector: {}

  # Restricts who can reach the servers. The servers can always reach each other.
  networkPolicy:
    enabled: false
    # An empty list allows all egress. If you add rules, the chart also allows egress to the other servers and to DNS. Remember to allow the
    # Kubernetes API server.
    egress: []
    ingress:
      - from:
          - namespaceSelector: {}
        ports:
          - port: 8200
            protocol: TCP

  priorityClassName: ""

  # Labels and annotations of the pods; annotations are YAML or a string.
  extraLabels: {}
  annotations: {}

  # Adds a hash of the configuration to the pods and the ConfigMap, so that a configuration change updates the pods.
  includeConfigAnnotation: false

  # The Services. vault routes to any server, vault-active to the active server, and vault-standby to the others.
  service:
    enabled: true
    active:
      enabled: true
      # The type of this Service. Default: the main Service's type, or ClusterIP if the main Service is a LoadBalancer.
      # type: LoadBalancer
      # YAML or a string; for this Service only.
      annotations: {}
      extraLabels: {}
    standby:
      enabled: true
      # type: LoadBalancer
      annotations: {}
      extraLabels: {}
    # vault-internal, the headless Service that the servers use to find each other.
    internal:
      annotations: {}
    # Select pods of this release only.
    instanceSelector:
      enabled: true
    # clusterIP: None
    # LoadBalancer applies only to the main Service, because K3s allows one load balancer per port.
    # type: ClusterIP
    # The client addresses that a load balancer accepts.
    # loadBalancerSourceRanges: [10.0.0.0/16]
    ipFamilyPolicy: ""
    ipFamilies: []
    # Includes sealed servers, so that they can be unsealed through the Service.
    publishNotReadyAddresses: true
    # For the types NodePort and LoadBalancer.
    externalTrafficPolicy: Cluster
    # The node ports of the main, active and standby Services, for the types NodePort and LoadBalancer.
    # nodePort: 30000
    # activeNodePort: 30001
    # standbyNodePort: 30002
    port: 8200
    targetPort: 8200
    # Applied to the main, active, standby and internal Services. YAML or a string.
    annotations: {}
    # Applied to the main, active and standby Services.
    extraLabels: {}

  # A volume for each server's data, and another for its audit log.
  dataStorage:
    enabled: true
    size: 10Gi
    mountPath: /vault/data
    # null uses the cluster's default storage class.
    storageClass: null
    accessMode: ReadWriteOnce
    annotations: {}
    labels: {}
  auditStorage:
    enabled: false
    size: 10Gi
    mountPath: /vault/audit
    storageClass: null
    accessMode: ReadWriteOnce
    annotations: {}
    labels: {}

  # What happens to the volumes when the StatefulSet is deleted or scaled down.
  persistentVolumeClaimRetentionPolicy: {}
  # whenDeleted: Retain
  # whenScaled: Retain

  # Enables TLS with a single value. The listener gets the certificate, clients and probes use HTTPS, and the servers use the certificate to verify
  # each other.
  tls:
    # Default: false. Once it is true, helm upgrade turns it off only if you set false.
    enabled: null
    # generated: a Job creates a CA and a certificate in a Secret, and renews them.
    # certManager: cert-manager creates the Secret, using issuerRef or a CA that the chart sets up.
    # secret: you create the Secret, with tls.crt, tls.key and ca.crt. The certificate must be valid for vault.NAMESPACE.svc,
    # *.vault-internal.NAMESPACE.svc, *.vault-internal and 127.0.0.1.
    source: generated
    # Default: NAME-tls.
    secretName: ""
    # The certificate's lifetime. The certificate is renewed when less than renewBefore remains.
    duration: 8760h
    renewBefore: 2920h
    # When the Job checks whether a generated certificate needs renewal.
    renewSchedule: "17 3 * * *"
    # Additional names and addresses, such as those of an Ingress.
    dnsNames: []
    ipAddresses: []
    # For certManager.
    issuerRef:
      name: ""
      kind: Issuer
      group: cert-manager.io

  # With global.openshift: OpenShift writes a certificate for the main Service into the Secret, and the CA certificate into the ConfigMap.
  # Mount both with server.volumes, point the listener to the mounted files, and set global.tlsDisable=false.
  serviceCA:
    enabled: false
    secretName: vault-tls
    configMapName: service-ca-bundle

  # The seals that unseal the servers, in the order in which they are tried. If empty, the servers use key shares or the seal blocks in the
  # configuration. To change the seals of an existing cluster, keep the current seal in the list, and run "vault operator seals apply". See
  # docs/operations/auto-unseal.md.
  #   type        shamir, tpm, static, transit, awskms, gcpckms, azurekeyvault or pkcs11
  #   name        required if two seals have the same type
  #   config      the block's settings (docs/reference/configuration.md); they are stored in a ConfigMap
  #   secretName  a Secret that holds the settings listed in secretKeys; each setting's name is its key in the Secret
  #   disabled    true marks the seal for removal; the seal can still unseal the cluster until the removal is applied
  seals: null
  # - type: tpm
  #   config: {pcrs: "7"}
  # - type: shamir
  # - type: static
  #   config: {current_key_id: "1"}
  #   secretName: unseal
  #   secretKeys: [current_key]
  # - type: transit
  #   config: {address: "https://vault.example.com:8200", mount_path: transit, key_name: autounseal}
  #   secretName: transit
  #   secretKeys: [token]
  # - type: awskms # with the role in serviceAccount.annotations
  #   config: {region: eu-west-1, kms_key_id: alias/strongroom}
  # - type: gcpckms # with Workload Identity, or secretKeys: [credentials]
  #   config: {project: my-project, region: global, key_ring: strongroom, crypto_key: unseal}
  # - type: azurekeyvault # with extraLabels: {azure.workload.identity/use: "true"}, or secretKeys: [client_secret]
  #   config: {vault_name: my-vault, key_name: unseal}
  # - type: pkcs11 # needs an image with the vendor's library
  #   config: {lib: /usr/lib/softhsm/libsofthsm2.so, token_label: strongroom, key_label: unseal}
  #   secretName: hsm
  #   secretKeys: [pin]

  # How the pod accesses /dev/tpmrm0, for the tpm seal. Mounting the device is not enough: the container runtime must allow it too.
  tpm:
    # The resource name that a device plugin uses for the TPM, such as squat.ai/tpm. This needs no privileges.
    resource: ""
    # If there is no device plugin, set this to run a privileged container, which can access all of the node's devices. The server still does not run
    # as root.
    privileged: false
    # The ID of the group that owns the device (stat -c %g /dev/tpmrm0). The ID must be the same on every node. 0 adds no group.
    group: 0

  # The other servers unseal a restarted server, as long as one of them is unsealed. A new server still needs the key shares once, to join. Before
  # you enable this, read who can obtain the keys: docs/operations/auto-unseal.md. Peer unsealing requires server.ha.raft and server.authDelegator.
  peerUnseal:
    # Default: false. Once it is true, helm upgrade turns it off only if you set false.
    enabled: null
    # The audience and the lifetime of the pods' tokens.
    audience: strongroom-peer-unseal
    expirationSeconds: 600

  # A single server that stores nothing on disk and needs no unsealing. Use it only for experiments.
  dev:
    enabled: false
    # With "", the server generates a token.
    devRootToken: root

  # A single server with a volume. true, false, or "-" to follow global.enabled. server.dev.enabled and server.ha.enabled take precedence.
  standalone:
    enabled: "-"
    # The server's configuration, in HCL or JSON. It is rendered as a template, and HOST_IP, POD_IP and HOSTNAME are replaced in the pod. It is
    # stored in a ConfigMap, so put secrets in extraSecretEnvironmentVars or a mounted Secret.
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

  # Several servers, of which one is active.
  ha:
    enabled: false
    # Default: 3. helm upgrade removes servers only if you set a number.
    replicas: null

    # The address that each server advertises to clients. Default: the pod's address.
    apiAddr: null
    # The address that each server advertises to the other servers. Default: https://$(HOSTNAME).NAME-internal:8201.
    clusterAddr: null

    # The servers store the data themselves and replicate it with Raft. No other HA storage is supported. If raft is disabled, you must provide a
    # complete configuration in server.ha.config.
    raft:
      enabled: false
      # Uses an environment variable to set each server's node ID to its pod name. The node ID defaults to the pod name anyway.
      setNodeId: false
      # The server's configuration, with the same rules as server.standalone.config. New servers find the others automatically: unless you write
      # retry_join, the chart adds one for each server.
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

    # The configuration to use when raft.enabled is false.
    config: ""

    # Keeps a quorum when nodes are drained.
    disruptionBudget:
      enabled: true
      # Default: the largest number that preserves a quorum, such as 1 of 3 or 2 of 5.
      maxUnavailable: null

  serviceAccount:
    create: true
    # Default: the StatefulSet's name if create is true, and "default" otherwise.
    name: ""
    # Creates a Secret with a non-expiring token for the service account. This is not recommended.
    createSecret: false
    # YAML or a string.
    annotations: {}
    extraLabels: {}
    # Lets the servers label their pods. The active and standby Services select pods by these labels.
    serviceDiscovery:
      enabled: true

  statefulSet:
    # YAML or a string.
    annotations: {}
    # These replace the chart's security contexts. YAML or a string. The defaults satisfy the restricted Pod Security profile: user 100, group 1000
    # (see server.uid and server.gid), no privileges, no capabilities, and a read-only file system.
    securityContext:
      pod: {}
      container: {}

  hostNetwork: false

# A separate Service for the web UI. The UI itself is enabled by "ui = true" in the configuration.
ui:
  # true, false, or "-" to follow global.enabled.
  enabled: false
  publishNotReadyAddresses: true
  # Routes only to the active server.
  activeVaultPodOnly: false
  serviceType: ClusterIP
  serviceNodePort: null
  externalPort: 8200
  targetPort: 8200
  serviceIPFamilyPolicy: ""
  serviceIPFamilies: []
  # For the types NodePort and LoadBalancer.
  externalTrafficPolicy: Cluster
  # For the type LoadBalancer.
  # loadBalancerSourceRanges:
  #   - 10.0.0.0/16
  # loadBalancerIP:
  # YAML or a string.
  annotations: {}
  extraLabels: {}

# A ServiceMonitor and a PrometheusRule. Both require the Prometheus operator.
serverTelemetry:
  serviceMonitor:
    enabled: false
    # Labels that Prometheus uses to select the ServiceMonitor. Default: release=prometheus.
    selectors: {}
    # Labels of the Service to scrape. The default is the active server; vault-internal: "true" selects all servers.
    matchLabels: {}
    interval: 30s
    scrapeTimeout: 10s
    # TLS settings for scraping the servers. Default: derived from server.tls.
    tlsConfig: {}
    # The token for scraping. It is required unless the listener sets unauthenticated_metrics_access.
    authorization: {}
    metricRelabelings: []
    relabelings: []
  prometheusRules:
    enabled: false
    selectors: {}
    # Alerts for a missing leader, sealed servers, and the findings of "vault operator doctor".
    # See docs/operations/monitoring.md. With server.ha, a second ServiceMonitor scrapes every server for the alerts' metrics,
    # unless serviceMonitor.matchLabels is set.
    healthAlerts: true
    # Alerts for missing, failing and stale snapshots. false also omits the findings of the check "backup".
    backupAlerts: true
    # Alerts for an unhealthy seal and for seal changes that await approval. false also omits the findings of the check "power".
    sealAlerts: true
    # An alert for KV secrets that are expired, due for rotation, or hold an expiring certificate. See docs/guides/kv.md#find-stale-secrets.
    secretAlerts: true
    # Your own rules, added as a separate group.
    rules: []
    # - alert: vault-busy
    #   expr: vault_core_in_flight_requests > 1000
    #   for: 5m
