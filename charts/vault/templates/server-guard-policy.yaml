{{- include "vault.defaults" . -}}
{{- $hasPolicies := semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version }}
{{- if and (include "vault.guard.on" .) (include "vault.runs" .) $hasPolicies }}
{{- $namespace := include "vault.namespace" . }}
{{- $servers := include "vault.fullname" . }}
{{- $name := printf "%s-guard.%s" $servers $namespace }}
{{- $advice := printf "Check the Helm values for a mistake. If the change is intended, run 'kubectl delete validatingadmissionpolicybinding %s', and repeat the change. Otherwise, undo what Helm has applied to other objects. To do so, upgrade with the values of the last good revision, from 'helm get values --revision'" $name }}
{{- /* Except for kubectl scale, the rules depend only on names, so that wrong values cannot weaken them. _guard.tpl writes the annotations. */}}
# Refuses changes that would lose servers, data, a seal or TLS, whichever tool applies them.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "vault.labels" . | nindent 4 }}
  annotations:
    argocd.argoproj.io/sync-options: Prune=false
spec:
  failurePolicy: Fail
  {{- /* The defaults are written out, or Argo CD would find drift. */}}
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: {{ quote $namespace }}
    objectSelector: {}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets, statefulsets/scale]
        resourceNames: [{{ quote $servers }}]
        scope: Namespaced
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [configmaps]
        resourceNames: [{{ printf "%s-config" $servers | quote }}]
        scope: Namespaced
  variables:
    - name: before
      expression: oldObject.metadata.?annotations[?"strongroom/protected"].orValue("").split(", ")
    {{- /* Helm's history may have revisions without the annotation. A rollback to one is checked only by the fields below. */}}
    - name: after
      expression: object.metadata.?annotations[?"strongroom/protected"].optMap(text, text.split(", ")).orValue(variables.before)
    - name: version
      expression: >-
        dyn(oldObject).metadata.uid + "/"
        + (request.kind.kind == "StatefulSet" ? string(dyn(oldObject).metadata.generation) : dyn(oldObject).metadata.resourceVersion)
    - name: removable
      expression: >-
        object.metadata.?annotations[?"strongroom/removable"].orValue("").split(", ")
        + (object.metadata.?annotations[?"strongroom/removable-from"].orValue("") == variables.version
        ? object.metadata.?annotations[?"strongroom/removable-once"].orValue("") : "").split(", ")
    - name: lost
      expression: >-
        variables.before.filter(entry, entry != "" && !(entry in variables.after) && !(entry in variables.removable)
        && !(entry.matches("^server [0-9]+$") && "servers" in variables.removable))
    {{- /* These hold the old value, then the new one. */}}
    - name: replicas
      expression: '[oldObject, object].map(o, request.kind.kind == "ConfigMap" ? 0 : dyn(o).spec.?replicas.orValue(0))'
    - name: isTrial
      expression: >-
        [oldObject, object].map(o, request.kind.kind == "StatefulSet"
        && dyn(o).spec.template.spec.containers[0].?args.orValue([]).exists(arg, arg.matches(r"\s--?trial(=true)?(\s|$)")))
    - name: isRecommended
      expression: >-
        [oldObject, object].map(o, request.kind.kind == "StatefulSet"
        ? dyn(o).spec.template.spec.containers[0].?volumeMounts.orValue([]).exists(mount, mount.mountPath == "/vault/recovery")
        : request.kind.kind == "ConfigMap" && dyn(o).?data[?"recovery-kit.yaml"].hasValue())
    {{- /* A Scale has no annotations, so it is compared with the count that was rendered. */}}
    - name: hasTooFew
      expression: >-
        request.kind.kind == "Scale" ? variables.replicas[1] < {{ include "vault.replicas" . }}
        : ("server " + string(variables.replicas[1])) in variables.after
  {{- /* The API server reports only the first failure, so the specific messages come first. */}}
  validations:
    - reason: Forbidden
      expression: >-
        !variables.isRecommended[0] || variables.isRecommended[1] || "recommended=true" in variables.removable
        || !("recommended=true" in variables.before)
      message: this change would remove recommended=true, which provides Raft, TLS and the seals. {{ $advice }}
    - reason: Forbidden
      expression: >-
        !("production mode" in variables.lost)
        && (variables.isTrial[0] || !variables.isTrial[1] || "production mode" in variables.removable)
      message: this change would turn production into a trial. {{ $advice }}
    - reason: Forbidden
      expression: '!("trial mode" in variables.lost)'
      message: this change would end the trial. To start production, set the Helm value server.trial=false. {{ $advice }}
    {{- /* No server leaves the cluster at 0 replicas. */}}
    - reason: Forbidden
      expression: >-
        !variables.lost.exists(entry, entry.matches("^server [0-9]+$"))
        && (variables.replicas[1] >= variables.replicas[0] || variables.replicas[1] == 0
        || ("servers" in variables.removable && !variables.hasTooFew))
      message: this change would remove servers from the cluster. To scale down, set the Helm value server.ha.replicas. {{ $advice }}
    {{- /* Pods that are still stopping would take a lower count for a scale-down, and leave the cluster. */}}
    - reason: Forbidden
      expression: variables.replicas[0] > 0 || variables.replicas[1] == 0 || !variables.hasTooFew
      message: this change would start only some of the servers. Scale to the Helm value server.ha.replicas. {{ $advice }}
    - reason: Forbidden
      expression: variables.lost.size() == 0
      messageExpression: '"this change would remove: " + variables.lost.join(", ") + ". {{ replace "'" "''" $advice }}"'
      message: this change would remove something that the servers depend on. {{ $advice }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "vault.labels" . | nindent 4 }}
  annotations:
    argocd.argoproj.io/sync-options: Prune=false
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
{{- end }}
