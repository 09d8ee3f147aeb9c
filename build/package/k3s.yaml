# Installs Strongroom's servers and operator on K3s. The charts are in this file.
#
#   1. On every node, first: copy strongroom-VERSION.tar and strongroom-operator-VERSION.tar to /var/lib/rancher/k3s/agent/images/
#   2. On one server node: copy this file to /var/lib/rancher/k3s/server/manifests/
#   3. kubectl exec -it -n vault vault-0 -- vault operator init
#   4. For each pod, run this three times, with a different unseal key each time: kubectl exec -it -n vault vault-0 -- vault operator unseal
#
# For automatic unsealing and backups, follow docs/guides/k3s.md instead of steps 3 and 4.
#
# Each server needs its own node. With fewer than three nodes, the other pods stay Pending until more nodes join.
#
# If a Helm release fails, its pods keep running, and K3s does not retry. Correct the cause, then retry with these commands (NAME is vault or
# vault-secrets-operator):
#
#   kubectl delete secret -n NAME -l owner=helm,name=NAME,status=failed
#   kubectl delete job -n kube-system helm-install-NAME
#
# To change the values, create a HelmChartConfig with the same name and namespace. Set failurePolicy: abort there too, because the HelmChartConfig's
# default, reinstall, would override the policy in this file. See docs/guides/k3s.md in Strongroom's repository.
apiVersion: helm.cattle.io/v1
kind: HelmChart
metadata:
  name: vault
  namespace: kube-system
spec:
  targetNamespace: vault
  createNamespace: true
  # The default, reinstall, would stop and seal all servers after a failed upgrade.
  failurePolicy: abort
  valuesContent: |
    server:
      ha:
        enabled: true
        raft:
          enabled: true
      # One server on each node. If servers or their volumes already share a node, this is only a preference:
      # a strict rule would keep them from starting again.
      affinity: |
        {{- $labels := dict "app.kubernetes.io/name" (include "vault.name" .) "app.kubernetes.io/instance" .Release.Name "component" "server" }}
        {{- $shared := false }}
        {{- range $kind := list "Pod" "PersistentVolumeClaim" }}
          {{- $nodes := list }}
          {{- range (lookup "v1" $kind (include "vault.namespace" $) "").items }}
            {{- if regexMatch (printf "^(data-)?%%s-[0-9]+$" (include "vault.fullname" $)) .metadata.name }}
              {{- $nodes = append $nodes (.spec.nodeName | default (dig "metadata" "annotations" "volume.kubernetes.io/selected-node" "" .)) | compact }}
            {{- end }}
          {{- end }}
          {{- $shared = or $shared (ne (len $nodes) (len (uniq $nodes))) }}
        {{- end }}
        {{- $term := dict "labelSelector" (dict "matchLabels" $labels) "topologyKey" "kubernetes.io/hostname" }}
        podAntiAffinity:
        {{- if $shared }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {{ toJson $term }}
        {{- else }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - {{ toJson $term }}
        {{- end }}
  chartContent: %s
---
apiVersion: helm.cattle.io/v1
kind: HelmChart
metadata:
  name: vault-secrets-operator
  namespace: kube-system
spec:
  targetNamespace: vault-secrets-operator
  createNamespace: true
  # The default, reinstall, would remove a working operator after a failed upgrade, and leases would expire.
  failurePolicy: abort
  chartContent: %s
