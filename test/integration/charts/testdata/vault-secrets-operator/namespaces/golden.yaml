---
# Source: vault-secrets-operator/templates/serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: vault-secrets-operator-controller-manager
  namespace: vault-secrets-operator
  labels:
    app.kubernetes.io/name: vault-secrets-operator
    app.kubernetes.io/instance: vault-secrets-operator
    control-plane: controller-manager
    app.kubernetes.io/component: controller-manager
    app.kubernetes.io/version: "0.1.1-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: vault-secrets-operator-0.1.1
---
# Source: vault-secrets-operator/templates/leader-election-rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: vault-secrets-operator-leader-election
  namespace: vault-secrets-operator
  labels:
    app.kubernetes.io/name: vault-secrets-operator
    app.kubernetes.io/instance: vault-secrets-operator
    control-plane: controller-manager
    app.kubernetes.io/component: controller-manager
    app.kubernetes.io/version: "0.1.1-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: vault-secrets-operator-0.1.1
rules:
  # A Lease cannot be created by name, but only this one may be read and taken.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames:
      - "vault-secrets-operator"
    verbs: [get, update]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, patch, update]
---
# Source: vault-secrets-operator/templates/manager-rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: vault-secrets-operator-manager
  namespace: default
  labels:
    app.kubernetes.io/name: vault-secrets-operator
    app.kubernetes.io/instance: vault-secrets-operator
    control-plane: controller-manager
    app.kubernetes.io/component: controller-manager
    app.kubernetes.io/version: "0.1.1-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: vault-secrets-operator-0.1.1
rules:
  - apiGroups: [""]
    resources: [configmaps, secrets]
    verbs: [create, delete, get, list, patch, watch]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [serviceaccounts/token]
    verbs: [create]
  - apiGroups: [apps]
    resources: [daemonsets, deployments, statefulsets]
    verbs: [get, list, patch, watch]
  - apiGroups: [argoproj.io]
    resources: [rollouts]
    verbs: [get, list, patch]
  - apiGroups: [batch]
    resources: [cronjobs]
    verbs: [list, watch]
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, patch, update]
  - apiGroups: [secrets.hashicorp.com]
    resources: [secrettransformations, vaultauthglobals, vaultauths, vaultconnections]
    verbs: [get, list, patch, watch]
  - apiGroups: [secrets.hashicorp.com]
    resources: [vaultdynamicsecrets, vaultpkisecrets, vaultpushsecrets, vaultsecrets, vaultstaticsecrets]
    verbs: [get, list, patch, watch]
  - apiGroups: [secrets.hashicorp.com]
    resources:
      - secrettransformations/status
      - vaultauthglobals/status
      - vaultauths/status
      - vaultconnections/status
      - vaultdynamicsecrets/status
      - vaultpkisecrets/status
      - vaultpushsecrets/status
      - vaultsecrets/status
      - vaultstaticsecrets/status
    verbs: [get, patch, update]
  - apiGroups: [secrets.hashicorp.com]
    resources: [vaultdynamicsecrets/finalizers, vaultpkisecrets/finalizers, vaultpushsecrets/finalizers, vaultsecrets/finalizers, vaultstaticsecrets/finalizers]
    verbs: [update]
---
# Source: vault-secrets-operator/templates/manager-rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: vault-secrets-operator-manager
  namespace: vault-secrets-operator
  labels:
    app.kubernetes.io/name: vault-secrets-operator
    app.kubernetes.io/instance: vault-secrets-operator
    control-plane: controller-manager
    app.kubernetes.io/component: controller-manager
    app.kubernetes.io/version: "0.1.1-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: vault-secrets-operator-0.1.1
