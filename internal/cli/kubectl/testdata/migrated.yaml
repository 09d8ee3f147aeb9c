---
apiVersion: v1
data:
  ca.crt: LS0tLS1CRUdJTg==
kind: Secret
metadata:
  name: vault-ca
  namespace: shop
---
# SecretStore vault
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultConnection
metadata:
  name: vault
  namespace: shop
spec:
  address: https://vault.vault:8200
  caCertSecretRef: vault-ca
---
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultAuth
metadata:
  name: vault
  namespace: shop
spec:
  kubernetes:
    audiences:
    - vault
    role: shop
    serviceAccount: app
  method: kubernetes
  mount: k8s
  namespace: team
  vaultConnectionRef: vault
---
# ClusterSecretStore shared. CHECK allowedNamespaces of the VaultAuth: list the namespaces that may use this VaultAuth
# NOT CARRIED OVER: caProvider: the CA certificate is in key root.pem of ConfigMap ca; copy it to the key ca.crt of a Secret, and set caCertSecretRef to that Secret's name
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultConnection
metadata:
  name: shared
  namespace: vault-secrets-operator
spec:
  address: http://vault.vault:8200
---
# CHECK Secret cred: the credential must be in key id, not secret-id
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultAuth
metadata:
  name: shared
  namespace: vault-secrets-operator
spec:
  allowedNamespaces:
  - '*'
  appRole:
    roleId: r1
    secretRef: cred
  method: appRole
  mount: approle
  vaultConnectionRef: shared
---
# SecretStore cloud was skipped: its provider is not vault
---
# ExternalSecret app. This manifest may not produce the same Secret, so check each point below.
# Deleting the ExternalSecret can delete its Secret, unless you pass --cascade=orphan.
# To keep the Secret's bytes, use this instead:
#   kubectl strongroom adopt app-secret -n shop
# CHECK property pass.word of secret/data/shop/db: a VaultSecret treats a dot as part of the key's name; to read a value within JSON, use a template: '{{ dig … (fromJson .KEY) }}'
# NOT CARRIED OVER: key all held the whole secret secret/shop/whole as JSON; to keep this key, define it with the template '{{ toJson .Secrets }}'
# NOT CARRIED OVER: version 3 of shop/more: a VaultSecret reads the latest version; use a VaultStaticSecret to pin a version
# NOT CARRIED OVER: dataFrom.rewrite.merge
# CHECK find in secret/shop/keys: a VaultSecret writes each key of each matching secret separately, as PATH_KEY; it does not write one JSON value per secret
# NOT CARRIED OVER: find.tags
# CHECK the functions in spec.target.template: docs/guides/operator.md lists the supported functions
# CHECK the annotation secrets.hashicorp.com/dry-run: remove it once the ExternalSecret is gone, to start the sync
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultSecret
metadata:
  annotations:
    secrets.hashicorp.com/dry-run: "true"
  name: app
  namespace: shop
spec:
  refreshAfter: 5m
  sources:
  - base64Keys:
    - pass.word
    includes:
    - ^login$
    - ^pass\.word$
    kv:
      path: secret/shop/db
    rewrite:
    - pattern: ^login$
      replacement: user
    - pattern: ^pass\.word$
      replacement: pass
  - includes:
    - ^user$
    kv:
      path: secret/shop/db
    rewrite:
    - pattern: ^user$
      replacement: login
  - kv:
      path: secret/shop/more
    rewrite:
    - pattern: ^(.*)$
      replacement: M_$1
  - find:
      match: .*prod$
      path: secret/shop/keys
  target:
    deletionPolicy: Retain
    name: app-secret
    overwrite: true
    template:
      metadata:
        labels:
          app: shop
      stringData:
        password: '{{ .pass }}'
        username: '{{ .user }}'
      type: kubernetes.io/basic-auth
  vaultAuthRef: vault
---
# ExternalSecret once. This manifest may not produce the same Secret, so check each point below.
# Deleting the ExternalSecret can delete its Secret, unless you pass --cascade=orphan.
# NOT CARRIED OVER: refreshPolicy CreatedOnce: a VaultSecret always keeps its Secret in sync
# NOT CARRIED OVER: refreshInterval 0s: a VaultSecret always keeps its Secret in sync
# NOT CARRIED OVER: creationPolicy Merge: a VaultSecret deletes every other key of its Secret; run `kubectl strongroom diff` first
# NOT CARRIED OVER: deletionPolicy Delete: if the source is deleted, the Secret keeps its last values and the status reports the problem
# CHECK the annotation secrets.hashicorp.com/dry-run: remove it once the ExternalSecret is gone, to start the sync
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultSecret
metadata:
  annotations:
    secrets.hashicorp.com/dry-run: "true"
  name: once
  namespace: shop
spec:
  sources:
  - kv:
      path: old/a/b
  target:
    name: once
    overwrite: true
  vaultAuthRef: vault-secrets-operator/shared
---
# ExternalSecret mail was skipped: a VaultSecret cannot read its source. To move its values:
#   kubectl strongroom adopt smtp -n shop
---
# ExternalSecret exact. Apply this manifest, and compare its source with the Secret:
#   kubectl strongroom diff exact -n shop
# If nothing differs, delete the ExternalSecret but keep its Secret:
#   kubectl delete externalsecret exact -n shop --cascade=orphan
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultSecret
metadata:
  name: exact
  namespace: shop
spec:
  sources:
  - kv:
      path: secret/shop/exact
  target:
    name: exact
    overwrite: true
  vaultAuthRef: vault
---
# ExternalSecret ecr was skipped: it generates values
---
# PushSecret push
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultPushSecret
metadata:
  name: push
  namespace: shop
spec:
  deletionPolicy: Delete
  mount: secret
  path: shop/all
  secretRef:
    name: made-here
  type: kv-v2
  vaultAuthRef: vault
---
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultPushSecret
metadata:
  name: push-2
  namespace: shop
spec:
  deletionPolicy: Delete
  includes:
  - ^key$
  - ^other$
  mount: secret
  path: shop/pushed
  rewrite:
  - pattern: ^key$
    replacement: KEY
  secretRef:
    name: made-here
  type: kv-v2
  vaultAuthRef: vault
---
# PushSecret push was skipped for the store cloud: its provider is not vault
---
# SealedSecret sealed was skipped: its values are not on the server. To move them:
#   kubectl strongroom adopt sealed -n shop
---
# ConfigMap other was skipped: migrate converts only ExternalSecret, SecretStore, ClusterSecretStore, PushSecret and SealedSecret
