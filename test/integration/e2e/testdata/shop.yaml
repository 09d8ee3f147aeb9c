# Two Secrets have the same password. Only db restarts its workloads.
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultSecret
metadata: {name: db}
spec:
  source: {kv: {path: secret/apps/shop/db}}
  target: {name: db}
  restartPolicy: {auto: true}
---
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultSecret
metadata: {name: worker-db}
spec:
  source: {kv: {path: secret/apps/shop/db}}
  target: {name: worker-db}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: wiki}
spec:
  accessModes: [ReadWriteOncePod]
  resources: {requests: {storage: 1Mi}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - {name: app, image: IMAGE, command: [sleep, infinity], env: [{name: password, valueFrom: {secretKeyRef: {name: db, key: password}}}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: wiki}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: wiki}}
  template:
    metadata: {labels: {app: wiki}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - {name: app, image: IMAGE, command: [sleep, infinity], envFrom: [{secretRef: {name: db}}], volumeMounts: [{name: data, mountPath: /data}]}
      volumes: [{name: data, persistentVolumeClaim: {claimName: wiki}}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: cache}
spec:
  selector: {matchLabels: {app: cache}}
  template:
    metadata: {labels: {app: cache}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - {name: app, image: IMAGE, command: [sleep, infinity], volumeMounts: [{name: db, mountPath: /db}]}
      volumes: [{name: db, projected: {sources: [{secret: {name: db}}]}}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: probe}
spec:
  selector: {matchLabels: {app: probe}}
  template:
    metadata: {labels: {app: probe}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - {name: app, image: IMAGE, command: [sleep, infinity], envFrom: [{secretRef: {name: db}}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: worker}
spec:
  selector: {matchLabels: {app: worker}}
  template:
    metadata: {labels: {app: worker}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - {name: app, image: IMAGE, command: [sleep, infinity], envFrom: [{secretRef: {name: worker-db}}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: unrelated}
spec:
  selector: {matchLabels: {app: unrelated}}
  template:
    metadata: {labels: {app: unrelated}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - {name: app, image: IMAGE, command: [sleep, infinity], envFrom: [{secretRef: {name: other, optional: true}}]}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: report}
spec:
  schedule: "0 0 29 2 *"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers:
          - {name: app, image: IMAGE, command: ["true"], envFrom: [{secretRef: {name: db}}]}
