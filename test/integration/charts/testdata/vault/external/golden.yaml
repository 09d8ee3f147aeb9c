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
# Source: vault/templates/warnings-configmap.yaml
# Argo CD and helm template show no notes, so the warnings are an object too. Nothing reads it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: vault-chart-warnings
  namespace: vault
  labels:
    helm.sh/chart: vault-0.1.1
    app.kubernetes.io/name: vault
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: Helm
data:
  warnings: |
    injector.enabled: is not set, so this release has neither a server nor an injector. HashiCorp's chart runs an injector by default. Set injector.enabled=true to run an injector, or false to silence this warning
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
