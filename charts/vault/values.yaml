# What the chart can be told, and what it does when it is told nothing. The names and meanings are those of the widely used Vault chart (0.34), so that a
# values file written for it can be used here; what is new stands under server.tls and server.peerUnseal. Where a value is "YAML or a string", a string is
# a template: it may use {{ .Release.Name }} and the like.
#
# An empty (null) value means the default. It means "none" only for server.affinity, injector.affinity, server.networkPolicy.ingress, and the requests and
# limits of injector.agentDefaults.

global:
  # Off renders nothing, except what is switched on with true below.
  enabled: true

  # Where everything goes; empty is the namespace that helm is given.
  namespace: ""

  # Secrets for pulling images: names, or maps with a name.
  imagePullSecrets: []

  # The chart refuses images that look like HashiCorp's or OpenBao's. Set true if your copy of Strongroom's image has such a name or tag.
  skipImageCheck: false

  # Says that the servers speak plain HTTP. With false, write the listener's certificates into the configuration yourself;
  # server.tls does both for you, and makes the certificates.
  tlsDisable: true

  # The address of a server that is elsewhere. None is installed then, only the service account that it checks logins with.
  externalVaultAddr: ""

  # OpenShift: leaves the security contexts to it, and renders server.route instead of server.ingress.
  openshift: false

  serverTelemetry:
    # The same as serverTelemetry.serviceMonitor.enabled.
    prometheusOperator: false

# The agent injector: pods with the annotation vault.hashicorp.com/agent-inject get an agent, which writes secrets into files in memory.
injector:
  # true, false, or "-" for what global.enabled says. Empty is false, unlike in HashiCorp's chart, but helm upgrade from that chart keeps its injector.
  enabled: ""

  # Every replica renews the certificate: there is no leader, so that leaderElector.enabled changes nothing.
  replicas: 1
  leaderElector:
    enabled: true

  port: 8080

  # Metrics for Prometheus at /metrics of that port.
  metrics:
    enabled: false

  # An older name of global.externalVaultAddr.
  externalVaultAddr: ""

  # The image of the injector, and that of the agents. Without a repository, they have the server's repository and, by default, its tag.
  image:
    repository: ""
    tag: ""
    pullPolicy: IfNotPresent
  agentImage:
    repository: ""
    tag: ""

  # auto: agents are init containers that stay, where every node knows them (Kubernetes 1.32 and newer; set true for 1.29 and newer, if all nodes are
  # as new). Jobs end then, and secrets are there before the application starts. false: an init container and a sidecar.
  nativeSidecars: auto

  # What agents have whose pod does not say it. Empty requests and limits are none.
  agentDefaults:
    cpuLimit: 500m
    cpuRequest: 250m
    memLimit: 128Mi
    memRequest: 64Mi
    ephemeralLimit: ""
    ephemeralRequest: ""
    # The form of secrets without a template: map or json.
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

  # Where the auth method for Kubernetes is mounted.
  authPath: auth/kubernetes

  # trace, debug, info, warn or error; standard or json.
  logLevel: info
  logFormat: standard

  # Agents revoke their token when their pod ends.
  revokeOnShutdown: false

  webhook:
    # Fail: an annotated pod waits for an injector that is away. Ignore: it starts without secrets. Empty is Fail, and Ignore before Kubernetes 1.30,
    # where the injector is asked about every pod.
    failurePolicy: ""
    matchPolicy: Exact
    timeoutSeconds: 30
    # YAML or a string.
    namespaceSelector: {}
    # matchLabels:
    #   sidecar-injector: enabled
    # The injector's own pods must not need an injector.
    objectSelector: |
      matchExpressions:
        - key: app.kubernetes.io/name
          operator: NotIn
          values:
            - {{ template "vault.name" . }}-agent-injector
    annotations: {}

  # Older names of the same under webhook.
  failurePolicy: ""
  namespaceSelector: {}
  objectSelector: {}
  webhookAnnotations: {}

  # The certificate of the webhook. Without a Secret the injector makes and renews it.
  certs:
    secretName: null
    # PEM, as it is or in base64: the authority of the certificate. Empty where cert-manager fills it in, by an annotation of the webhook.
    caBundle: ""
    certName: tls.crt
    keyName: tls.key

  # Whole security contexts instead of the chart's, which pass Pod Security's "restricted". YAML or a string.
  securityContext:
    pod: {}
    container: {}

  resources: {}

  # Options of `vault injector`, such as AGENT_INJECT_TLS_MIN_VERSION. What is set here replaces what the chart would set.
  extraEnvironmentVars: {}

  # Which nodes. YAML or a string. Replicas are on several nodes, if there are.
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

  # For clusters whose API server does not reach pods.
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