rules:
  - apiGroups: [""]
    resources: [configmaps, secrets]
    verbs: [create, delete, get, list, patch, watch]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [serviceaccounts/token]
    verbs: [create]
  - apiGroups: [apps]
    resources: [daemonsets, deployments, statefulsets]
    verbs: [get, list, patch, watch]
  - apiGroups: [argoproj.io]
    resources: [rollouts]
    verbs: [get, list, patch]
  - apiGroups: [batch]
    resources: [cronjobs]
    verbs: [list, watch]
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, patch, update]
  - apiGroups: [secrets.hashicorp.com]
    resources: [secrettransformations, vaultauthglobals, vaultauths, vaultconnections]
    verbs: [get, list, patch, watch]
  - apiGroups: [secrets.hashicorp.com]
    resources: [vaultdynamicsecrets, vaultpkisecrets, vaultpushsecrets, vaultsecrets, vaultstaticsecrets]
    verbs: [get, list, patch, watch]
  - apiGroups: [secrets.hashicorp.com]
    resources:
      - secrettransformations/status
      - vaultauthglobals/status
      - vaultauths/status
      - vaultconnections/status
      - vaultdynamicsecrets/status
      - vaultpkisecrets/status
      - vaultpushsecrets/status
      - vaultsecrets/status
      - vaultstaticsecrets/status
    verbs: [get, patch, update]
  - apiGroups: [secrets.hashicorp.com]
    resources: [vaultdynamicsecrets/finalizers, vaultpkisecrets/finalizers, vaultpushsecrets/finalizers, vaultsecrets/finalizers, vaultstaticsecrets/finalizers]
    verbs: [update]
---
# Source: vault-secrets-operator/templates/leader-election-rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: vault-secrets-operator-leader-election
  namespace: vault-secrets-operator
  labels:
    app.kubernetes.io/name: vault-secrets-operator
    app.kubernetes.io/instance: vault-secrets-operator
    control-plane: controller-manager
    app.kubernetes.io/component: controller-manager
    app.kubernetes.io/version: "0.1.1-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: vault-secrets-operator-0.1.1
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: vault-secrets-operator-leader-election
subjects:
  - kind: ServiceAccount
    name: vault-secrets-operator-controller-manager
    namespace: vault-secrets-operator
---
# Source: vault-secrets-operator/templates/manager-rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: vault-secrets-operator-manager
  namespace: default
  labels:
    app.kubernetes.io/name: vault-secrets-operator
    app.kubernetes.io/instance: vault-secrets-operator
    control-plane: controller-manager
    app.kubernetes.io/component: controller-manager
    app.kubernetes.io/version: "0.1.1-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: vault-secrets-operator-0.1.1
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: vault-secrets-operator-manager
subjects:
  - kind: ServiceAccount
    name: vault-secrets-operator-controller-manager
    namespace: vault-secrets-operator
---
# Source: vault-secrets-operator/templates/manager-rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: vault-secrets-operator-manager
  namespace: vault-secrets-operator
  labels:
    app.kubernetes.io/name: vault-secrets-operator
    app.kubernetes.io/instance: vault-secrets-operator
    control-plane: controller-manager
    app.kubernetes.io/component: controller-manager
    app.kubernetes.io/version: "0.1.1-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: vault-secrets-operator-0.1.1
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: vault-secrets-operator-manager
subjects:
  - kind: ServiceAccount
    name: vault-secrets-operator-controller-manager
    namespace: vault-secrets-operator
---
# Source: vault-secrets-operator/templates/metrics-service.yaml
apiVersion: v1
kind: Service
metadata:
  name: vault-secrets-operator-metrics-service
  namespace: vault-secrets-operator
  labels:
    app.kubernetes.io/name: vault-secrets-operator
    app.kubernetes.io/instance: vault-secrets-operator
    control-plane: controller-manager
    app.kubernetes.io/component: controller-manager
    app.kubernetes.io/version: "0.1.1-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: vault-secrets-operator-0.1.1
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: vault-secrets-operator
    app.kubernetes.io/instance: vault-secrets-operator
    control-plane: controller-manager
  ports:
    - name: http
      port: 8080
      protocol: TCP
      targetPort: http
