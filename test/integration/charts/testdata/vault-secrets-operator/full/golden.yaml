---
# Source: vault-secrets-operator/templates/disruptionbudget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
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
  minAvailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: vault-secrets-operator
      app.kubernetes.io/instance: vault-secrets-operator
      control-plane: controller-manager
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
  annotations:
    example.com/role: operator
---
# Source: vault-secrets-operator/templates/grafana-dashboard.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: vault-secrets-operator-dashboard
  namespace: monitoring
  labels:
    app.kubernetes.io/name: vault-secrets-operator
    app.kubernetes.io/instance: vault-secrets-operator
    control-plane: controller-manager
    app.kubernetes.io/component: controller-manager
    app.kubernetes.io/version: "0.1.1-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: vault-secrets-operator-0.1.1
    grafana_dashboard: "1"
  annotations:
    grafana_folder: Secrets
data:
  strongroom-operator.json: |-
    {
     "title": "Strongroom operator",
     "uid": "strongroom-operator",
     "tags": [
      "strongroom",
      "secrets"
     ],
     "schemaVersion": 39,
     "editable": true,
     "refresh": "30s",
     "time": {
      "from": "now-6h",
      "to": "now"
     },
     "timezone": "browser",
     "templating": {
      "list": [
       {
        "name": "datasource",
        "label": "Data source",
        "type": "datasource",
        "query": "prometheus",
        "current": {}
       },
       {
        "name": "job",
        "label": "Job",
        "type": "query",
        "datasource": {
         "type": "prometheus",
         "uid": "${datasource}"
        },
        "query": {
         "query": "label_values(strongroom_operator_servers_out, job)",
         "refId": "job"
        },
        "definition": "label_values(strongroom_operator_servers_out, job)",
        "includeAll": true,
        "allValue": ".+",
        "multi": true,
        "current": {
         "text": "All",
         "value": "$__all"
        },
        "refresh": 2
       }
      ]
     },
     "annotations": {
      "list": []
     },
     "panels": [
      {
       "id": 1,
       "type": "stat",
       "title": "Ready resources",
       "description": "Resources whose Ready condition has the reason Valid.",
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "gridPos": {
        "x": 0,
        "y": 0,
        "w": 6,
        "h": 4
       },
       "fieldConfig": {
        "defaults": {
         "unit": "short"
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "datasource": {
          "type": "prometheus",
          "uid": "${datasource}"
         },
         "expr": "sum(strongroom_operator_resources{job=~\"$job\",reason=\"Valid\"})",
         "legendFormat": ""
        }
       ],
       "options": {
        "reduceOptions": {
         "calcs": [
          "lastNotNull"
         ]
        },
        "colorMode": "value"
       }
      },
      {
       "id": 2,
       "type": "stat",
       "title": "Resources with problems",
       "description": "Resources whose reason is neither Valid nor DryRun. To list them with their reasons, run kubectl get vault -A.",
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "gridPos": {
        "x": 6,
        "y": 0,
        "w": 6,
        "h": 4
       },
       "fieldConfig": {
        "defaults": {
         "unit": "short",
         "thresholds": {
          "mode": "absolute",
          "steps": [
           {
            "color": "green",
            "value": null
           },
           {
            "color": "red",
            "value": 1
           }
          ]
         }
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "datasource": {
          "type": "prometheus",
          "uid": "${datasource}"
         },
         "expr": "sum(strongroom_operator_resources{job=~\"$job\",reason!~\"Valid|DryRun\"}) or vector(0)",
         "legendFormat": ""
        }
       ],
       "options": {
        "reduceOptions": {
         "calcs": [
          "lastNotNull"
         ]
        },
        "colorMode": "value"
       }
      },
      {
       "id": 3,
       "type": "stat",
       "title": "Unavailable servers",
       "description": "Servers that are sealed, are unreachable, or have no active node.",
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "gridPos": {
        "x": 12,
        "y": 0,
        "w": 6,
        "h": 4
       },
       "fieldConfig": {
        "defaults": {
         "unit": "short",
         "thresholds": {
          "mode": "absolute",
          "steps": [
           {
            "color": "green",
            "value": null
           },
           {
            "color": "red",
            "value": 1
           }
          ]
         }
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "datasource": {
          "type": "prometheus",
          "uid": "${datasource}"
         },
         "expr": "max(strongroom_operator_servers_out{job=~\"$job\"})",
         "legendFormat": ""
        }
       ],
       "options": {
        "reduceOptions": {
         "calcs": [
          "lastNotNull"
         ]
        },
        "colorMode": "value"
       }
      },
      {
       "id": 4,
       "type": "stat",
       "title": "Active replicas or held shards",
       "description": "Without shards, this is the number of operator replicas that hold the leader Lease. With shards, the series shards counts the shards that replicas hold. One replica at a time holds each shard.",
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "gridPos": {
        "x": 18,
        "y": 0,
        "w": 6,
        "h": 4
       },
       "fieldConfig": {
        "defaults": {
         "unit": "short"
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "datasource": {
          "type": "prometheus",
          "uid": "${datasource}"
         },
         "expr": "sum(leader_election_master_status{job=~\"$job\"})",
         "legendFormat": ""
        },
        {
         "refId": "B",
         "datasource": {
          "type": "prometheus",
          "uid": "${datasource}"
         },
         "expr": "sum(strongroom_operator_shards_held{job=~\"$job\"})",
         "legendFormat": "shards"
        }
       ],
       "options": {
        "reduceOptions": {
         "calcs": [
          "lastNotNull"
         ]
        },
        "colorMode": "value"
       }
      },
      {
       "id": 5,
       "type": "timeseries",
       "title": "Resources by status",
       "description": "",
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "gridPos": {
        "x": 0,
        "y": 4,
        "w": 12,
        "h": 8
       },
       "fieldConfig": {
        "defaults": {
         "unit": "short"
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "datasource": {
          "type": "prometheus",
          "uid": "${datasource}"
         },
         "expr": "sum by (kind, reason) (strongroom_operator_resources{job=~\"$job\"})",
         "legendFormat": "{{kind}} {{reason}}"
        }
       ],
       "options": {
        "legend": {
         "displayMode": "list",
         "placement": "bottom"
        },
        "tooltip": {
         "mode": "multi"
        }
       }
      },
      {
       "id": 6,
       "type": "timeseries",
       "title": "Longest time since a successful sync",
       "description": "For each kind, the longest time that any resource has gone without a successful sync. Up to an hour is normal for resources that receive change events, because the operator polls those resources hourly.",
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "gridPos": {
        "x": 12,
        "y": 4,
        "w": 12,
        "h": 8
       },
       "fieldConfig": {
        "defaults": {
         "unit": "s"
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "datasource": {
          "type": "prometheus",
          "uid": "${datasource}"
         },
         "expr": "max by (kind) (strongroom_operator_oldest_success_seconds{job=~\"$job\"})",
         "legendFormat": "{{kind}}"
        }
       ],
       "options": {
        "legend": {
         "displayMode": "list",
         "placement": "bottom"
        },
        "tooltip": {
         "mode": "multi"
        }
       }
      },
      {
       "id": 7,
       "type": "timeseries",
       "title": "Syncs per second, by kind and result",
       "description": "",
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "gridPos": {
        "x": 0,
        "y": 12,
        "w": 12,
        "h": 8
       },
       "fieldConfig": {
        "defaults": {
         "unit": "ops"
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "datasource": {
          "type": "prometheus",
          "uid": "${datasource}"
         },
         "expr": "sum by (kind, reason) (rate(strongroom_operator_syncs_total{job=~\"$job\"}[$__rate_interval]))",
         "legendFormat": "{{kind}} {{reason}}"
        }
       ],
       "options": {
        "legend": {
         "displayMode": "list",
         "placement": "bottom"
        },
        "tooltip": {
         "mode": "multi"
        }
       }
      },
      {
       "id": 8,
       "type": "timeseries",
       "title": "Duration of reconciliations and successful syncs (p50, p99)",
       "description": "",
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "gridPos": {
        "x": 12,
        "y": 12,
        "w": 12,
        "h": 8
       },
       "fieldConfig": {
        "defaults": {
         "unit": "s"
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "datasource": {
          "type": "prometheus",
          "uid": "${datasource}"
         },
         "expr": "histogram_quantile(0.5, sum by (le, controller) (rate(controller_runtime_reconcile_time_seconds_bucket{job=~\"$job\"}[$__rate_interval])))",
         "legendFormat": "{{controller}} reconciliation p50"
        },
        {
         "refId": "B",
         "datasource": {
          "type": "prometheus",
          "uid": "${datasource}"
         },
         "expr": "histogram_quantile(0.99, sum by (le, controller) (rate(controller_runtime_reconcile_time_seconds_bucket{job=~\"$job\"}[$__rate_interval])))",
         "legendFormat": "{{controller}} reconciliation p99"
        },
        {
         "refId": "C",
         "datasource": {
          "type": "prometheus",
          "uid": "${datasource}"
         },
         "expr": "histogram_quantile(0.5, sum by (le, kind) (rate(strongroom_operator_sync_seconds_bucket{job=~\"$job\"}[$__rate_interval])))",
         "legendFormat": "{{kind}} successful sync p50"
        },
        {
         "refId": "D",
         "datasource": {
          "type": "prometheus",
          "uid": "${datasource}"
         },
         "expr": "histogram_quantile(0.99, sum by (le, kind) (rate(strongroom_operator_sync_seconds_bucket{job=~\"$job\"}[$__rate_interval])))",
         "legendFormat": "{{kind}} successful sync p99"
        }
       ],
       "options": {
        "legend": {
         "displayMode": "list",
         "placement": "bottom"
        },
        "tooltip": {
         "mode": "multi"
        }
       }
      },
      {
       "id": 9,
       "type": "timeseries",
       "title": "Requests to servers",
       "description": "Requests per second, by HTTP status class. The class none means that there was no response.",
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "gridPos": {
        "x": 0,
        "y": 20,
        "w": 8,
        "h": 8
       },
       "fieldConfig": {
        "defaults": {
         "unit": "reqps"
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "datasource": {
          "type": "prometheus",
          "uid": "${datasource}"
         },
         "expr": "sum by (answer) (rate(strongroom_operator_server_requests_total{job=~\"$job\"}[$__rate_interval]))",
         "legendFormat": "{{answer}}"
        }
       ],
       "options": {
        "legend": {
         "displayMode": "list",
         "placement": "bottom"
        },
        "tooltip": {
         "mode": "multi"
        }
       }
      },
      {
       "id": 10,
       "type": "timeseries",
       "title": "Logins",
       "description": "Tokens that the operator holds, and its login attempts by result. The operator shares and renews one token for each combination of role and service account.",
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "gridPos": {
        "x": 8,
        "y": 20,
        "w": 8,
        "h": 8
       },
       "fieldConfig": {
        "defaults": {
         "unit": "short"
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "datasource": {
          "type": "prometheus",
          "uid": "${datasource}"
         },
         "expr": "sum(strongroom_operator_sessions{job=~\"$job\"})",
         "legendFormat": "tokens held"
        },
        {
         "refId": "B",
         "datasource": {
          "type": "prometheus",
          "uid": "${datasource}"
         },
         "expr": "sum by (result) (increase(strongroom_operator_logins_total{job=~\"$job\"}[$__rate_interval]))",
         "legendFormat": "attempts: {{result}}"
        }
       ],
       "options": {
        "legend": {
         "displayMode": "list",
         "placement": "bottom"
        },
        "tooltip": {
         "mode": "multi"
        }
       }
      },
      {
       "id": 11,
       "type": "timeseries",
       "title": "Events from servers",
       "description": "Open event streams, and events received per second.",
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "gridPos": {
        "x": 16,
        "y": 20,
        "w": 8,
        "h": 8
       },
       "fieldConfig": {
        "defaults": {
         "unit": "short"
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "datasource": {
          "type": "prometheus",
          "uid": "${datasource}"
         },
         "expr": "sum(strongroom_operator_event_streams{job=~\"$job\"})",
         "legendFormat": "streams"
        },
        {
         "refId": "B",
         "datasource": {
          "type": "prometheus",
          "uid": "${datasource}"
         },
         "expr": "sum(rate(strongroom_operator_events_total{job=~\"$job\"}[$__rate_interval]))",
         "legendFormat": "events/s"
        }
       ],
       "options": {
        "legend": {
         "displayMode": "list",
         "placement": "bottom"
        },
        "tooltip": {
         "mode": "multi"
        }
       }
      },
      {
       "id": 12,
       "type": "timeseries",
       "title": "Workloads restarted",
       "description": "Restarts of workloads after a Secret changed, by workload kind and result.",
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "gridPos": {
        "x": 0,
        "y": 28,
        "w": 8,
        "h": 8
       },
       "fieldConfig": {
        "defaults": {
         "unit": "short"
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "datasource": {
          "type": "prometheus",
          "uid": "${datasource}"
         },
         "expr": "sum by (kind, result) (increase(strongroom_operator_restarts_total{job=~\"$job\"}[$__rate_interval]))",
         "legendFormat": "{{kind}} {{result}}"
        }
       ],
       "options": {
        "legend": {
         "displayMode": "list",
         "placement": "bottom"
        },
        "tooltip": {
         "mode": "multi"
        }
       }
      },
      {
       "id": 13,
       "type": "timeseries",
       "title": "Resources queued for reconciliation",
       "description": "",
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "gridPos": {
        "x": 8,
        "y": 28,
        "w": 8,
        "h": 8
       },
       "fieldConfig": {
        "defaults": {
         "unit": "short"
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "datasource": {
          "type": "prometheus",
          "uid": "${datasource}"
         },
         "expr": "sum by (name) (workqueue_depth{job=~\"$job\"})",
         "legendFormat": "{{name}}"
        }
       ],
       "options": {
        "legend": {
         "displayMode": "list",
         "placement": "bottom"
        },
        "tooltip": {
         "mode": "multi"
        }
       }
      },
      {
       "id": 14,
       "type": "timeseries",
       "title": "Memory",
       "description": "",
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "gridPos": {
        "x": 16,
        "y": 28,
        "w": 8,
        "h": 8
       },
       "fieldConfig": {
        "defaults": {
         "unit": "bytes"
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "datasource": {
          "type": "prometheus",
          "uid": "${datasource}"
         },
         "expr": "process_resident_memory_bytes{job=~\"$job\"}",
         "legendFormat": "{{pod}}"
        }
       ],
       "options": {
        "legend": {
         "displayMode": "list",
         "placement": "bottom"
        },
        "tooltip": {
         "mode": "multi"
        }
       }
      }
     ]
    }
