---
# Source: vault/templates/server-network-policy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: vault
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: vault
      app.kubernetes.io/instance: vault
      component: server
  policyTypes:
    - Ingress
    - Egress
  ingress:
    - from:
      - namespaceSelector: {}
      ports:
      - port: 8200
        protocol: TCP
    # The servers among themselves, whatever else is allowed.
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: vault
              app.kubernetes.io/instance: vault
              component: server
      ports:
        - port: 8200
          protocol: TCP
        - port: 8201
          protocol: TCP
  egress:
    - ports:
      - port: 443
        protocol: TCP
      to:
      - ipBlock:
          cidr: 10.0.0.0/24
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: vault
              app.kubernetes.io/instance: vault
              component: server
      ports:
        - port: 8200
          protocol: TCP
        - port: 8201
          protocol: TCP
    # Names; without them the servers do not find each other.
    - ports:
        - port: 53
          protocol: UDP
        - port: 53
          protocol: TCP
---
# Source: vault/templates/server-disruptionbudget.yaml
# As many may be evicted at once as leave a quorum.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: vault
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: vault
      app.kubernetes.io/instance: vault
      component: server
---
# Source: vault/templates/server-serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: vault
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
    team: security
  annotations:
    argocd.argoproj.io/sync-options: Prune=false
    example.com/identity: vault
---
# Source: vault/templates/server-tls-job.yaml
# The same, daily, so that the certificate is renewed in time. The servers read the new one by themselves.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: vault-tls
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
---
# Source: vault/templates/server-serviceaccount-secret.yaml
# A token that does not expire. Kubernetes fills it in.
apiVersion: v1
kind: Secret
metadata:
  name: vault-token
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
  annotations:
    kubernetes.io/service-account.name: vault
type: kubernetes.io/service-account-token
---
# Source: vault/templates/server-config-configmap.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: vault-config
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
  annotations:
    argocd.argoproj.io/sync-options: Prune=false
    argocd.argoproj.io/sync-wave: "-1"
    strongroom/protected: server 0, server 1, server 2, production mode, Raft storage,
      the data volume, TLS, seal peer, file /var/run/secrets/peer/token
    vault.hashicorp.com/config-checksum: c6bd4648c9277f143f8a92fbe9da0c41c833b18252f438fefb4214c53e1ea3b4
data:
  extraconfig-from-values.hcl: |-
    ui = true
    
    listener "tcp" {
      tls_cert_file = "/vault/tls/tls.crt"
      tls_key_file = "/vault/tls/tls.key"
      address = "[::]:8200"
      cluster_address = "[::]:8201"
      # Metrics without a token, for Prometheus.
      #telemetry {
      #  unauthenticated_metrics_access = "true"
      #}
    }
    
    storage "raft" {
      retry_join {
        leader_api_addr = "https://vault-0.vault-internal:8200"
        leader_ca_cert_file = "/vault/tls/ca.crt"
      }
      retry_join {
        leader_api_addr = "https://vault-1.vault-internal:8200"
        leader_ca_cert_file = "/vault/tls/ca.crt"
      }
      retry_join {
        leader_api_addr = "https://vault-2.vault-internal:8200"
        leader_ca_cert_file = "/vault/tls/ca.crt"
      }
    
      path = "/vault/data"
    }
    
    service_registration "kubernetes" {}
    
    seal "peer" {
      token_path = "/var/run/secrets/peer/token"
      audience = "strongroom-peer-unseal"
    }
    disable_mlock = true
---
# Source: vault/templates/server-clusterrolebinding.yaml
# Lets the servers ask Kubernetes whose a token is, which logins by Kubernetes need.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: vault-server-binding
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: system:auth-delegator
subjects:
  - kind: ServiceAccount
    name: vault
    namespace: vault
---
# Source: vault/templates/server-discovery-role.yaml
# Lets a server keep the labels of its pod true, and see whether the StatefulSet still wants it when it is told to stop.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: vault-discovery-role
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, watch, list, update, patch]
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [vault]
    verbs: [get]
  # The doctor checks that these still exist.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get]
  - apiGroups: [""]
    resources: [services]
    resourceNames: [vault-internal]
    verbs: [get]
---
# Source: vault/templates/server-tls-job.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: vault-tls
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [vault-tls, vault-tls-ca]
    verbs: [get, update, patch]
  # A creation cannot be limited to a name.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
---
# Source: vault/templates/server-discovery-rolebinding.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: vault-discovery-rolebinding
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: vault-discovery-role
subjects:
  - kind: ServiceAccount
    name: vault
    namespace: vault
