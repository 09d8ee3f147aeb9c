# All that can be switched on at once, and whatever can be given.
global:
  imagePullSecrets:
    - name: registry
  serverTelemetry:
    prometheusOperator: true
server:
  updateStrategyType: RollingUpdate
  logLevel: debug
  logFormat: json
  extraArgs: -log-level=trace
  resources:
    requests: {memory: 256Mi, cpu: 250m}
    limits: {memory: 512Mi}
  ingress:
    enabled: true
    ingressClassName: nginx
    labels: {traffic: external}
    annotations: |
      nginx.ingress.kubernetes.io/backend-protocol: "HTTPS"
      example.com/release: {{ .Release.Name }}
    hosts:
      - host: vault.example.com
        paths: [/v1, /ui]
    extraPaths:
      - path: /ping
        pathType: Exact
        backend: {service: {name: ping, port: {name: http}}}
    tls:
      - hosts: [vault.example.com]
        secretName: ingress-tls
  httproute:
    enabled: true
    parentRefs:
      - name: gateway
    hostnames: [vault.example.com]
    filters:
      - type: RequestHeaderModifier
        requestHeaderModifier: {set: [{name: x-forwarded-by, value: gateway}]}
    timeouts: {request: 90s}
    additionalRules:
      - matches: [{path: {type: Exact, value: /healthz}}]
        backendRefs: [{group: "", kind: Service, name: health, port: 80, weight: 1}]
  hostAliases:
    - ip: 192.0.2.7
      hostnames: [transit.example.com]
  extraInitContainers:
    - name: plugins
      image: busybox
      command: [sh, -c, "true"]
      securityContext: &restricted
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
  extraContainers:
    - name: audit
      image: busybox
      command: [tail, -F, /vault/audit/audit.log]
      securityContext: *restricted
      volumeMounts:
        - {name: audit, mountPath: /vault/audit, readOnly: true}
  shareProcessNamespace: true
  extraPorts:
    - {containerPort: 8300, name: monitoring}
  livenessProbe:
    enabled: true
    execCommand: [/bin/sh, -c, pidof vault]
  preStopSleepSeconds: 2
  terminationGracePeriodSeconds: 30
  postStart: [/bin/sh, -c, "true"]
  extraEnvironmentVars:
    VAULT_ADDR: https://vault.vault.svc:8200
    retries: 3
  extraSecretEnvironmentVars:
    - {envName: TOKEN, secretName: tokens, secretKey: token}
  extraVolumes:
    - {type: secret, name: my-secret, defaultMode: 288}
    - {type: configMap, name: my-config, path: /etc/config, items: [{key: a, path: b}]}
  volumes:
    - {name: plugins, emptyDir: {}}
  volumeMounts:
    - {name: plugins, mountPath: /usr/local/libexec/vault, readOnly: true}
  affinity: {}
  topologySpreadConstraints: |
    - maxSkew: 1
      topologyKey: topology.kubernetes.io/zone
      whenUnsatisfiable: DoNotSchedule
      labelSelector:
        matchLabels:
          app.kubernetes.io/instance: {{ .Release.Name }}
  tolerations:
    - {key: secrets, operator: Exists, effect: NoSchedule}
  nodeSelector: |
    kubernetes.io/os: linux
  networkPolicy:
    enabled: true
    egress:
      - to: [{ipBlock: {cidr: 10.0.0.0/24}}]
        ports: [{protocol: TCP, port: 443}]
  priorityClassName: important
  extraLabels: {team: security}
  annotations: |
    example.com/pod: "yes"
  includeConfigAnnotation: true
  service:
    type: NodePort
    nodePort: 30000
    activeNodePort: 30001
    standbyNodePort: 30002
    externalTrafficPolicy: Local
    ipFamilyPolicy: SingleStack
    ipFamilies: [IPv4]
    annotations: {example.com/all: "yes"}
    extraLabels: {exposed: "yes"}
    active:
      annotations: {example.com/active: "yes"}
    internal:
      annotations: {example.com/internal: "yes"}
  dataStorage:
    storageClass: fast
    annotations: {example.com/backup: "yes"}
    labels: {tier: gold}
  auditStorage:
    enabled: true
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Delete}
  tls:
    enabled: true
  peerUnseal:
    enabled: true
  ha:
    enabled: true
    apiAddr: https://vault.example.com
    clusterAddr: https://$(HOSTNAME).vault-internal:8201
    raft:
      enabled: true
      setNodeId: true
    disruptionBudget:
      maxUnavailable: 1
  serviceAccount:
    createSecret: true
    annotations: {example.com/identity: vault}
    extraLabels: {team: security}
  statefulSet:
    annotations: {example.com/owner: security}
ui:
  enabled: true
  serviceType: LoadBalancer
  activeVaultPodOnly: true
  loadBalancerIP: 192.0.2.10
  loadBalancerSourceRanges: [192.0.2.0/24]
  annotations: {example.com/ui: "yes"}
serverTelemetry:
  serviceMonitor:
    enabled: true
    selectors: {release: monitoring}
    authorization: {credentials: {name: metrics, key: token}}
    metricRelabelings: [{action: drop, sourceLabels: [__name__], regex: go_.*}]
  prometheusRules:
    enabled: true
    rules:
      - alert: vault-sealed
        expr: vault_core_unsealed == 0
        for: 5m