# Volumes of secrets. docs/guides/volumes.md explains them. Their pods need folders of the node, so their namespace must allow what Pod Security calls privileged.
csi:
  # The provider "vault" for the Secrets Store CSI driver, on each node. Install the driver first: https://secrets-store-csi-driver.sigs.k8s.io
  enabled: false

  # Strongroom's own driver, for volumes that follow every change. It needs no other.
  driver:
    enabled: false
    # What pods call it. A second release, for another server, needs another name.
    name: csi.strongroom
    # Whom the service account tokens are for that pods log in with. The auth method's role must have the same audience, or none of both.
    audience: ""

  # Empty is the servers' image, which has both programs.
  image:
    repository: ""
    tag: ""
    pullPolicy: IfNotPresent

  # Volumes and mounts as in a pod's specification, such as certificates that a SecretProviderClass names.
  volumes: null
  volumeMounts: null

  resources: {}

  # The Secret with the key of the version numbers that the driver stores. The provider creates it.
  hmacSecretName: ""

  hostNetwork: false

  daemonSet:
    updateStrategy:
      type: RollingUpdate
      maxUnavailable: ""
    annotations: {}
    # Where the driver looks for providers, and where the kubelet keeps pods: folders of the node.
    providersDir: /etc/kubernetes/secrets-store-csi-providers
    kubeletRootDir: /var/lib/kubelet
    extraLabels: {}
    # YAML or a string. By default the provider is root without any capability, on a read-only file system.
    securityContext:
      pod: {}
      container: {}

  pod:
    annotations: {}
    # Which nodes. YAML or a string.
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

  # trace, debug, info, warn or error. debug is an older way to say logLevel: debug.
  logLevel: info
  debug: false

  # More arguments of "vault csi-provider".
  extraArgs: []

