# The names of the values in the documentation of the Vault Secrets Operator 1.3, by what this chart does with them.
# A key lists sections, and its value lists the names in each of them.
work:
  controller: replicas priorityClassName strategy hostAliases nodeSelector tolerations affinity topologySpreadConstraints imagePullSecrets extraLabels
    annotations podSecurityContext.runAsNonRoot securityContext.allowPrivilegeEscalation kubernetesClusterDomain terminationGracePeriodSeconds
  controller.podDisruptionBudget: enabled maxUnavailable minAvailable
  controller.rbac.clusterRoleAggregation: viewerRoles editorRoles userFacingRoles.view userFacingRoles.edit
  controller.manager: image.pullPolicy image.repository image.tag logging.level globalTransformationOptions.excludeRaw
    globalVaultAuthOptions.allowDefaultGlobals maxConcurrentReconciles kubeClient.qps kubeClient.burst extraEnv extraArgs volumes
  controller.manager.resources hooks.resources: limits.cpu limits.memory requests.cpu requests.memory
  metricsService: ports type
  defaultVaultConnection: enabled address caCertSecret tlsServerName skipTLSVerify headers
  defaultAuthMethod: enabled namespace allowedNamespaces method mount params headers jwt.secretRef appRole.roleId appRole.secretRef
  defaultAuthMethod.kubernetes defaultAuthMethod.jwt: role serviceAccount tokenAudiences
  defaultAuthMethod.vaultAuthGlobalRef: enabled name namespace allowDefault mergeStrategy.headers mergeStrategy.params
  telemetry.serviceMonitor: enabled selectors port path bearerTokenFile interval scrapeTimeout
  hooks.upgradeCRDs: enabled backoffLimit executionTimeout
  tests: enabled
warn:
  controller: preDeleteHookTimeoutSeconds
  controller.kubeRbacProxy csi.driver csi.livenessProbe csi.nodeDriverRegistrar: image.pullPolicy image.repository image.tag
  controller.kubeRbacProxy.resources: limits.cpu limits.memory requests.cpu requests.memory
  controller.manager.logging csi.driver.logging: timeEncoding stacktraceLevel
  controller.manager.backoffOnSecretSourceError csi.driver.backoffOnSecretSourceError: initialInterval maxInterval maxElapsedTime randomizationFactor multiplier
  controller.manager.clientCache: persistenceModel cacheSize numLocks
  controller.manager.clientCache.storageEncryption: enabled vaultConnectionRef keyName transitMount namespace method mount kubernetes jwt appRole aws gcp
    params headers
  controller.controllerConfigMapYaml: health.healthProbeBindAddress leaderElection.leaderElect leaderElection.resourceName webhook.port
  defaultAuthMethod.aws: role region headerValue sessionName stsEndpoint iamEndpoint secretRef irsaServiceAccount
  defaultAuthMethod.gcp: role workloadIdentityServiceAccount region clusterName projectID
  csi: securityContext hostAliases nodeSelector tolerations affinity imagePullSecrets extraLabels annotations updateStrategy driver.securityContext
    driver.extraEnv driver.logging.level
  csi.driver csi.livenessProbe csi.nodeDriverRegistrar: extraArgs
refuse:
  controller.controllerConfigMapYaml: metrics.bindAddress
  telemetry.serviceMonitor: scheme
  csi: enabled