---
# Source: vault/templates/server-tls-job.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: vault-tls
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: vault-tls
subjects:
  - kind: ServiceAccount
    name: vault-tls
    namespace: vault
---
# Source: vault/templates/server-ha-active-service.yaml
# The active server alone: the servers keep the label vault-active true on their pods.
apiVersion: v1
kind: Service
metadata:
  name: vault-active
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
    exposed: "yes"
    vault-active: "true"
  annotations:
    example.com/active: "yes"
    example.com/all: "yes"
spec:
  type: NodePort
  externalTrafficPolicy: Local
  ipFamilyPolicy: SingleStack
  ipFamilies:
    - IPv4
  publishNotReadyAddresses: true
  ports:
    - name: https
      port: 8200
      targetPort: 8200
      nodePort: 30001
    - name: https-internal
      port: 8201
      targetPort: 8201
  selector:
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    component: server
    vault-active: "true"
---
# Source: vault/templates/server-ha-standby-service.yaml
# The servers that are not active; they serve reads too.
apiVersion: v1
kind: Service
metadata:
  name: vault-standby
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
    exposed: "yes"
    vault-active: "false"
  annotations:
    example.com/all: "yes"
spec:
  type: NodePort
  externalTrafficPolicy: Local
  ipFamilyPolicy: SingleStack
  ipFamilies:
    - IPv4
  publishNotReadyAddresses: true
  ports:
    - name: https
      port: 8200
      targetPort: 8200
      nodePort: 30002
    - name: https-internal
      port: 8201
      targetPort: 8201
  selector:
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    component: server
    vault-active: "false"
---
# Source: vault/templates/server-headless-service.yaml
# A name for each pod, by which the servers find each other: not only those that are ready, since a sealed one is a member too.
apiVersion: v1
kind: Service
metadata:
  name: vault-internal
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
    vault-internal: "true"
  annotations:
    argocd.argoproj.io/sync-options: Prune=false
    example.com/all: "yes"
    example.com/internal: "yes"
spec:
  ipFamilyPolicy: SingleStack
  ipFamilies:
    - IPv4
  clusterIP: None
  publishNotReadyAddresses: true
  ports:
    - name: https
      port: 8200
      targetPort: 8200
    - name: https-internal
      port: 8201
      targetPort: 8201
  selector:
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    component: server
---
# Source: vault/templates/server-service.yaml
# Any of the servers, also while it is sealed.
apiVersion: v1
kind: Service
metadata:
  name: vault
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
    exposed: "yes"
  annotations:
    example.com/all: "yes"
spec:
  type: NodePort
  externalTrafficPolicy: Local
  ipFamilyPolicy: SingleStack
  ipFamilies:
    - IPv4
  publishNotReadyAddresses: true
  ports:
    - name: https
      port: 8200
      targetPort: 8200
      nodePort: 30000
    - name: https-internal
      port: 8201
      targetPort: 8201
  selector:
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    component: server
---
# Source: vault/templates/ui-service.yaml
apiVersion: v1
kind: Service
metadata:
  name: vault-ui
  namespace: vault
  labels:
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: vault-ui
    helm.sh/chart: vault-0.1.1
  annotations:
    example.com/ui: "yes"
spec:
  type: LoadBalancer
  loadBalancerIP: 192.0.2.10
  loadBalancerSourceRanges:
    - 192.0.2.0/24
  externalTrafficPolicy: Cluster
  publishNotReadyAddresses: true
  ports:
    - name: https
      port: 8200
      targetPort: 8200
  selector:
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    component: server
    vault-active: "true"
---
# Source: vault/templates/server-statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: vault
  namespace: vault
  labels:
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
  annotations:
    argocd.argoproj.io/sync-options: Prune=false
    example.com/owner: security
    strongroom/protected: server 0, server 1, server 2, production mode, Raft storage,
      the data volume, TLS, seal peer, file /var/run/secrets/peer/token