server:
  # true, false, or "-" for what global.enabled says.
  enabled: "-"

  # In all images, the tag may be a digest (sha256:…), or end with one (TAG@sha256:…).
  image:
    repository: strongroom
    tag: 0.1.0-dev
    pullPolicy: IfNotPresent

  # Parallel: the servers need not start in order.
  podManagementPolicy: Parallel

  # How an upgrade replaces pods. OnDelete leaves it to you: delete the standbys' pods one by one, each unsealed before the next, and the active one's
  # last. RollingUpdate is safe where pods unseal by themselves. Empty is RollingUpdate with server.peerUnseal, and OnDelete without.
  # With server.peerUnseal, helm install leaves it OnDelete until the first upgrade, so that --wait does not wait for sealed servers.
  updateStrategyType: ""

  # Under Argo CD, set it while you take over a release of HashiCorp's chart: the chart then refuses values with which the takeover would fail.
  # helm upgrade detects a takeover by itself. See docs/guides/take-over-in-place.md.
  takeover: false

  # trace, debug, info, warn or error; empty leaves it to the configuration.
  logLevel: ""
  # standard or json.
  logFormat: ""

  # What a new cluster is made of: initialize "…" { request "…" { … } } blocks in HCL, which end the configuration. No template, so that a policy's
  # {{identity.entity.id}} stays as it is; secrets come from extraSecretEnvironmentVars or mounted files by eval_source. See docs/operations/declarative.md.
  initialize: ""

  # The bucket from which an empty cluster restores itself. Servers that have data ignore it. See docs/operations/backup.md.
  restore:
    # s3://BUCKET/PREFIX; empty: no restore.
    url: ""
    # A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and optionally AWS_ENDPOINT_URL and AWS_REGION. Schedules without their own
    # credentials use it too. Empty: the pod's identity.
    secretName: ""
    # These take precedence over the Secret.
    endpoint: ""
    region: ""
    # Restore the last snapshot before this time (RFC 3339), and not the newest.
    at: ""
    # Needed only if the prefix has snapshots of several clusters.
    clusterId: ""

  # Requests and limits of the server's container. A request of 256Mi and 250m is a good start.
  resources: {}

  # From outside by an Ingress. On OpenShift, see route.
  ingress:
    enabled: false
    labels: {}
    # YAML or a string.
    annotations: {}
    ingressClassName: ""
    pathType: Prefix
    # Leads to the active server where there are several; false: to any of them.
    activeService: true
    hosts:
      - host: chart-example.local
        paths: [] # none: /
    # Put before the paths of every host, as they are.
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

  # From outside by a Gateway.
  httproute:
    enabled: false
    labels: {}
    # YAML or a string.
    annotations: {}
    activeService: true
    # The Gateways that it is attached to.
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
    # Whole rules, before the one to the servers.
    additionalRules: []

  # From outside by an OpenShift route.
  route:
    enabled: false
    activeService: true
    labels: {}
    # YAML or a string.
    annotations: {}
    host: chart-example.local
    tls:
      termination: passthrough

  # Lines of the pods' /etc/hosts.
  hostAliases: []
  # - ip: 127.0.0.1
  #   hostnames:
  #     - chart-example.local

  # Binds the service account to system:auth-delegator: logins by Kubernetes and server.peerUnseal ask Kubernetes whose a token is.
  authDelegator:
    enabled: true
    # Also lets it get namespaces, which Kubernetes roles with bound_service_account_namespace_selector need.
    readNamespaces: false

  # Containers that run before the server, and beside it, as in a pod's specification.
  extraInitContainers: null
  extraContainers: null

  # Lets the containers beside it see and signal the server's process.
  shareProcessNamespace: false

  # More arguments of "vault server", in one string.
  extraArgs: ""

  # More ports of the server's container.
  extraPorts: null
  # - containerPort: 8300
  #   name: monitoring

  # Ready is unsealed, unless you give a path. Where clients need a certificate, or VAULT_ADDR is set, "vault status" finds out.
  readinessProbe:
    enabled: true
    # path: /v1/sys/health?standbyok=true
    port: 8200
    failureThreshold: 2
    initialDelaySeconds: 5
    periodSeconds: 5
    successThreshold: 1
    timeoutSeconds: 3

  # Restarts a server that fails it. A sealed server fails this path: add &sealedcode=204&uninitcode=204 unless yours unseal by themselves.
  livenessProbe:
    enabled: false
    # A command instead of the request.
    execCommand: []
    path: /v1/sys/health?standbyok=true
    port: 8200
    failureThreshold: 2
    initialDelaySeconds: 60
    periodSeconds: 5
    successThreshold: 1
    timeoutSeconds: 3

  # How long a server has from being told to stop, in seconds, preStop included. It rarely needs more than preStop and a second.
  # One that is killed earlier may not have handed over leadership, or left the cluster when it was scaled away.
  terminationGracePeriodSeconds: 30

  # How long it waits, for its address to leave the Services, before it hands over leadership and stops.
  preStopSleepSeconds: 5

  # A command instead of that wait and the SIGTERM.
  preStop: []

  # A command after the container's start.
  postStart: []

  # Environment of the server. What is set here replaces what the chart would set.
  extraEnvironmentVars: {}
  # VAULT_TRANSIT_SEAL_KEY_NAME: autounseal

  # The same from Secrets.
  extraSecretEnvironmentVars: []
  # - envName: VAULT_TOKEN
  #   secretName: transit
  #   secretKey: token

  # Secrets and ConfigMaps that are mounted at /vault/userconfig/NAME. An older way to say volumes and volumeMounts.
  extraVolumes: []
  # - type: secret # or configMap
  #   name: my-secret
  #   path: null # instead of /vault/userconfig

  # Volumes and mounts as in a pod's specification.
  volumes: null
  volumeMounts: null

  # Which nodes. YAML or a string. By default no two servers share a node; set it empty where there is one node only.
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

  # Who may reach the servers. They always may reach each other.
  networkPolicy:
    enabled: false
    # None: everything may be reached. With rules, the servers and DNS are added to them; think of the Kubernetes API server.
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

  # Puts a hash of the configuration on the pods and the ConfigMap, so that a change of it changes the pods.
  includeConfigAnnotation: false

  # The Services. vault leads to any server, vault-active to the active one, vault-standby to the others.
  service:
    enabled: true
    active:
      enabled: true
      # This Service's own; else that of all, unless it is LoadBalancer.
      # type: LoadBalancer
      # YAML or a string; for this Service only.
      annotations: {}
      extraLabels: {}
    standby:
      enabled: true
      # type: LoadBalancer
      annotations: {}
      extraLabels: {}
    # vault-internal, the headless one, by which the servers find each other.
    internal:
      annotations: {}
    # Select pods of this release only.
    instanceSelector:
      enabled: true
    # clusterIP: None
    # LoadBalancer is for the main Service alone: K3s has room for one on each port.
    # type: ClusterIP
    # The clients that a load balancer admits.
    # loadBalancerSourceRanges: [10.0.0.0/16]
    ipFamilyPolicy: ""
    ipFamilies: []
    # Sealed servers too, so that they can be unsealed by the Service.
    publishNotReadyAddresses: true
    # For the types NodePort and LoadBalancer.
    externalTrafficPolicy: Cluster
    # For the types NodePort and LoadBalancer, of the three Services.
    # nodePort: 30000
    # activeNodePort: 30001
    # standbyNodePort: 30002
    port: 8200
    targetPort: 8200
    # Of all four Services. YAML or a string.
    annotations: {}
    extraLabels: {}

  # A volume for each server's data, and another for its audit log.
  dataStorage:
    enabled: true
    size: 10Gi
    mountPath: /vault/data
    # Null is the cluster's default class.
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

  # What becomes of the volumes when the StatefulSet is deleted or made smaller.
  persistentVolumeClaimRetentionPolicy: {}
  # whenDeleted: Retain
  # whenScaled: Retain

  # TLS by one value. The configuration's listener gets the certificate, clients and probes speak https, and the servers trust each other by it.
  tls:
    enabled: false
    # generated: a job of the chart makes a CA and a certificate in a Secret, and renews them.
    # certManager: cert-manager makes the Secret, by issuerRef or by a CA of the chart's own.
    # secret: you make it, with tls.crt, tls.key and ca.crt. It must hold for vault.NAMESPACE.svc, *.vault-internal.NAMESPACE.svc, *.vault-internal and 127.0.0.1.
    source: generated
    # Empty is NAME-tls.
    secretName: ""
    # Of the certificate; renewed when less than renewBefore is left.
    duration: 8760h
    renewBefore: 2920h
    # When the job of "generated" looks.
    renewSchedule: "17 3 * * *"
    # More names and addresses, such as those of an Ingress.
    dnsNames: []
    ipAddresses: []
    # For certManager.
    issuerRef:
      name: ""
      kind: Issuer
      group: cert-manager.io

  # With global.openshift: OpenShift writes a certificate for the main Service into the Secret, and its CA into the ConfigMap.
  # Mount both with server.volumes, name the files in the listener, and set global.tlsDisable=false.
  serviceCA:
    enabled: false
    secretName: vault-tls
    configMapName: service-ca-bundle

  # The seals that open the servers, in the order in which they are tried. Empty: key shares, or the seal blocks of the configuration.
  # To change the seals of an existing cluster, keep the present one in the list, and run "vault operator seals apply". See docs/operations/auto-unseal.md.
  #   type        shamir, tpm, static, transit, awskms, gcpckms, azurekeyvault or pkcs11
  #   name        needed for two of one type
  #   config      the block's settings (docs/reference/configuration.md); they are stored in a ConfigMap
  #   secretName  a Secret with the settings that secretKeys lists, each under its own name
  #   disabled    true: it still opens the cluster, which is about to leave it
  seals: []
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

  # How the pod reaches /dev/tpmrm0, for the tpm seal. Mounting the device is not enough: the container runtime must allow it too.
  tpm:
    # The resource under which a device plugin offers it, such as squat.ai/tpm. This needs no privileges.
    resource: ""
    # Without a device plugin: a privileged container, which has all of the node's devices. The server still does not run as root.
    privileged: false
    # The ID of the group that owns the device, the same on every node: stat -c %g /dev/tpmrm0. 0: none.
    group: 0

  # A restarted server is unsealed by the others, as long as one of them is unsealed. A new one still is given its shares once, to join. Read about who gets
  # the keys by it before: docs/operations/README.md, "Peer unseal". It needs raft and server.authDelegator.
  peerUnseal:
    enabled: false
    # Whom the pods' tokens are for, and how long each holds.
    audience: strongroom-peer-unseal
    expirationSeconds: 600

  # One server that keeps nothing and needs no unsealing, for trying things out.
  dev:
    enabled: false
    devRootToken: root

  # One server with a volume. true, false, or "-" for global.enabled; dev and ha come before it.
  standalone:
    enabled: "-"
    # The server's configuration, in HCL or JSON. It is a template, and HOST_IP, POD_IP and HOSTNAME in it are replaced in the pod.
    # It is kept in a ConfigMap: secrets belong into extraSecretEnvironmentVars or a mounted Secret.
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
    replicas: 3

    # The address of each server for clients; null is its pod's.
    apiAddr: null
    # The address of each server for the others; null is https://$(HOSTNAME).NAME-internal:8201.
    clusterAddr: null

    # The servers keep the data themselves and replicate it by Raft. There is no other way: without it, config must be a whole configuration of yours.
    raft:
      enabled: false
      # Name each server's node after its pod in the environment. It is the pod's name without it, too.
      setNodeId: false
      # As in standalone. New servers find the others by themselves: unless you write retry_join, the chart adds one for each server.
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

    # The configuration where raft.enabled is false.
    config: ""

    # Keeps a quorum when nodes are drained.
    disruptionBudget:
      enabled: true
      # Null is as many as leave a quorum: 1 of 3, 2 of 5.
      maxUnavailable: null

  serviceAccount:
    create: true
    # Empty is the release's name for one that is created, and default for one that is not.
    name: ""
    # A Secret with a token of it that does not expire. Better do without.
    createSecret: false
    # YAML or a string.
    annotations: {}
    extraLabels: {}
    # May it label its pods? The active and standby Services need it.
    serviceDiscovery:
      enabled: true

  statefulSet:
    # YAML or a string.
    annotations: {}
    # Whole security contexts instead of the chart's, which pass Pod Security's "restricted": user 100, group 1000 (see server.uid and server.gid), no
    # privileges, no capabilities, a read-only file system. YAML or a string.
    securityContext:
      pod: {}
      container: {}

  hostNetwork: false

