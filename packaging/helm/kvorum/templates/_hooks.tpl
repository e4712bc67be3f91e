{{/*
The `spec` of a pod that runs kvorum-ctl. Takes (list ROOT SUBCOMMAND ARGUMENT...).

The nodes may be one tls.mode ahead of the hook, or behind it. So it uses TLS for `peers` and `only`,
and plain text otherwise.
*/}}
{{- define "kvorum.hookPodSpec" -}}
{{- $root := first . -}}
{{- $tls := ge (include "kvorum.tlsStage" $root | int) 2 -}}
restartPolicy: Never
{{ include "kvorum.podSpec" $root }}
containers:
  - name: {{ index . 1 }}
    {{- include "kvorum.container" $root | nindent 4 }}
    command: [kvorum-ctl]
    args:
      - {{ index . 1 }}
      - --option-dir
      - /run/kvorum/options
      {{- if $tls }}
      - --cacert
      - /run/kvorum/tls/ca.crt
      - --cert
      - /run/kvorum/tls/tls.crt
      - --key
      - /run/kvorum/tls/tls.key
      - --tls-name
      - {{ $root.Values.tls.serverName | default (include "kvorum.clientHost" $root) | quote }}
      {{- end }}
      {{- range slice . 2 }}
      - {{ include "kvorum.text" . | quote }}
      {{- end }}
    resources:
      requests: {cpu: 50m, memory: 64Mi}
      limits: {cpu: 200m, memory: 64Mi}
    volumeMounts:
      - {name: options, mountPath: /run/kvorum/options, readOnly: true}
      {{- if $tls }}
      - {name: tls, mountPath: /run/kvorum/tls, readOnly: true}
      {{- end }}
volumes:
  {{- include "kvorum.optionsVolume" (list $root true) | nindent 2 }}
  {{- if $tls }}
  {{- include "kvorum.tlsVolume" (list $root true) | nindent 2 }}
  {{- end }}
{{- end -}}

{{/* A Job that runs kvorum-ctl. Takes (list HOOKS ROOT SUBCOMMAND ARGUMENT...). */}}
{{- define "kvorum.hookJob" -}}
{{- $root := index . 1 -}}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "kvorum.metadata" (list $root (printf "-%s" (index . 2))) | nindent 2 }}
  annotations:
    helm.sh/hook: {{ first . }}
    # Slots move only when the other hooks have found no reason to refuse the upgrade.
    helm.sh/hook-weight: {{ has (index . 2) (list "shrink" "rebalance") | ternary 1 0 | quote }}
    # A failed Job stays for its log, until the next attempt.
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  # A pod that could not start in time must not act after helm has given up.
  activeDeadlineSeconds: {{ add $root.Values.hookTimeoutSeconds 45 }}
  template:
    {{- include "kvorum.jobTemplate" (rest .) | nindent 4 }}
{{- end -}}

{{/* Takes (list ROOT SUBCOMMAND ARGUMENT...). */}}
{{- define "kvorum.jobTemplate" -}}
{{- $root := first . -}}
metadata:
  labels:
    {{- include "kvorum.podLabels" (list $root "hook") | nindent 4 }}
  {{- with merge (dict) $root.Values.hookAnnotations $root.Values.podAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- include "kvorum.hookPodSpec" . | nindent 2 }}
{{- end -}}
