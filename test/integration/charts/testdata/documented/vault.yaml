# The names of the values that HashiCorp documents for its Vault chart 0.34, by what this chart does with them.
# A key lists sections, and its value lists the names in each of them.
work:
  "": nameOverride fullnameOverride
  global: enabled namespace imagePullSecrets tlsDisable externalVaultAddr openshift serverTelemetry.prometheusOperator
  injector: enabled replicas port metrics.enabled externalVaultAddr authPath logLevel logFormat revokeOnShutdown failurePolicy namespaceSelector
    objectSelector webhookAnnotations podDisruptionBudget strategy service.annotations serviceAccount.annotations agentImage.repository agentImage.tag
  injector server: resources extraEnvironmentVars affinity topologySpreadConstraints tolerations nodeSelector priorityClassName annotations extraLabels
    hostNetwork uid gid
  injector.image server.image csi.image: repository tag pullPolicy
  injector.agentDefaults: cpuLimit cpuRequest memLimit memRequest ephemeralLimit ephemeralRequest template templateConfig.exitOnRetryFailure
    templateConfig.staticSecretRenderInterval
  injector.livenessProbe injector.readinessProbe injector.startupProbe server.livenessProbe server.readinessProbe csi.livenessProbe csi.readinessProbe:
    failureThreshold initialDelaySeconds periodSeconds successThreshold timeoutSeconds
  injector.webhook: failurePolicy matchPolicy timeoutSeconds namespaceSelector objectSelector annotations
  injector.certs: secretName caBundle certName keyName
  injector.securityContext server.statefulSet.securityContext csi.daemonSet.securityContext: pod container
  server: enabled updateStrategyType logLevel logFormat hostAliases authDelegator.enabled extraInitContainers extraContainers shareProcessNamespace extraArgs
    extraPorts terminationGracePeriodSeconds preStopSleepSeconds preStop postStart extraSecretEnvironmentVars extraVolumes volumes volumeMounts
    includeConfigAnnotation persistentVolumeClaimRetentionPolicy statefulSet.annotations livenessProbe.execCommand dev.enabled dev.devRootToken
    standalone.enabled standalone.config
  server.serviceCA: enabled secretName configMapName
  server.ingress server.httproute server.route: enabled labels annotations activeService
  server.ingress: ingressClassName pathType hosts extraPaths tls
  server.httproute: hostnames parentRefs matches filters additionalRules
  server.route: host tls.termination
  server.livenessProbe server.readinessProbe: enabled path port
  server.networkPolicy: enabled egress ingress
  server.service: enabled active.enabled active.annotations standby.enabled standby.annotations instanceSelector.enabled clusterIP type ipFamilyPolicy
    ipFamilies publishNotReadyAddresses externalTrafficPolicy nodePort activeNodePort standbyNodePort port targetPort annotations
  server.dataStorage server.auditStorage: enabled size mountPath storageClass accessMode annotations labels
  server.ha: enabled replicas apiAddr clusterAddr config raft.enabled raft.setNodeId raft.config disruptionBudget.enabled disruptionBudget.maxUnavailable
  server.serviceAccount: create name createSecret annotations extraLabels serviceDiscovery.enabled
  ui: enabled publishNotReadyAddresses activeVaultPodOnly serviceType serviceNodePort externalPort targetPort serviceIPFamilyPolicy serviceIPFamilies
    externalTrafficPolicy loadBalancerSourceRanges loadBalancerIP annotations
  csi: enabled volumes volumeMounts resources hmacSecretName hostNetwork priorityClassName logLevel debug extraArgs
  csi.daemonSet: updateStrategy.type updateStrategy.maxUnavailable providersDir kubeletRootDir
  csi.daemonSet csi.pod csi.serviceAccount: annotations extraLabels
  csi.pod: tolerations nodeSelector affinity
  serverTelemetry.serviceMonitor: enabled selectors interval scrapeTimeout tlsConfig authorization metricRelabelings matchLabels
  serverTelemetry.prometheusRules: enabled selectors rules
warn:
  global.psp: enable annotations
  injector: leaderElector.enabled
  server: enterpriseLicense.secretName enterpriseLicense.secretKey ha.raft.redundancyZones.enabled
  server.listenerset: enabled labels annotations parentRef listeners
  csi.agent: enabled extraArgs image.repository image.tag image.pullPolicy logFormat logLevel resources securityContext.container
