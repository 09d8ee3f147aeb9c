{{- include "vault.defaults" . -}}
{{- if and .Values.recommended (include "vault.serviceDiscovery" .) (not (include "vault.recommended.noLabels" .)) }}
{{- $namespace := include "vault.namespace" . }}
{{- $name := printf "%s-labels.%s" (include "vault.fullname" .) $namespace }}
# RBAC cannot limit a patch to labels. With another image, a server's pod would give away the recovery Secret.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "vault.labels" . | nindent 4 }}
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
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [pods]
        scope: Namespaced
  matchConditions:
    - name: server-account
      expression: request.userInfo.username == "system:serviceaccount:{{ $namespace }}:{{ include "vault.serviceAccount.name" . }}"
  variables:
    - name: allowed
      expression: '["vault-active", "vault-initialized", "vault-perf-standby", "vault-sealed", "vault-version"]'
    - name: before
      expression: oldObject.metadata.?labels.orValue({})
    - name: after
      expression: object.metadata.?labels.orValue({})
  validations:
    - message: the servers' account may change only the servers' pods
      reason: Forbidden
      expression: request.name.matches(r"^{{ include "vault.fullname" . | regexQuoteMeta }}-[0-9]+$")
    - message: the servers' account may change only labels
      reason: Forbidden
      expression: >-
        object.spec == oldObject.spec
        {{- range list "annotations" "finalizers" "generateName" "ownerReferences" }}
        && object.metadata.?{{ . }} == oldObject.metadata.?{{ . }}
        {{- end }}
    - message: the servers' account may change only the labels that show a server's state
      reason: Forbidden
      expression: >-
        variables.before.all(key, key in variables.allowed || key in variables.after)
        && variables.after.all(key, key in variables.allowed || variables.before[?key] == variables.after[?key])
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "vault.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
{{- end }}