spec:
  serviceName: vault-internal
  podManagementPolicy: Parallel
  replicas: 3
  updateStrategy:
    type: RollingUpdate
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Delete
  selector:
    matchLabels:
      app.kubernetes.io/name: vault
      app.kubernetes.io/instance: vault
      component: server
  template:
    metadata:
      labels:
        helm.sh/chart: vault-0.1.1
        app.kubernetes.io/name: vault
        app.kubernetes.io/instance: vault
        component: server
        team: security
      annotations:
        example.com/pod: "yes"
        vault.hashicorp.com/config-checksum: c6bd4648c9277f143f8a92fbe9da0c41c833b18252f438fefb4214c53e1ea3b4
    spec:
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels:
              app.kubernetes.io/instance: vault
      tolerations:
        - effect: NoSchedule
          key: secrets
          operator: Exists
      nodeSelector:
        kubernetes.io/os: linux
      priorityClassName: important
      terminationGracePeriodSeconds: 30
      serviceAccountName: vault
      shareProcessNamespace: true
      securityContext:
        runAsNonRoot: true
        runAsGroup: 1000
        runAsUser: 100
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      hostNetwork: false
      volumes:
        - name: config
          configMap:
            name: vault-config
        - name: home
          emptyDir: {}
        - name: logs
          emptyDir: {}
        - name: tmp
          emptyDir: {}
        - name: tls
          secret:
            secretName: vault-tls
            defaultMode: 0440
        - name: peer-token
          projected:
            sources:
              - serviceAccountToken:
                  path: token
                  audience: strongroom-peer-unseal
                  expirationSeconds: 600
        - name: userconfig-my-secret
          secret:
            secretName: my-secret
            defaultMode: 288
        - name: userconfig-my-config
          configMap:
            name: my-config
            defaultMode: 420
            items:
              - key: a
                path: b
        - emptyDir: {}
          name: plugins
        - name: doctor-source-0
          configMap:
            name: "vault-config"
            defaultMode: 0440
            optional: true
            items:
              - {key: "extraconfig-from-values.hcl", path: "extraconfig-from-values.hcl"}
        - name: doctor-source-1
          secret:
            secretName: "vault-tls"
            defaultMode: 0440
            optional: true
        - name: doctor-source-2
          secret:
            secretName: "my-secret"
            defaultMode: 0440
            optional: true
        - name: doctor-source-3
          configMap:
            name: "my-config"
            defaultMode: 0440
            optional: true
            items:
              - {key: "a", path: "a"}
        - name: doctor-source-4
          secret:
            secretName: "tokens"
            defaultMode: 0440
            optional: true
            items:
              - {key: "token", path: "token"}
      hostAliases:
        - hostnames:
          - transit.example.com
          ip: 192.0.2.7
      initContainers:
        - command:
          - sh
          - -c
          - "true"
          image: busybox
          name: plugins
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
      containers:
        - name: vault
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 250m
              memory: 256Mi
          image: strongroom:0.1.1-dev
          imagePullPolicy: IfNotPresent
          command:
            - /bin/sh
            - -ec
          args:
            - |
              cp /vault/config/extraconfig-from-values.hcl /tmp/storageconfig.hcl
              for name in HOST_IP POD_IP HOSTNAME API_ADDR TRANSIT_ADDR RAFT_ADDR; do
                eval "value=\${$name:-}"
                [ -z "$value" ] || sed -i "s|$name|$value|g" /tmp/storageconfig.hcl
              done
              exec /usr/local/bin/docker-entrypoint.sh vault server -config=/tmp/storageconfig.hcl -log-level=trace
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          env:
            - name: HOST_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.hostIP
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: VAULT_K8S_POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: VAULT_K8S_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: HOSTNAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: VAULT_API_ADDR
              value: https://vault.example.com
            - name: SKIP_CHOWN
              value: "true"
            - name: SKIP_SETCAP
              value: "true"
            - name: VAULT_CLUSTER_ADDR
              value: https://$(HOSTNAME).vault-internal:8201
            - name: VAULT_RAFT_NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: HOME
              value: /home/vault
            - name: VAULT_CACERT
              value: /vault/tls/ca.crt
            - name: VAULT_LOG_LEVEL
              value: debug
            - name: VAULT_LOG_FORMAT
              value: json
            - name: "RETRIES"
              value: "3"
            - name: "VAULT_ADDR"
              value: "https://vault.vault.svc:8200"
            - name: TOKEN
              valueFrom:
                secretKeyRef:
                  name: tokens
                  key: token
            - name: VAULT_K8S_SOURCES
              value: "[{\"dir\":\"/vault/sources/0\",\"from_chart\":true,\"keys\":[{\"name\":\"extraconfig-from-values.hcl\"}],\"kind\":\"ConfigMap\",\"name\":\"vault-config\"},{\"cron_job\":\"vault-tls\",\"dir\":\"/vault/sources/1\",\"kind\":\"Secret\",\"mount\":\"/vault/tls\",\"name\":\"vault-tls\"},{\"dir\":\"/vault/sources/2\",\"kind\":\"Secret\",\"mount\":\"/vault/userconfig/my-secret\",\"name\":\"my-secret\"},{\"dir\":\"/vault/sources/3\",\"keys\":[{\"name\":\"a\"}],\"kind\":\"ConfigMap\",\"name\":\"my-config\"},{\"dir\":\"/vault/sources/4\",\"keys\":[{\"env\":\"TOKEN\",\"name\":\"token\"}],\"kind\":\"Secret\",\"name\":\"tokens\"}]"
          volumeMounts:
            - name: audit
              mountPath: /vault/audit
            - name: data
              mountPath: /vault/data
            - name: config
              mountPath: /vault/config
            - name: home
              mountPath: /home/vault
            - name: logs
              mountPath: /vault/logs
            - name: tmp
              mountPath: /tmp
            - name: tls
              readOnly: true
              mountPath: /vault/tls
            - name: peer-token
              readOnly: true
              mountPath: /var/run/secrets/peer
            - name: userconfig-my-secret
              readOnly: true
              mountPath: /vault/userconfig/my-secret
            - name: userconfig-my-config
              readOnly: true
              mountPath: /etc/config/my-config
            - mountPath: /usr/local/libexec/vault
              name: plugins
              readOnly: true
            - name: doctor-source-0
              readOnly: true
              mountPath: /vault/sources/0
            - name: doctor-source-1
              readOnly: true
              mountPath: /vault/sources/1
            - name: doctor-source-2
              readOnly: true
              mountPath: /vault/sources/2
            - name: doctor-source-3
              readOnly: true
              mountPath: /vault/sources/3
            - name: doctor-source-4
              readOnly: true
              mountPath: /vault/sources/4
          ports:
            - containerPort: 8200
              name: https
            - containerPort: 8201
              name: https-internal
            - containerPort: 8202
              name: https-rep
            - containerPort: 8300
              name: monitoring
          readinessProbe:
            exec:
              command:
                - /bin/sh
                - -ec
                - vault status -tls-skip-verify
            failureThreshold: 2
            initialDelaySeconds: 5
            periodSeconds: 5
            successThreshold: 1
            timeoutSeconds: 3
          livenessProbe:
            exec:
              command:
                - /bin/sh
                - -c
                - pidof vault
            failureThreshold: 2
            initialDelaySeconds: 60
            periodSeconds: 5
            successThreshold: 1
            timeoutSeconds: 3
          lifecycle:
            # SIGTERM hands leadership over before the server stops serving. The wait is for the pod's address to leave the Services.
            preStop:
              exec:
                command:
                  - /bin/sh
                  - -c
                  - sleep 2 && kill -SIGTERM $(pidof vault)
            postStart:
              exec:
                command:
                  - /bin/sh
                  - -c
                  - "true"
        - command:
          - tail
          - -F
          - /vault/audit/audit.log
          image: busybox
          name: audit
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
          volumeMounts:
          - mountPath: /vault/audit
            name: audit
            readOnly: true
      imagePullSecrets:
        - name: registry
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        annotations:
          example.com/backup: "yes"
        labels:
          tier: gold
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 10Gi
        volumeMode: Filesystem
        storageClassName: "fast"
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: audit
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 10Gi
        volumeMode: Filesystem
