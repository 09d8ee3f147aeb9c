{{- $s := .Values.server }}
{{- $name := contains "vault" .Release.Name | ternary .Release.Name (printf "%s-vault" .Release.Name) }}
{{- $account := $s.serviceAccount.name | default $name }}
{{- $scheme := .Values.global.tlsDisable | ternary "http" "https" }}
{{- $selector := dict "app.kubernetes.io/name" "vault" "app.kubernetes.io/instance" .Release.Name "component" "server" }}
{{- $claims := dict }}
{{- if or (not $s.ha.enabled) $s.ha.raft.enabled }}{{ $_ := set $claims "data" $s.dataStorage }}{{ end }}
{{- if $s.auditStorage.enabled }}{{ $_ := set $claims "audit" $s.auditStorage }}{{ end }}
apiVersion: v1
kind: ServiceAccount
metadata: {name: {{ $account }}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: {{ $name }}-server-binding}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:auth-delegator"}
subjects: [{kind: ServiceAccount, name: {{ $account }}, namespace: {{ .Release.Namespace }}}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ $name }}-config}
data:
  extraconfig-from-values.hcl: {{ $s.ha.enabled | ternary ($s.ha.raft.enabled | ternary $s.ha.raft.config $s.ha.config) $s.standalone.config | printf "%sdisable_mlock = true" | quote }}
{{- $services := dict "" dict "-internal" dict }}
{{- if $s.ha.enabled }}
{{- $services = merge $services (dict "-active" (dict "vault-active" "true") "-standby" (dict "vault-active" "false")) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: {{ $name }}-discovery-role}
rules: [{apiGroups: [""], resources: [pods], verbs: [get, watch, list, update, patch]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: {{ $name }}-discovery-rolebinding}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-discovery-role}
subjects: [{kind: ServiceAccount, name: {{ $account }}, namespace: {{ .Release.Namespace }}}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: {{ $name }}}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {{ toJson $selector }}}
{{- end }}
{{- range $suffix, $labels := $services }}
---
apiVersion: v1
kind: Service
metadata: {name: {{ $name }}{{ $suffix }}}
spec:
  {{- if eq $suffix "-internal" }}
  clusterIP: None
  {{- else if $s.service.type }}
  type: {{ $s.service.type }}
  {{- end }}
  publishNotReadyAddresses: true
  ports:
    - {name: {{ $scheme }}, port: 8200, targetPort: 8200}
    - {name: https-internal, port: 8201, targetPort: 8201}
  selector: {{ merge $labels $selector | toJson }}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ $name }}}
spec:
  serviceName: {{ $name }}-internal
  podManagementPolicy: {{ $s.podManagementPolicy }}
  replicas: {{ $s.ha.enabled | ternary $s.ha.replicas 1 }}
  updateStrategy: {type: {{ $s.updateStrategyType }}}
  selector: {matchLabels: {{ toJson $selector }}}
  template:
    metadata:
      labels: {{ merge (dict "helm.sh/chart" "vault-0.30.1") $selector | toJson }}
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {labelSelector: {matchLabels: {{ toJson $selector }}}, topologyKey: kubernetes.io/hostname}
      terminationGracePeriodSeconds: 10
      serviceAccountName: {{ $account }}
      securityContext: {runAsNonRoot: true, runAsUser: {{ $s.uid | default 100 }}, runAsGroup: {{ $s.gid | default 1000 }}, fsGroup: {{ $s.gid | default 1000 }}}
      hostNetwork: false
      volumes:
        - {name: config, configMap: {name: {{ $name }}-config}}
        - {name: home, emptyDir: {}}
      containers:
        - name: vault
          image: {{ $s.image.repository }}:{{ $s.image.tag }}
          imagePullPolicy: Never
          command: [/bin/sh, -ec]
          args:
            - |
              cp /vault/config/extraconfig-from-values.hcl /tmp/storageconfig.hcl
              vault server -config=/tmp/storageconfig.hcl
          securityContext: {allowPrivilegeEscalation: false}
          env:
            - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: VAULT_K8S_POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: VAULT_K8S_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: VAULT_ADDR, value: "{{ $scheme }}://127.0.0.1:8200"}
            - {name: VAULT_API_ADDR, value: "{{ $scheme }}://$(POD_IP):8200"}
            - {name: SKIP_CHOWN, value: "true"}
            - {name: SKIP_SETCAP, value: "true"}
            - {name: HOSTNAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: VAULT_CLUSTER_ADDR, value: "https://$(HOSTNAME).{{ $name }}-internal:8201"}
            {{- if $s.ha.raft.setNodeId }}
            - {name: VAULT_RAFT_NODE_ID, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            {{- end }}
            - {name: HOME, value: /home/vault}
          volumeMounts:
            {{- range $claim, $storage := $claims }}
            - {name: {{ $claim }}, mountPath: {{ $storage.mountPath }}}
            {{- end }}
            - {name: config, mountPath: /vault/config}
            - {name: home, mountPath: /home/vault}
          ports:
            - {containerPort: 8200, name: {{ $scheme }}}
            - {containerPort: 8201, name: https-internal}
            - {containerPort: 8202, name: {{ $scheme }}-rep}
          readinessProbe:
            exec: {command: [/bin/sh, -ec, vault status -tls-skip-verify]}
            initialDelaySeconds: 5
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 2
          lifecycle:
            preStop:
              exec: {command: [/bin/sh, -c, "sleep 5 && kill -SIGTERM $(pidof vault)"]}
  volumeClaimTemplates:
    {{- range $claim := list "data" "audit" }}
    {{- with get $claims $claim }}
    - metadata: {{ pick . "labels" "annotations" | merge (dict "name" $claim) | toJson }}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ .size }}}}
        {{- with .storageClass }}
        storageClassName: {{ . }}
        {{- end }}
    {{- end }}
    {{- end }}