---
# Source: vault-secrets-operator/templates/warnings-configmap.yaml
# Argo CD and helm template show no notes, so the warnings are an object too. Nothing reads it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: vault-secrets-operator-chart-warnings
  namespace: vault-secrets-operator
  labels:
    app.kubernetes.io/name: vault-secrets-operator
    app.kubernetes.io/instance: vault-secrets-operator
    control-plane: controller-manager
    app.kubernetes.io/component: controller-manager
    app.kubernetes.io/version: "0.1.1-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: vault-secrets-operator-0.1.1
data:
  warnings: |
    controller.manager.logging.stacktraceLevel, controller.manager.logging.timeEncoding: ignored, because logs have RFC 3339 times and no stack traces
    controller.preDeleteHookTimeoutSeconds: ignored, because the chart has no pre-delete hook
    controller.manager.clientCache: ignored, because the operator keeps its tokens in memory only
    controller.manager.backoffOnSecretSourceError: ignored, because the operator's retry intervals are fixed
    controller.kubeRbacProxy: ignored, because there is no proxy. The metrics contain no secrets, and scraping them needs no token
    controller.manager.image: the name or the tag suggests HashiCorp's image, which does not work with this chart. If your image is a copy of strongroom-operator, set global.skipImageCheck=true
---
# Source: vault-secrets-operator/templates/aggregate-roles.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: vault-secrets-operator-aggregate-role-viewer
  labels:
    app.kubernetes.io/name: vault-secrets-operator
    app.kubernetes.io/instance: vault-secrets-operator
    control-plane: controller-manager
    app.kubernetes.io/component: controller-manager
    app.kubernetes.io/version: "0.1.1-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: vault-secrets-operator-0.1.1
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [secrets.hashicorp.com]
    resources:
      
      - secrettransformations
      - vaultauths
      - vaultauthglobals
      - vaultconnections
      - vaultdynamicsecrets
      - vaultpkisecrets
      - vaultpushsecrets
      - vaultsecrets
      - vaultstaticsecrets
    verbs: [get, list, watch]
