apiVersion: external-secrets.io/v1
kind: SecretStore
metadata: {name: vault, namespace: shop}
spec:
  provider:
    vault:
      server: https://vault.vault:8200
      path: secret
      version: v2
      namespace: team
      caBundle: LS0tLS1CRUdJTg==
      auth:
        kubernetes:
          mountPath: k8s
          role: shop
          serviceAccountRef: {name: app, audiences: [vault]}
---
apiVersion: external-secrets.io/v1
kind: ClusterSecretStore
metadata: {name: shared}
spec:
  provider:
    vault:
      server: http://vault.vault:8200
      version: v1
      path: old
      caProvider: {type: ConfigMap, name: ca, key: root.pem}
      auth:
        appRole: {path: approle, roleId: r1, secretRef: {name: cred, key: secret-id}}
---
apiVersion: external-secrets.io/v1
kind: SecretStore
metadata: {name: cloud, namespace: shop}
spec: {provider: {aws: {region: eu}}}
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {name: app, namespace: shop}
spec:
  refreshInterval: 5m
  secretStoreRef: {name: vault}
  target:
    name: app-secret
    creationPolicy: Orphan
    template:
      type: kubernetes.io/basic-auth
      metadata: {labels: {app: shop}}
      data: {username: '{{ .user }}', password: '{{ .pass }}'}
  data:
    - {secretKey: user, remoteRef: {key: shop/db, property: login}}
    - {secretKey: pass, remoteRef: {key: secret/data/shop/db, property: pass.word, decodingStrategy: Base64}}
    - {secretKey: login, remoteRef: {key: shop/db, property: user}}
    - {secretKey: all, remoteRef: {key: shop/whole}}
  dataFrom:
    - extract: {key: shop/more, version: "3"}
      rewrite: [{regexp: {source: '^(.*)$', target: 'M_$1'}}, {merge: {}}]
    - find: {path: shop/keys, name: {regexp: '.*prod$'}, tags: {a: b}}
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {name: once, namespace: shop}
spec:
  refreshInterval: 0s
  refreshPolicy: CreatedOnce
  secretStoreRef: {kind: ClusterSecretStore, name: shared}
  target: {creationPolicy: Merge, deletionPolicy: Delete}
  dataFrom: [{extract: {key: a/b}}]
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {name: mail, namespace: shop}
spec:
  secretStoreRef: {name: cloud}
  target: {name: smtp}
  dataFrom: [{extract: {key: mail}}]
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {name: exact, namespace: shop}
spec:
  secretStoreRef: {name: vault}
  dataFrom: [{extract: {key: shop/exact}}]
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {name: ecr, namespace: shop}
spec:
  dataFrom: [{sourceRef: {generatorRef: {kind: ECRAuthorizationToken, name: ecr}}}]
---
apiVersion: external-secrets.io/v1alpha1
kind: PushSecret
metadata: {name: push, namespace: shop}
spec:
  deletionPolicy: Delete
  secretStoreRefs: [{name: vault, kind: SecretStore}, {name: cloud}]
  selector: {secret: {name: made-here}}
  data:
    - {match: {secretKey: key, remoteRef: {remoteKey: shop/pushed, property: KEY}}}
    - {match: {secretKey: other, remoteRef: {remoteKey: shop/pushed}}}
    - {match: {remoteRef: {remoteKey: shop/all}}}
---
apiVersion: bitnami.com/v1alpha1
kind: SealedSecret
metadata: {name: sealed, namespace: shop}
spec:
  encryptedData: {password: AgBy}
  template:
    type: kubernetes.io/dockerconfigjson
    metadata: {name: pull, labels: {app: shop}, annotations: {sealedsecrets.bitnami.com/managed: "true"}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: other}