---
# Source: vault/templates/server-tls-job.yaml
apiVersion: batch/v1
kind: CronJob
metadata:
  name: vault-tls
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
spec:
  schedule: "17 3 * * *"
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: 6
      # A pod that cannot start would block all later runs.
      activeDeadlineSeconds: 900
      template:
        metadata:
          labels:
            app.kubernetes.io/name: vault
            app.kubernetes.io/instance: vault
            component: tls
        spec:
          restartPolicy: OnFailure
          serviceAccountName: vault-tls
          tolerations:
            - effect: NoSchedule
              key: secrets
              operator: Exists
          nodeSelector:
            kubernetes.io/os: linux
          securityContext:
            runAsNonRoot: true
            runAsGroup: 1000
            runAsUser: 100
            fsGroup: 1000
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: tls
              image: strongroom:0.1.1-dev
              imagePullPolicy: IfNotPresent
              command:
                - strongroom
                - tls
                - ensure
                - -secret=vault-tls
                - -namespace=vault
                - "-dns-name=localhost"
                - "-dns-name=vault"
                - "-dns-name=vault.vault"
                - "-dns-name=vault.vault.svc"
                - "-dns-name=vault.vault.svc.cluster.local"
                - "-dns-name=vault-active"
                - "-dns-name=vault-active.vault"
                - "-dns-name=vault-active.vault.svc"
                - "-dns-name=vault-active.vault.svc.cluster.local"
                - "-dns-name=vault-standby"
                - "-dns-name=vault-standby.vault"
                - "-dns-name=vault-standby.vault.svc"
                - "-dns-name=vault-standby.vault.svc.cluster.local"
                - "-dns-name=vault-ui"
                - "-dns-name=vault-ui.vault"
                - "-dns-name=vault-ui.vault.svc"
                - "-dns-name=vault-ui.vault.svc.cluster.local"
                - "-dns-name=*.vault-internal"
                - "-dns-name=*.vault-internal.vault"
                - "-dns-name=*.vault-internal.vault.svc"
                - "-dns-name=*.vault-internal.vault.svc.cluster.local"
                - "-ip-address=127.0.0.1"
                - -valid=8760h
                - -renew-before=2920h
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop:
                    - ALL
          imagePullSecrets:
            - name: registry
