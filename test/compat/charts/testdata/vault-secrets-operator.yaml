defaults: {}

all-components:
  controller: {replicas: 2, podDisruptionBudget: {enabled: true, maxUnavailable: 1}}
  defaultVaultConnection: {enabled: true, address: "https://vault.vault:8200", caCertSecret: vault-ca}
  defaultAuthMethod: {enabled: true, kubernetes: {role: app, tokenAudiences: [vault]}}
  telemetry: {serviceMonitor: {enabled: true}, alerts: {enabled: true}, dashboard: {enabled: true}}

namespaces:
  watchNamespaces: [myapp]
  controller: {manager: {resources: {limits: {cpu: null}}}, podSecurityContext: {seccompProfile: null}}

config-resources:
  configResources: {enabled: true}

recommended: {recommended: true}