---
# Source: vault-secrets-operator/templates/aggregate-roles.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: vault-secrets-operator-aggregate-role-editor
  labels:
    app.kubernetes.io/name: vault-secrets-operator
    app.kubernetes.io/instance: vault-secrets-operator
    control-plane: controller-manager
    app.kubernetes.io/component: controller-manager
    app.kubernetes.io/version: "0.1.1-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: vault-secrets-operator-0.1.1
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
  - apiGroups: [secrets.hashicorp.com]
    resources:
      
      - vaultauths
      - vaultsecrets
    verbs: [create, delete, deletecollection, get, list, patch, update, watch]
---
# Source: vault-secrets-operator/templates/manager-rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: vault-secrets-operator-manager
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
kind: ClusterRoleBinding
metadata:
  name: vault-secrets-operator-manager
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
  kind: ClusterRole
  name: vault-secrets-operator-manager
subjects:
  - kind: ServiceAccount
    name: vault-secrets-operator-controller-manager
    namespace: vault-secrets-operator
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
    - name: metrics
      port: 9090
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
    team: platform
spec:
  replicas: 2
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
    type: RollingUpdate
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
        team: platform
      annotations:
        kubectl.kubernetes.io/default-container: manager
        example.com/note: hello
    spec:
      serviceAccountName: vault-secrets-operator-controller-manager
      terminationGracePeriodSeconds: 60
      priorityClassName: system-cluster-critical
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      hostAliases:
        - hostnames:
          - vault.example.com
          ip: 192.168.1.100
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  control-plane: controller-manager
              topologyKey: kubernetes.io/hostname
            weight: 1
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              control-plane: controller-manager
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
      volumes:
        - configMap:
            name: ca
          name: ca
      imagePullSecrets:
        - name: pull-secret
        - name: another
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
        - effect: NoSchedule
          key: key1
          operator: Equal
          value: value1
      containers:
        - name: manager
          image: "registry.example.com/strongroom-operator:1.2.3"
          imagePullPolicy: Always
          args:
            - --metrics-bind-address=:8080
            - --health-probe-bind-address=:8081
            - --leader-elect
            - --leader-election-id=vault-secrets-operator
            - --log-level=debug
            - --log-format=text
            - --global-vault-auth-options=allow-default-globals
            - --global-transformation-options=exclude-raw
            - "--report-as=prod eu"
            - --concurrency=16
            - --kube-client-qps=50
            - --kube-client-burst=100
            - --resolve=vault.example.com:8200=192.168.1.100:8200
          env:
            - name: HTTP_PROXY
              value: http://proxy:3128
          volumeMounts:
            - mountPath: /etc/ssl/certs
              name: ca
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
              cpu: "1"
              memory: 512Mi
            requests:
              cpu: 100m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