---
# Source: vault/templates/server-ingress.yaml
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: vault
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
    traffic: external
  annotations:
    example.com/release: vault
    nginx.ingress.kubernetes.io/backend-protocol: HTTPS
spec:
  ingressClassName: nginx
  tls:
    - hosts:
        - "vault.example.com"
      secretName: ingress-tls
  rules:
    - host: "vault.example.com"
      http:
        paths:
          - backend:
              service:
                name: ping
                port:
                  name: http
            path: /ping
            pathType: Exact
          - path: /v1
            pathType: Prefix
            backend:
              service:
                name: vault-active
                port:
                  number: 8200
          - path: /ui
            pathType: Prefix
            backend:
              service:
                name: vault-active
                port:
                  number: 8200
---
# Source: vault/templates/server-httproute.yaml
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: vault
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
spec:
  parentRefs:
    - group: gateway.networking.k8s.io
      kind: Gateway
      name: gateway
  hostnames:
    - vault.example.com
  rules:
    - backendRefs:
      - group: ""
        kind: Service
        name: health
        port: 80
        weight: 1
      matches:
      - path:
          type: Exact
          value: /healthz
    - backendRefs:
        - group: ""
          kind: Service
          name: vault-active
          port: 8200
          weight: 1
      matches:
        - path:
            type: PathPrefix
            value: /
      filters:
        - requestHeaderModifier:
            set:
            - name: x-forwarded-by
              value: gateway
          type: RequestHeaderModifier
      timeouts:
        request: 90s
---
# Source: vault/templates/prometheus-prometheusrules.yaml
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: vault
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
    release: prometheus
