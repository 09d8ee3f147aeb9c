---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: strongroom-operator
rules:
- apiGroups:
  - ""
  resources:
  - configmaps
  - secrets
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - ""
  resources:
  - events
  verbs:
  - create
  - patch
- apiGroups:
  - ""
  resources:
  - namespaces
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - persistentvolumeclaims
  verbs:
  - get
- apiGroups:
  - ""
  resources:
  - pods
  verbs:
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - serviceaccounts/token
  verbs:
  - create
- apiGroups:
  - apps
  resources:
  - daemonsets
  - deployments
  - statefulsets
  verbs:
  - get
  - list
  - patch
  - watch
- apiGroups:
  - argoproj.io
  resources:
  - rollouts
  verbs:
  - get
  - list
  - patch
- apiGroups:
  - batch
  resources:
  - cronjobs
  verbs:
  - list
  - watch
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  verbs:
  - create
  - get
  - update
- apiGroups:
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
  - patch
  - update
- apiGroups:
  - secrets.hashicorp.com
  resources:
  - secrettransformations
  - vaultauthglobals
  - vaultauthroles
  - vaultauths
  - vaultconfigs
  - vaultconnections
  - vaultdynamicsecrets
  - vaultpkisecrets
  - vaultpolicies
  - vaultpushsecrets
  - vaultsecrets
  - vaultstaticsecrets
  verbs:
  - get
  - list
  - patch
  - watch
- apiGroups:
  - secrets.hashicorp.com
  resources:
  - secrettransformations/status
  - vaultauthglobals/status
  - vaultauthroles/status
  - vaultauths/status
  - vaultconfigs/status
  - vaultconnections/status
  - vaultdynamicsecrets/status
  - vaultpkisecrets/status
  - vaultpolicies/status
  - vaultpushsecrets/status
  - vaultsecrets/status
  - vaultstaticsecrets/status
  verbs:
  - get
  - patch
  - update
- apiGroups:
  - secrets.hashicorp.com
  resources:
  - vaultdynamicsecrets/finalizers
  - vaultpkisecrets/finalizers
  - vaultpushsecrets/finalizers
  - vaultsecrets/finalizers
  - vaultstaticsecrets/finalizers
  verbs:
  - update