---
# Source: vault-secrets-operator/templates/prometheus-rules.yaml
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: vault-secrets-operator-alerts
  namespace: vault-secrets-operator
  labels:
    app.kubernetes.io/name: vault-secrets-operator
    app.kubernetes.io/instance: vault-secrets-operator
    control-plane: controller-manager
    app.kubernetes.io/component: controller-manager
    app.kubernetes.io/version: "0.1.1-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: vault-secrets-operator-0.1.1
    release: prometheus
spec:
  groups:
    - name: vault-secrets-operator
      rules:
        - alert: StrongroomOperatorDown
          expr: absent(strongroom_operator_servers_out{namespace="vault-secrets-operator",job="vault-secrets-operator-metrics-service"})
          for: 5m
          labels:
            severity: critical
            team: platform
          annotations:
            summary: Prometheus cannot scrape any operator in vault-secrets-operator
            description: Secrets keep their current values, but changes on the servers are not synced. Check the pods of Deployment vault-secrets-operator and the ServiceMonitor.
        - alert: StrongroomOperatorNobodyWorks
          expr: sum(leader_election_master_status{namespace="vault-secrets-operator",job="vault-secrets-operator-metrics-service"}) == 0
          for: 5m
          labels:
            severity: critical
            team: platform
          annotations:
            summary: No replica of the operator in vault-secrets-operator holds the leader Lease
            description: Changes on the servers are not synced. The replicas' logs show why they cannot acquire the Lease.
        - alert: StrongroomServerOut
          expr: max(strongroom_operator_servers_out{namespace="vault-secrets-operator",job="vault-secrets-operator-metrics-service"}) > 0
          for: 2m
          labels:
            severity: critical
            team: platform
          annotations:
            summary: "{{ $value }} servers are sealed, are unreachable, or have no active node"
            description: Secrets keep their last good values. For details, run kubectl get vaultconnections,vaultauths -A.
        - alert: StrongroomResourceProblem
          expr: sum by (kind, reason) (strongroom_operator_resources{namespace="vault-secrets-operator",job="vault-secrets-operator-metrics-service",reason!~"Valid|DryRun|ServerSealed|ServerUnreachable"}) > 0
          for: 5m
          labels:
            severity: warning
            team: platform
          annotations:
            summary: "{{ $value }} {{ $labels.kind }} resources have the status {{ $labels.reason }}"
            description: The Secrets of these resources keep their last good values. To list the resources, run kubectl get vault -A. To see how to fix a resource, run kubectl strongroom explain NAME.
        - alert: StrongroomResourceStale
          expr: max by (kind) (strongroom_operator_oldest_success_seconds{namespace="vault-secrets-operator",job="vault-secrets-operator-metrics-service",kind=~"VaultConnection|VaultAuth|VaultSecret|VaultStaticSecret|VaultPushSecret|VaultPolicy|VaultAuthRole|VaultConfig"}) > 10000
          for: 5m
          labels:
            severity: warning
            team: platform
          annotations:
            summary: "A {{ $labels.kind }} last synced successfully {{ $value | humanizeDuration }} ago"
            description: Either the resource is failing (see kubectl get vault -A), or the operator has stopped reconciling it (see the operator's log). This alert also fires if the resource's refreshAfter exceeds telemetry.alerts.staleAfterSeconds. In that case, raise staleAfterSeconds.
        - alert: StrongroomLoginsFail
          expr: sum by (result) (increase(strongroom_operator_logins_total{namespace="vault-secrets-operator",job="vault-secrets-operator-metrics-service",result!~"success|ServerSealed|ServerUnreachable"}[15m])) > 0
          for: 5m
          labels:
            severity: warning
            team: platform
          annotations:
            summary: "The operator's logins are failing: {{ $labels.result }}"
            description: For details, run kubectl get vaultauths -A.
        - alert: StrongroomRestartsFail
          expr: sum by (kind) (increase(strongroom_operator_restarts_total{namespace="vault-secrets-operator",job="vault-secrets-operator-metrics-service",result="failed"}[15m])) > 0
          for: 1m
          labels:
            severity: warning
            team: platform
          annotations:
            summary: "A {{ $labels.kind }} could not be restarted after its Secret changed"
            description: For details, run kubectl get vault -A and look for RestartFailed.
        - alert: Own
          expr: vector(1)
---
# Source: vault-secrets-operator/templates/prometheus-servicemonitor.yaml
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: vault-secrets-operator-metrics-monitor
  namespace: vault-secrets-operator
  labels:
    app.kubernetes.io/name: vault-secrets-operator
    app.kubernetes.io/instance: vault-secrets-operator
    control-plane: controller-manager
    app.kubernetes.io/component: controller-manager
    app.kubernetes.io/version: "0.1.1-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: vault-secrets-operator-0.1.1
    release: prometheus
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: vault-secrets-operator
      app.kubernetes.io/instance: vault-secrets-operator
      control-plane: controller-manager
  namespaceSelector:
    matchNames:
      - vault-secrets-operator
  endpoints:
    - port: metrics
      scheme: http
      path: /metrics
      interval: 15s
      scrapeTimeout: 5s
---
# Source: vault-secrets-operator/templates/default-vault-auth-method.yaml
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultAuth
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
  vaultConnectionRef: default
  method: kubernetes
  mount: "kubernetes"
  namespace: "team"
  allowedNamespaces:
    - apps
  kubernetes:
    role: "operator"
    serviceAccount: "reader"
    audiences:
      - vault
  vaultAuthGlobalRef:
    name: "shared"
    allowDefault: false
    mergeStrategy:
      headers: union
      params: none
  params:
    purpose: test
  headers:
    X-Login: "yes"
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
  address: "https://vault.example.com:8200"
  skipTLSVerify: false
  caCertSecretRef: vault-ca
  tlsServerName: "vault"
  timeout: "20s"
  headers:
    X-Team: platform
---
# Source: vault-secrets-operator/templates/hook-upgrade-crds.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: vault-secrets-operator-upgrade-crds
  namespace: vault-secrets-operator
  labels:
    app.kubernetes.io/name: vault-secrets-operator-hook
    app.kubernetes.io/instance: vault-secrets-operator
    app.kubernetes.io/version: "0.1.1-dev"
    app.kubernetes.io/managed-by: Helm
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: "1"
---
# Source: vault-secrets-operator/templates/hook-upgrade-crds.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: vault-secrets-operator-upgrade-crds
  labels:
    app.kubernetes.io/name: vault-secrets-operator-hook
    app.kubernetes.io/instance: vault-secrets-operator
    app.kubernetes.io/version: "0.1.1-dev"
    app.kubernetes.io/managed-by: Helm
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: "1"
rules:
  # Something cannot be created by name; what exists may be touched by name only.
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    verbs: [create]
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames:
      - secrettransformations.secrets.hashicorp.com
      - vaultauthglobals.secrets.hashicorp.com
      - vaultauthroles.secrets.hashicorp.com
      - vaultauths.secrets.hashicorp.com
      - vaultconfigs.secrets.hashicorp.com
      - vaultconnections.secrets.hashicorp.com
      - vaultdynamicsecrets.secrets.hashicorp.com
      - vaultpkisecrets.secrets.hashicorp.com
      - vaultpolicies.secrets.hashicorp.com
      - vaultpushsecrets.secrets.hashicorp.com
      - vaultsecrets.secrets.hashicorp.com
      - vaultstaticsecrets.secrets.hashicorp.com
    verbs: [get, patch]
---
# Source: vault-secrets-operator/templates/hook-upgrade-crds.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: vault-secrets-operator-upgrade-crds
  labels:
    app.kubernetes.io/name: vault-secrets-operator-hook
    app.kubernetes.io/instance: vault-secrets-operator
    app.kubernetes.io/version: "0.1.1-dev"
    app.kubernetes.io/managed-by: Helm
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: "1"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: vault-secrets-operator-upgrade-crds
subjects:
  - kind: ServiceAccount
    name: vault-secrets-operator-upgrade-crds
    namespace: vault-secrets-operator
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
  imagePullSecrets:
    - name: pull-secret
    - name: another
  nodeSelector:
    kubernetes.io/os: linux
  tolerations:
    - effect: NoSchedule
      key: key1
      operator: Equal
      value: value1
  containers:
    - name: check
      image: "registry.example.com/strongroom-operator:1.2.3"
      imagePullPolicy: Always
      args:
        - check
        - --operator=http://vault-secrets-operator-metrics-service.vault-secrets-operator.svc.example.local:9090/metrics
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
---
# Source: vault-secrets-operator/templates/hook-upgrade-crds.yaml
apiVersion: batch/v1
kind: Job
metadata:
  name: vault-secrets-operator-upgrade-crds
  namespace: vault-secrets-operator
  labels:
    app.kubernetes.io/name: vault-secrets-operator-hook
    app.kubernetes.io/instance: vault-secrets-operator
    app.kubernetes.io/version: "0.1.1-dev"
    app.kubernetes.io/managed-by: Helm
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: "2"
spec:
  backoffLimit: 2
  # A pod that cannot start never fails, and Argo CD waits for a hook without a timeout.
  activeDeadlineSeconds: 900
  template:
    metadata:
      labels:
        app.kubernetes.io/name: vault-secrets-operator-hook
        app.kubernetes.io/instance: vault-secrets-operator
        app.kubernetes.io/version: "0.1.1-dev"
        app.kubernetes.io/managed-by: Helm
    spec:
      serviceAccountName: vault-secrets-operator-upgrade-crds
      restartPolicy: Never
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      imagePullSecrets:
        - name: pull-secret
        - name: another
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
        - effect: NoSchedule
          key: key1
          operator: Equal
          value: value1
      containers:
        - name: upgrade-crds
          image: "registry.example.com/strongroom-operator:1.2.3"
          imagePullPolicy: Always
          args: [crds, apply, --timeout=60s]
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