spec:
  groups:
    - name: vault
      rules:
        - alert: vault-sealed
          expr: vault_core_unsealed == 0
          for: 5m
    - name: vault-report
      rules:
        # One series for each code, with its highest severity.
        - record: strongroom:findings:recent
          labels: {"namespace":"vault","statefulset":"vault"}
          expr: |-
            max by (code, severity) (last_over_time(vault_doctor_findings{namespace="vault",pod=~"vault-[0-9]+",check=~"backup|nodes|access|audit|resources|power",severity="critical"}[5m]))
            or on (code) label_replace(
              max by (code) (last_over_time(vault_doctor_findings{namespace="vault",pod=~"vault-[0-9]+",check=~"backup|nodes|access|audit|resources|power"}[5m]))
              or label_replace(
                count(max by (pod) (vault_core_unsealed{namespace="vault",pod=~"vault-[0-9]+"}) == 0)
                and on () (max_over_time(vault_core_active{namespace="vault",pod=~"vault-[0-9]+"}[5m]) == 1 or max_over_time(vault_doctor_status{namespace="vault",pod=~"vault-[0-9]+"}[5m]))
                unless on () last_over_time(vault_doctor_findings{namespace="vault",pod=~"vault-[0-9]+",code="node_unreachable"}[5m]),
                "code", "node_sealed", "", ""),
              "severity", "warning", "", "")
        # The codes that have lasted 15 minutes, or 8 for a lost backup. With "for", an alert would resolve and wait again when its finding becomes critical.
        - record: strongroom:findings:lasting
          expr: |-
            strongroom:findings:recent{namespace="vault",statefulset="vault"}
            and on (code) count_over_time((max by (code) (strongroom:findings:recent{namespace="vault",statefulset="vault"}))[16m:1m]) >= 15
            or strongroom:findings:recent{namespace="vault",statefulset="vault",code="backup_unrestorable"}
            and on (code) count_over_time((max by (code) (strongroom:findings:recent{namespace="vault",statefulset="vault"}))[9m:1m]) >= 8
        - alert: StrongroomNoLeader
          expr: absent(vault_core_active{namespace="vault",pod=~"vault-[0-9]+"} == 1 or vault_doctor_status{namespace="vault",pod=~"vault-[0-9]+"})
          for: 3m
          labels: {"namespace":"vault","severity":"critical","statefulset":"vault"}
          annotations:
            summary: vault/vault has no active server, or Prometheus cannot scrape it
            description: "The servers may be sealed, down or without a quorum. Run: vault operator doctor. If a server is active, check Prometheus' targets."
        - alert: StrongroomReportMissing
          expr: absent_over_time(vault_doctor_status{namespace="vault",pod=~"vault-[0-9]+"}[5m]) and on () (max_over_time(vault_core_active{namespace="vault",pod=~"vault-[0-9]+"}[5m]) == 1 or max_over_time(vault_doctor_status{namespace="vault",pod=~"vault-[0-9]+"}[5m]))
          for: 10m
          labels: {"namespace":"vault","severity":"warning","statefulset":"vault"}
          annotations:
            summary: Prometheus gets no report from vault/vault, so its findings cannot alert
            description: Check that a server is active, runs this chart's release, and does not filter the doctor metrics.
        - alert: StrongroomNodeSealed
          expr: strongroom:findings:lasting{namespace="vault",statefulset="vault",code="node_sealed"}
          annotations:
            summary: vault/vault has a sealed server
            description: "Run: vault operator doctor. If it names no sealed node, a pod has not joined the cluster."
        - alert: StrongroomDataMismatch
          expr: max(max_over_time(vault_raft_data_mismatch{namespace="vault",pod=~"vault-[0-9]+"}[5m])) > 0
          labels: {"namespace":"vault","severity":"critical","statefulset":"vault"}
          annotations:
            summary: The servers of vault/vault hold different data
            description: "Delete no volume: it may have the only copy of a write. For the server's name and the fix, run: vault operator doctor"
        - alert: StrongroomFinding
          expr: |-
            strongroom:findings:lasting{namespace="vault",statefulset="vault",code!="node_sealed"}
            unless (strongroom:findings:lasting{code="node_not_checked"} and on () strongroom:findings:lasting{namespace="vault",statefulset="vault",code=~"data_mismatch|node_sealed|node_unreachable|version_mismatch"})
            unless (strongroom:findings:lasting{code="node_not_ready"} and on () strongroom:findings:lasting{namespace="vault",statefulset="vault",code=~"audit_failing|data_damaged|storage_missing"})
            unless (strongroom:findings:lasting{code="too_few_nodes"} and on () strongroom:findings:lasting{namespace="vault",statefulset="vault",code=~"node_sealed"})
            unless (strongroom:findings:lasting{code=~"backup_failing|backup_not_rehearsed"} and on (namespace) last_over_time(ALERTS{alertname="StrongroomBackupFailing"}[12m]))
            unless (strongroom:findings:lasting{code=~"backup_missing"} and on (namespace) last_over_time(ALERTS{alertname="StrongroomBackupMissing"}[12m]))
            unless (strongroom:findings:lasting{code=~"backup_stale"} and on (namespace) last_over_time(ALERTS{alertname="StrongroomBackupStale"}[12m]))
            unless (strongroom:findings:lasting{code=~"data_mismatch"} and on (namespace) last_over_time(ALERTS{alertname="StrongroomDataMismatch"}[12m]))
            unless (strongroom:findings:lasting{code=~"seal_change_pending|seals_apply_in_progress"} and on (namespace) last_over_time(ALERTS{alertname="StrongroomSealChangePending"}[12m]))
            unless (strongroom:findings:lasting{code=~"seal_unhealthy|seal_own_cluster"} and on (namespace) last_over_time(ALERTS{alertname="StrongroomSealUnhealthy"}[12m]))
            unless (strongroom:findings:lasting{code=~"secret_expired|secret_expiring"} and on (namespace) last_over_time(ALERTS{alertname="StrongroomSecretsDue"}[12m]))
          annotations:
            summary: vault/vault reports {{ $labels.code }}
            description: "For the cause and the fix, run: vault operator doctor"
    - name: vault-backup
      rules:
        - alert: StrongroomBackupMissing
          expr: absent(vault_autosnapshots_last_success_age_seconds{namespace="vault",pod=~"vault-[0-9]+",storage_type!="local"})
          for: 1h
          labels: {severity: warning}
          annotations:
            summary: vault/vault writes no snapshots to a bucket
            description: No snapshot schedule writes to a bucket, or the cluster has no active server, or Prometheus gets no metrics from the cluster. See docs/operations/backup.md.
        - alert: StrongroomBackupFailing
          expr: max by (namespace, name) (vault_autosnapshots_consecutive_errors{namespace="vault",pod=~"vault-[0-9]+"}) > 0
          for: 15m
          labels: {severity: warning}
          annotations:
            summary: Snapshots of vault/vault are failing
            description: "For the cause, run: vault read sys/storage/raft/snapshot-auto/status/{{ $labels.name }}"
        - alert: StrongroomBackupStale
          expr: >-
            max by (namespace, name) (vault_autosnapshots_last_success_age_seconds{namespace="vault",pod=~"vault-[0-9]+"})
            > 2 * max by (namespace, name) (vault_autosnapshots_interval_seconds{namespace="vault",pod=~"vault-[0-9]+"})
          for: 15m
          labels: {severity: critical}
          annotations:
            summary: The last good snapshot of vault/vault is older than twice the snapshot interval
            description: "For the cause, run: vault read sys/storage/raft/snapshot-auto/status/{{ $labels.name }}"
    - name: vault-seal
      rules:
        - alert: StrongroomSealUnhealthy
          expr: min by (namespace, pod, name, type) (vault_seal_healthy{namespace="vault",pod=~"vault-[0-9]+"}) == 0
          for: 15m
          labels: {severity: critical}
          annotations:
            summary: "The seal {{ $labels.name }} of vault/vault fails on {{ $labels.pod }}"
            description: "This seal would not unseal the server after a restart. For the cause, run: kubectl -n vault exec {{ $labels.pod }} -- vault status"
        - alert: StrongroomSealChangePending
          expr: max by (namespace) (vault_seal_pending_changes{namespace="vault",pod=~"vault-[0-9]+"}) > 0
          for: 1h
          labels: {severity: warning}
          annotations:
            summary: The configured seals of vault/vault differ from the enrolled seals
            description: "To list the changes, run: vault status. If the changes are intended, the key holders must run: vault operator seals apply"
    - name: vault-secrets
      rules:
        - alert: StrongroomSecretsDue
          expr: max by (namespace, exported_namespace, mount_point, reason) (last_over_time(vault_kv_stale_secrets{namespace="vault",pod=~"vault-[0-9]+",reason!="unread"}[5m])) > 0
          for: 15m
          labels: {severity: warning}
          annotations:
            summary: "Secrets in {{ $labels.mount_point }} of vault/vault need attention: {{ $value }} flagged as {{ $labels.reason }}"
            description: "To list them, run this in the Vault namespace {{ $labels.exported_namespace }}: vault kv stale {{ $labels.mount_point }}"
