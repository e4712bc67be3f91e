{{/*
The `spec` of a pod that runs kvorum-ctl. Takes (list ROOT SUBCOMMAND ARGUMENT...).

The nodes may be one tls.mode ahead of the hook, or behind it. So it uses TLS for `peers` and `only`,
and plain text otherwise. With `.asks`, it makes a dry run.
*/}}
{{- define "kvorum.hookPodSpec" -}}
{{- $root := first . -}}
{{- $tls := ge (include "kvorum.tlsStage" $root | int) 2 -}}
{{ include "kvorum.hookPodFields" $root }}
containers:
  - name: {{ index . 1 }}
    {{- include "kvorum.container" $root | nindent 4 }}
    {{- if eq (index . 1) "members" }}
    {{- include "kvorum.script" (list $root "members.sh") | nindent 4 }}
    env:
      {{- include "kvorum.rolloutEnv" $root | nindent 6 }}
      - {name: CHECK_RESTARTS, value: {{ include "kvorum.text" (dig "checks" "restarts" true (omit $root.Values)) | quote }}}
      - {name: NEEDS_LEADER, value: {{ include "kvorum.text" $root.needsLeader | quote }}}
      {{- if and $root.asks $root.rollsBack }}
      - {name: WANTED_TLS, value: {{ include "kvorum.tlsStage" $root | quote }}}
      - name: INSTALLED_TLS
        valueFrom:
          configMapKeyRef: {name: {{ include "kvorum.shardName" $root }}-pods, key: tls-stage, optional: true}
      {{- end }}
    {{- else }}
    command: [kvorum-ctl]
    {{- end }}
    args:
      - {{ index . 1 }}
      # With the user's name, the login also works at nodes without a password.
      - --user
      - default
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
      {{- if $root.asks }}
      - --dry-run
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

{{/*
A Job that runs kvorum-ctl. Takes (list HOOKS ROOT NAME WEIGHT SUBCOMMAND ARGUMENT...).

Before an upgrade or rollback, the Jobs up to weight 0 only ask, so that a refusal at one shard leaves
all shards as they are. The members change at weight 1, and slots move at 2.
*/}}
{{- define "kvorum.hookJob" -}}
{{ include "kvorum.hookJobHead" (slice . 0 4) }}
  template:
    {{- include "kvorum.jobTemplate" (prepend (slice . 4) (index . 1)) | nindent 4 }}
{{- end -}}

{{/* A Job without its pod template. Takes (list HOOKS ROOT NAME WEIGHT). */}}
{{- define "kvorum.hookJobHead" -}}
{{- $root := index . 1 -}}
apiVersion: batch/v1
kind: Job
metadata:
  {{- /* A failed Job stays for its log, until the next attempt. */}}
  {{- $annotations := dict
    "helm.sh/hook" (first .)
    "helm.sh/hook-weight" (last . | toString)
    "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded"
    "helm.sh/hook-output-log-policy" "hook-failed"
  }}
  {{- include "kvorum.metadata" (list $root (printf "-%s" (index . 2)) dict $annotations) | nindent 2 }}
spec:
  backoffLimit: 0
  # A pod that could not start in time must not act after helm has given up.
  activeDeadlineSeconds: {{ add $root.Values.hookTimeoutSeconds 45 }}
{{- end -}}

{{/*
A marker is a ConfigMap that a hook leaves for later pods. It belongs to no revision, so a rollback does
not restore it. It is written after all Jobs have succeeded. Takes (list ROOT SUFFIX HOOKS DATA).
*/}}
{{- define "kvorum.setMarker" -}}
{{ include "kvorum.markerHead" (append (slice . 0 3) "before-hook-creation") }}
data: {{ toJson (last .) }}
{{- end -}}

{{/* Helm deletes it itself, so no pod needs rights in Kubernetes. Takes (list ROOT SUFFIX HOOKS). */}}
{{- define "kvorum.deleteMarker" -}}
{{ include "kvorum.markerHead" (append . "before-hook-creation,hook-succeeded") }}
{{- end -}}

{{- define "kvorum.markerHead" -}}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- $annotations := dict "helm.sh/hook" (index . 2) "helm.sh/hook-weight" "3" "helm.sh/hook-delete-policy" (last .) }}
  {{- include "kvorum.metadata" (list (first .) (index . 1) dict $annotations) | nindent 2 }}
{{- end -}}

{{/* Takes (list ROOT SUBCOMMAND ARGUMENT...). */}}
{{- define "kvorum.jobTemplate" -}}
{{ include "kvorum.jobPodMetadata" (first .) }}
spec:
  {{- include "kvorum.hookPodSpec" . | nindent 2 }}
{{- end -}}

{{- define "kvorum.jobPodMetadata" -}}
metadata:
  labels:
    {{- include "kvorum.podLabels" (list . "hook") | nindent 4 }}
  {{- with merge (dict) (.Values.hookAnnotations | default dict) (.Values.podAnnotations | default dict) }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end -}}

{{- define "kvorum.hookPodFields" -}}
restartPolicy: Never
{{ include "kvorum.podSpec" . }}
{{- with (.Values.affinity).nodeAffinity }}
affinity:
  nodeAffinity:
    {{- toYaml . | nindent 4 }}
{{- end }}
{{- end -}}

{{/* Runs a script of files/. Takes (list ROOT NAME). The kubelet takes $$ for $. */}}
{{- define "kvorum.script" -}}
command:
  - bash
  - -c
  - |
    {{- (first .).Files.Get (print "files/" (last .)) | trim | replace "$" "$$" | nindent 4 }}
  - {{ last . }}
{{- end -}}

{{/*
Tells a hook whether pods will restart. It needs no `lookup`, so it also holds for a rollback.
  WANTED_PODS      the checksum of this revision's pod template
  INSTALLED_PODS   the checksum of the installed one; unset if that is unknown
  INSTALLED_PEERS  the installed list of nodes
The shard counts as installed if either of the last two is set, since a ConfigMap may have been deleted.
*/}}
{{- define "kvorum.rolloutEnv" -}}
- {name: WANTED_PODS, value: {{ include "kvorum.nodePodChecksum" . | quote }}}
- name: INSTALLED_PODS
  valueFrom:
    configMapKeyRef: {name: {{ include "kvorum.statefulSetName" . }}-pods, key: checksum, optional: true}
- name: INSTALLED_PEERS
  valueFrom:
    configMapKeyRef: {name: {{ include "kvorum.shardName" . }}-peers, key: peers, optional: true}
{{- end -}}
