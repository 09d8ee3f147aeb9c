# Every field that the Vault Secrets Operator's API reference documents, with a value of its documented form.
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultConnection
metadata: {name: all, namespace: documented}
spec:
  address: https://vault.example:8200
  headers: {X-A: b}
  tlsServerName: vault
  caCertSecretRef: ca
  caCertPath: /etc/ca.crt
  skipTLSVerify: false
  timeout: 30s
---
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultAuthGlobal
metadata: {name: all, namespace: documented}
spec:
  allowedNamespaces: [a, '*']
  vaultConnectionRef: documented/all
  defaultVaultNamespace: team
  defaultAuthMethod: kubernetes
  defaultMount: k
  params: {a: b}
  headers: {X-A: b}
  kubernetes: {role: r, serviceAccount: s, audiences: [v], tokenExpirationSeconds: 600, namespace: team, mount: m, params: {a: b}, headers: {X-A: b}}
  jwt: {role: r, secretRef: s, serviceAccount: s, audiences: [v], tokenExpirationSeconds: 600, namespace: team, mount: m, params: {a: b}, headers: {X-A: b}}
  appRole: {roleId: r, secretIDPath: /etc/id, secretRef: s, namespace: team, mount: m, params: {a: b}, headers: {X-A: b}}
  aws: {role: r, region: r, headerValue: h, sessionName: s, stsEndpoint: e, iamEndpoint: e, secretRef: s, irsaServiceAccount: i, namespace: team, mount: m, params: {a: b}, headers: {X-A: b}}
  gcp: {role: r, workloadIdentityServiceAccount: w, region: r, clusterName: c, projectID: p, namespace: team, mount: m, params: {a: b}, headers: {X-A: b}}
---
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultAuth
metadata: {name: all, namespace: documented}
spec:
  vaultConnectionRef: documented/all
  vaultAuthGlobalRef: {name: all, namespace: documented, mergeStrategy: {headers: union, params: replace}, allowDefault: true}
  namespace: team
  allowedNamespaces: ['*']
  method: gcp
  mount: m
  params: {a: b}
  headers: {X-A: b}
  kubernetes: {role: r, serviceAccount: s, audiences: [v], tokenExpirationSeconds: 600}
  appRole: {roleId: r, secretIDPath: /etc/id, secretRef: s}
  jwt: {role: r, secretRef: s, serviceAccount: s, audiences: [v], tokenExpirationSeconds: 600}
  aws: {role: r, region: r, headerValue: h, sessionName: s, stsEndpoint: e, iamEndpoint: e, secretRef: s, irsaServiceAccount: i}
  gcp: {role: r, workloadIdentityServiceAccount: w, region: r, clusterName: c, projectID: p}
  storageEncryption: {mount: t, keyName: k}
---
apiVersion: secrets.hashicorp.com/v1beta1
kind: SecretTransformation
metadata: {name: all, namespace: documented}
spec:
  templates: {key: {name: team, text: t}}
  sourceTemplates: [{name: team, text: t}]
  includes: ['.*']
  excludes: ['.*']
---
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultStaticSecret
metadata: {name: all, namespace: documented}
spec:
  vaultAuthRef: documented/all
  namespace: team
  mount: m
  path: p
  version: 2
  type: kv-v2
  refreshAfter: 1.5h
  hmacSecretData: false
  rolloutRestartTargets: [{kind: Deployment, name: d}, {kind: DaemonSet, name: d}, {kind: StatefulSet, name: s}, {kind: argo.Rollout, name: r}]
  destination:
    name: d
    create: true
    overwrite: true
    labels: {a: b}
    annotations: {a: b}
    type: Opaque
    transformation:
      templates: {key: {name: team, text: t}}
      transformationRefs: [{namespace: documented, name: all, templateRefs: [{name: team, keyOverride: k}], ignoreIncludes: true, ignoreExcludes: true}]
      includes: ['.*']
      excludes: ['.*']
      excludeRaw: true
  syncConfig: {instantUpdates: true}
---
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultDynamicSecret
metadata: {name: all, namespace: documented}
spec:
  vaultAuthRef: documented/all
  namespace: team
  mount: m
  requestHTTPMethod: POST
  path: p
  params: {a: b}
  renewalPercent: 90
  revoke: true
  allowStaticCreds: true
  rolloutRestartTargets: [{kind: Deployment, name: d}]
  destination: {name: d, create: true, overwrite: true}
  refreshAfter: 30s
---
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultPKISecret
metadata: {name: all, namespace: documented}
spec:
  vaultAuthRef: documented/all
  namespace: team
  mount: m
  role: r
  revoke: true
  clear: true
  expiryOffset: 30s
  issuerRef: default
  rolloutRestartTargets: [{kind: Deployment, name: d}]
  destination: {name: d, create: true, overwrite: true, type: kubernetes.io/tls}
  commonName: c
  altNames: [a, b]
  ipSans: [127.0.0.1]
  uriSans: ['spiffe://a']
  otherSans: ['1.2.3;UTF8:x']
  userIDs: [u]
  ttl: 30d
  format: pem_bundle
  privateKeyFormat: pkcs8
  notAfter: '2030-01-02T03:04:05Z'
  excludeCNFromSans: true