---
# Source: vault/templates/prometheus-servicemonitor.yaml
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: vault
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
    release: monitoring
spec:
  selector:
    matchLabels:
      app.kubernetes.io/instance: vault
      app.kubernetes.io/name: vault
      vault-active: "true"
  endpoints:
    - port: https
      scheme: https
      path: /v1/sys/metrics
      params:
        format:
          - prometheus
      interval: 30s
      scrapeTimeout: 10s
      tlsConfig:
        ca:
          secret:
            name: vault-tls
            key: ca.crt
        serverName: vault.vault.svc
      authorization:
        credentials:
          key: token
          name: metrics
      metricRelabelings:
        - action: drop
          regex: go_.*
          sourceLabels:
          - __name__
  namespaceSelector:
    matchNames:
      - vault
---
# Source: vault/templates/prometheus-servicemonitor.yaml
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: vault-seals
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
    release: monitoring
spec:
  selector:
    matchLabels:
      app.kubernetes.io/instance: vault
      app.kubernetes.io/name: vault
      vault-internal: "true"
  endpoints:
    - port: https
      scheme: https
      path: /v1/sys/metrics
      params:
        format:
          - prometheus
      interval: 30s
      scrapeTimeout: 10s
      tlsConfig:
        ca:
          secret:
            name: vault-tls
            key: ca.crt
        serverName: vault.vault.svc
      authorization:
        credentials:
          key: token
          name: metrics
      metricRelabelings:
        - action: keep
          regex: vault_(core_unsealed|doctor_.+|seal_healthy|seal_pending_changes)
          sourceLabels:
          - __name__
  namespaceSelector:
    matchNames:
      - vault
---
# Source: vault/templates/server-tls-job.yaml
# Before the servers start they need a certificate. Where there is a good one, this does nothing.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: vault-tls-install
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: "-10"
---
# Source: vault/templates/server-tls-job.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: vault-tls-install
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: "-10"
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [vault-tls, vault-tls-ca]
    verbs: [get, update, patch]
  # A creation cannot be limited to a name.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
---
# Source: vault/templates/server-tls-job.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: vault-tls-install
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: "-10"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: vault-tls-install
subjects:
  - kind: ServiceAccount
    name: vault-tls-install
    namespace: vault