# A Service of its own for the web UI. The UI itself is the configuration's "ui = true".
ui:
  # true, false, or "-" for what global.enabled says.
  enabled: false
  publishNotReadyAddresses: true
  # Leads to the active server only.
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

# Objects of the Prometheus operator, which must be installed.
serverTelemetry:
  serviceMonitor:
    enabled: false
    # Labels by which Prometheus finds it; none: release=prometheus.
    selectors: {}
    # Labels of the Service to scrape. The default is the active server; vault-internal: "true" selects all servers.
    matchLabels: {}
    interval: 30s
    scrapeTimeout: 10s
    # How to trust the servers' TLS; none: by server.tls.
    tlsConfig: {}
    # A token, unless the listener has unauthenticated_metrics_access.
    authorization: {}
    metricRelabelings: []
    relabelings: []
  prometheusRules:
    enabled: false
    selectors: {}
    # Alerts for missing, failing and stale snapshots. See docs/operations/backup.md.
    backupAlerts: true
    # Alerts for an unhealthy seal and for seal changes that wait for consent. See docs/operations/metrics.md.
    # With server.ha, a second ServiceMonitor scrapes the seal metrics of every server, unless serviceMonitor.matchLabels is set.
    sealAlerts: true
    # An alert for KV secrets that are expired, due for rotation, or hold an expiring certificate. See docs/guides/stale-secrets.md.
    secretAlerts: true
    # Your own rules, as one more group.
    rules: []
    # - alert: vault-sealed
    #   expr: vault_core_unsealed == 0
    #   for: 5m
