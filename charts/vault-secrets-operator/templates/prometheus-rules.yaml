{{- include "vso.defaults" . -}}
{{- with .Values.telemetry.alerts }}
{{- if .enabled }}
{{- $job := include "vso.named" (list $ "metrics-service") }}
{{- $sharded := gt (int $.Values.controller.shards) 1 }}
{{- $of := printf "namespace=%q,job=%q" $.Release.Namespace $job }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "vso.named" (list $ "alerts") }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "vso.labels" $ | nindent 4 }}
    {{- with .selectors }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
    - name: {{ include "vso.fullname" $ }}
      rules:
        - alert: StrongroomOperatorDown
          expr: absent(strongroom_operator_servers_out{{ "{" }}{{ $of }}})
          for: 5m
          labels:
            {{- merge (dict "severity" "critical") .labels | toYaml | nindent 12 }}
          annotations:
            summary: Prometheus cannot scrape any operator in {{ $.Release.Namespace }}
            description: Secrets keep their current values, but changes on the servers are not synced. Check the pods of Deployment {{ include "vso.fullname" $ }} and the ServiceMonitor.
        - alert: StrongroomOperatorNobodyWorks
          expr: sum({{ ternary "strongroom_operator_shards_held" "leader_election_master_status" $sharded }}{{ "{" }}{{ $of }}}) == 0
          for: 5m
          labels:
            {{- merge (dict "severity" "critical") .labels | toYaml | nindent 12 }}
          annotations:
            summary: No replica of the operator in {{ $.Release.Namespace }} holds {{ ternary "a shard's Lease" "the leader Lease" $sharded }}
            description: Changes on the servers are not synced. The replicas' logs show why they cannot acquire the Lease.
        - alert: StrongroomServerOut
          expr: max(strongroom_operator_servers_out{{ "{" }}{{ $of }}}) > 0
          for: {{ .outageFor }}
          labels:
            {{- merge (dict "severity" "critical") .labels | toYaml | nindent 12 }}
          annotations:
            summary: {{ "{{ $value }} servers are sealed, are unreachable, or have no active node" | quote }}
            description: Secrets keep their last good values. For details, run kubectl get vaultconnections,vaultauths -A.
        - alert: StrongroomResourceProblem
          expr: sum by (kind, reason) (strongroom_operator_resources{{ "{" }}{{ $of }},reason!~"Valid|DryRun|ServerSealed|ServerUnreachable"}) > 0
          for: {{ .problemFor }}
          labels:
            {{- merge (dict "severity" "warning") .labels | toYaml | nindent 12 }}
          annotations:
            summary: {{ "{{ $value }} {{ $labels.kind }} resources have the status {{ $labels.reason }}" | quote }}
            description: The Secrets of these resources keep their last good values. To list the resources, run kubectl get vault -A. To see how to fix a resource, run kubectl strongroom explain NAME.
        - alert: StrongroomResourceStale
          expr: max by (kind) (strongroom_operator_oldest_success_seconds{{ "{" }}{{ $of }},kind=~"VaultConnection|VaultAuth|VaultSecret|VaultStaticSecret|VaultPushSecret|VaultPolicy|VaultAuthRole|VaultConfig"}) > {{ int .staleAfterSeconds }}
          for: {{ .problemFor }}
          labels:
            {{- merge (dict "severity" "warning") .labels | toYaml | nindent 12 }}
          annotations:
            summary: {{ "A {{ $labels.kind }} last synced successfully {{ $value | humanizeDuration }} ago" | quote }}
            description: Either the resource is failing (see kubectl get vault -A), or the operator has stopped reconciling it (see the operator's log). This alert also fires if the resource's refreshAfter exceeds telemetry.alerts.staleAfterSeconds. In that case, raise staleAfterSeconds.
        - alert: StrongroomLoginsFail
          expr: sum by (result) (increase(strongroom_operator_logins_total{{ "{" }}{{ $of }},result!~"success|ServerSealed|ServerUnreachable"}[15m])) > 0
          for: {{ .problemFor }}
          labels:
            {{- merge (dict "severity" "warning") .labels | toYaml | nindent 12 }}
          annotations:
            summary: {{ "The operator's logins are failing: {{ $labels.result }}" | quote }}
            description: For details, run kubectl get vaultauths -A.
        - alert: StrongroomRestartsFail
          expr: sum by (kind) (increase(strongroom_operator_restarts_total{{ "{" }}{{ $of }},result="failed"}[15m])) > 0
          for: 1m
          labels:
            {{- merge (dict "severity" "warning") .labels | toYaml | nindent 12 }}
          annotations:
            summary: {{ "A {{ $labels.kind }} could not be restarted after its Secret changed" | quote }}
            description: For details, run kubectl get vault -A and look for RestartFailed.
        {{- with .rules }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
{{- end }}