---
# Source: vault/templates/tests/server-test.yaml
# helm test: every server answers, be it sealed or not, and so does the Service in front of them.
apiVersion: v1
kind: Pod
metadata:
  name: vault-server-test
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
    team: security
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  securityContext:
    runAsNonRoot: true
    runAsGroup: 1000
    runAsUser: 100
    fsGroup: 1000
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile:
      type: RuntimeDefault
  imagePullSecrets:
    - name: registry
  tolerations:
    - effect: NoSchedule
      key: secrets
      operator: Exists
  nodeSelector:
    kubernetes.io/os: linux
  containers:
    - name: server-test
      image: strongroom:0.1.1-dev
      imagePullPolicy: IfNotPresent
      env:
        - name: VAULT_CACERT
          value: /vault/tls/ca.crt
        - name: "RETRIES"
          value: "3"
        - name: "VAULT_ADDR"
          value: "https://vault.vault.svc:8200"
        - name: TOKEN
          valueFrom:
            secretKeyRef:
              name: tokens
              key: token
      command:
        - /bin/sh
        - -c
        - |
          servers="https://vault.vault.svc:8200"
          servers="$servers https://vault-0.vault-internal.vault.svc:8200"
          servers="$servers https://vault-1.vault-internal.vault.svc:8200"
          servers="$servers https://vault-2.vault-internal.vault.svc:8200"
          failed=0
          for server in $servers; do
            for attempt in 1 2 3 4 5 6 7 8 9 10; do
              status=$(vault status -address="$server" 2>&1)
              code=$?
              # 0 is unsealed and 2 is sealed: both are a server that works.
              [ $code = 1 ] || break
              sleep 3
            done
            echo "== $server"
            echo "$status"
            [ $code != 1 ] || failed=1
          done
          exit $failed
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop:
            - ALL
      volumeMounts:
        - name: tls
          readOnly: true
          mountPath: /vault/tls
        - name: userconfig-my-secret
          readOnly: true
          mountPath: /vault/userconfig/my-secret
        - name: userconfig-my-config
          readOnly: true
          mountPath: /etc/config/my-config
        - mountPath: /usr/local/libexec/vault
          name: plugins
          readOnly: true
  volumes:
    - name: tls
      secret:
        secretName: vault-tls
        items:
          - key: ca.crt
            path: ca.crt
    - name: userconfig-my-secret
      secret:
        secretName: my-secret
        defaultMode: 288
    - name: userconfig-my-config
      configMap:
        name: my-config
        defaultMode: 420
        items:
          - key: a
            path: b
    - emptyDir: {}
      name: plugins
---
# Source: vault/templates/server-tls-job.yaml
apiVersion: batch/v1
kind: Job
metadata:
  name: vault-tls-install
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: "-5"
spec:
  backoffLimit: 6
  # A pod that cannot start never fails, and Argo CD waits for a hook without a timeout.
  activeDeadlineSeconds: 900
  template:
    metadata:
      labels:
        app.kubernetes.io/name: vault
        app.kubernetes.io/instance: vault
        component: tls
    spec:
      restartPolicy: OnFailure
      serviceAccountName: vault-tls-install
      tolerations:
        - effect: NoSchedule
          key: secrets
          operator: Exists
      nodeSelector:
        kubernetes.io/os: linux
      securityContext:
        runAsNonRoot: true
        runAsGroup: 1000
        runAsUser: 100
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: tls
          image: strongroom:0.1.1-dev
          imagePullPolicy: IfNotPresent
          command:
            - strongroom
            - tls
            - ensure
            - -secret=vault-tls
            - -namespace=vault
            - "-dns-name=localhost"
            - "-dns-name=vault"
            - "-dns-name=vault.vault"
            - "-dns-name=vault.vault.svc"
            - "-dns-name=vault.vault.svc.cluster.local"
            - "-dns-name=vault-active"
            - "-dns-name=vault-active.vault"
            - "-dns-name=vault-active.vault.svc"
            - "-dns-name=vault-active.vault.svc.cluster.local"
            - "-dns-name=vault-standby"
            - "-dns-name=vault-standby.vault"
            - "-dns-name=vault-standby.vault.svc"
            - "-dns-name=vault-standby.vault.svc.cluster.local"
            - "-dns-name=vault-ui"
            - "-dns-name=vault-ui.vault"
            - "-dns-name=vault-ui.vault.svc"
            - "-dns-name=vault-ui.vault.svc.cluster.local"
            - "-dns-name=*.vault-internal"
            - "-dns-name=*.vault-internal.vault"
            - "-dns-name=*.vault-internal.vault.svc"
            - "-dns-name=*.vault-internal.vault.svc.cluster.local"
            - "-ip-address=127.0.0.1"
            - -valid=8760h
            - -renew-before=2920h
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
      imagePullSecrets:
        - name: registry