---
# Source: vault-secrets-operator/templates/deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: vault-secrets-operator
  namespace: vault-secrets-operator
  labels:
    app.kubernetes.io/name: vault-secrets-operator
    app.kubernetes.io/instance: vault-secrets-operator
    control-plane: controller-manager
    app.kubernetes.io/component: controller-manager
    app.kubernetes.io/version: "0.1.1-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: vault-secrets-operator-0.1.1
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: vault-secrets-operator
      app.kubernetes.io/instance: vault-secrets-operator
      control-plane: controller-manager
  template:
    metadata:
      labels:
        app.kubernetes.io/name: vault-secrets-operator
        app.kubernetes.io/instance: vault-secrets-operator
        control-plane: controller-manager
        app.kubernetes.io/component: controller-manager
        app.kubernetes.io/version: "0.1.1-dev"
        app.kubernetes.io/managed-by: Helm
        helm.sh/chart: vault-secrets-operator-0.1.1
      annotations:
        kubectl.kubernetes.io/default-container: manager
    spec:
      serviceAccountName: vault-secrets-operator-controller-manager
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: manager
          image: "strongroom-operator:0.1.1-dev"
          imagePullPolicy: IfNotPresent
          args:
            - --metrics-bind-address=:8080
            - --health-probe-bind-address=:8081
            - --leader-elect
            - --leader-election-id=vault-secrets-operator
            - --leader-election-lease-duration=30s
            - --log-level=info
            - --log-format=json
            - --watch-namespaces=default,vault-secrets-operator
          ports:
            - name: http
              containerPort: 8080
              protocol: TCP
            - name: health
              containerPort: 8081
              protocol: TCP
          livenessProbe:
            httpGet:
              path: /healthz
              port: health
            initialDelaySeconds: 15
            periodSeconds: 20
          readinessProbe:
            httpGet:
              path: /readyz
              port: health
            periodSeconds: 5
          resources:
            limits:
              cpu: 500m
              memory: 256Mi
            requests:
              cpu: 10m
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
---
# Source: vault-secrets-operator/templates/default-vault-connection.yaml
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultConnection
metadata:
  name: default
  namespace: vault-secrets-operator
  labels:
    app.kubernetes.io/name: vault-secrets-operator
    app.kubernetes.io/instance: vault-secrets-operator
    control-plane: controller-manager
    app.kubernetes.io/component: controller-manager
    app.kubernetes.io/version: "0.1.1-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: vault-secrets-operator-0.1.1
spec:
  address: "http://vault.vault.svc.cluster.local:8200"
  skipTLSVerify: false
---
# Source: vault-secrets-operator/templates/tests/test-runner.yaml
apiVersion: v1
kind: Pod
metadata:
  name: vault-secrets-operator-test
  namespace: vault-secrets-operator
  labels:
    app.kubernetes.io/name: vault-secrets-operator-hook
    app.kubernetes.io/instance: vault-secrets-operator
    app.kubernetes.io/version: "0.1.1-dev"
    app.kubernetes.io/managed-by: Helm
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  # Whoever is logged in may ask what the API server serves, so this needs none of the operator's rights.
  serviceAccountName: default
  automountServiceAccountToken: true
  restartPolicy: Never
  securityContext:
    runAsNonRoot: true
    seccompProfile:
      type: RuntimeDefault
  containers:
    - name: check
      image: "strongroom-operator:0.1.1-dev"
      imagePullPolicy: IfNotPresent
      args:
        - check
        - --operator=http://vault-secrets-operator-metrics-service.vault-secrets-operator.svc.cluster.local:8080/metrics
      resources:
        limits:
          cpu: 500m
          memory: 128Mi
        requests:
          cpu: 10m
          memory: 64Mi
      securityContext:
        allowPrivilegeEscalation: false
        capabilities:
          drop:
          - ALL
        readOnlyRootFilesystem: true
