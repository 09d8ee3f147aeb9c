defaults: {}

walkthrough:
  server:
    ha: &raft {enabled: true, raft: {enabled: true}}

dev:
  server: {dev: {enabled: true}}

one-node:
  server: {ha: *raft, affinity: null, resources: null, annotations: null, tolerations: null}

five-peers:
  server:
    ha: {enabled: true, replicas: 5, raft: {enabled: true, setNodeId: true}}
    peerUnseal: {enabled: true}

traefik:
  server:
    ha: *raft
    tls: {enabled: true}
    dataStorage: {storageClass: longhorn-vault}
    ingress:
      enabled: true
      ingressClassName: traefik
      annotations: {traefik.ingress.kubernetes.io/router.entrypoints: websecure}
      hosts: [{host: vault.example.com}]
      tls: [{secretName: vault-ingress-tls, hosts: [vault.example.com]}]
    service:
      active: {annotations: {traefik.ingress.kubernetes.io/service.serverstransport: vault-vault@kubernetescrd}}

cert-manager:
  server:
    ha: *raft
    tls: {enabled: true, source: certManager, dnsNames: [vault.example.com]}

own-config:
  global: {tlsDisable: false, imagePullSecrets: [{name: registry}]}
  ui: {enabled: true, serviceType: LoadBalancer}
  server:
    image: {repository: registry.example.com/strongroom, tag: stable}
    resources: {requests: {cpu: 250m, memory: 256Mi}}
    nodeSelector: {pool: secrets}
    tolerations: [{key: secrets, operator: Exists}]
    auditStorage: {enabled: true}
    extraEnvironmentVars: {VAULT_CACERT: /vault/userconfig/tls/ca.crt}
    extraSecretEnvironmentVars: [{envName: VAULT_TOKEN, secretName: transit, secretKey: token}]
    extraVolumes: [{type: secret, name: tls}]
    readinessProbe: {path: "/v1/sys/health?standbyok=true&sealedcode=204&uninitcode=204"}
    ha:
      enabled: true
      raft:
        enabled: true
        config: |
          listener "tcp" {
            address = "[::]:8200"
            tls_cert_file = "/vault/userconfig/tls/tls.crt"
            tls_key_file = "/vault/userconfig/tls/tls.key"
          }
          storage "raft" {
            path = "/vault/data"
          }
          seal "transit" {
            address = "https://transit.example.com:8200"
            key_name = "{{ template "vault.fullname" . }}"
          }

plugins:
  server:
    volumes: [{name: plugins, emptyDir: {}}]
    volumeMounts: [{name: plugins, mountPath: /vault/plugins, readOnly: true}]
    extraInitContainers: [{name: plugins, image: "registry.example.com/plugins:1"}]

openshift:
  global: {openshift: true}
  server: {ha: *raft, route: {enabled: true, host: vault.example.com}}

monitoring:
  server: {ha: *raft, networkPolicy: {enabled: true}}
  serverTelemetry: &monitoring {serviceMonitor: {enabled: true}, prometheusRules: {enabled: true}}

external:
  global: {externalVaultAddr: "http://vault.vault:8200"}
  injector: {enabled: true, affinity: null, agentDefaults: {cpuLimit: null}}
  csi: {driver: {enabled: true}}

all-components:
  injector: {enabled: true}
  csi: {enabled: true, driver: {enabled: true}}
  ui: {enabled: true}
  serverTelemetry: *monitoring
  server:
    ha: *raft
    tls: {enabled: true, source: certManager}
    peerUnseal: {enabled: true}
    livenessProbe: {enabled: true}
    httproute: {enabled: true, parentRefs: [{name: gateway}]}

auto-unseal:
  server:
    ha: *raft
    tpm: {group: 113, resource: squat.ai/tpm}
    seals:
      - {type: awskms, config: {region: eu-west-1, kms_key_id: alias/strongroom}}
      - {type: tpm, config: {pcrs: "7"}}
      - {type: shamir}

restore:
  server: {ha: *raft, restore: {url: "s3://backups/strongroom", secretName: vault-backup}}

recommended: {recommended: true}

recommended-one-node:
  recommended: true
  injector: {enabled: true}
  server: {ha: {replicas: 1}, restore: null}

trial:
  recommended: true
  server: {trial: true}

exposed:
  recommended: true
  server: {expose: {host: vault.example.com, issuerRef: {name: letsencrypt}}}
