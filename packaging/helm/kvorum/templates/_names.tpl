{{/* At most 52 characters: a StatefulSet adds 11 to its name in a label, which may have 63. */}}
{{- define "kvorum.shortened" -}}
{{- if gt (len .) 52 -}}
  {{- printf "%s-%s" (trunc 43 . | trimSuffix "-") (sha256sum . | trunc 8) -}}
{{- else -}}
  {{- . -}}
{{- end -}}
{{- end -}}

{{- define "kvorum.name" -}}
{{- $name := .Release.Name | replace "." "-" -}}
{{- $suffix := .Values.nameOverride | default "kvorum" -}}
{{- if not (contains $suffix $name) -}}
  {{- $name = printf "%s-%s" $name $suffix -}}
{{- end -}}
{{- .Values.fullnameOverride | default (include "kvorum.shortened" $name) -}}
{{- end -}}

{{/*
Includes a template for each shard, with its number in `.shard`. Takes (list ROOT TEMPLATE).
A cluster without shards is number 1, so that it can become the first shard where it is.
*/}}
{{- define "kvorum.forEachShard" -}}
{{- $root := first . -}}
{{- range until (max 1 $root.Values.shards | int) }}
{{ include (last $) (set (omit $root "shard") "shard" (add1 .)) }}
{{- end -}}
{{- end -}}

{{- define "kvorum.shardSuffix" -}}
{{- if gt (int .shard) 1 }}-shard{{ .shard }}{{ end -}}
{{- end -}}

{{/* NAME for the first shard and for shared objects; NAME-shard2 and so on for the others. */}}
{{- define "kvorum.shardName" -}}
{{- include "kvorum.shortened" (print (include "kvorum.name" .) (include "kvorum.shardSuffix" .)) -}}
{{- end -}}

{{/* The StatefulSet of a shard's data nodes, or with `.witness` that of its witness. */}}
{{- define "kvorum.statefulSetName" -}}
{{- include (empty .witness | ternary "kvorum.shardName" "kvorum.witnessName") . -}}
{{- end -}}

{{- define "kvorum.clientHost" -}}
{{ include "kvorum.name" . }}.{{ .Release.Namespace }}.svc
{{- end -}}

{{/* The value of the option `peers`. */}}
{{- define "kvorum.peers" -}}
{{- $peers := list -}}
{{- range $id := untilStep 1 (include "kvorum.dataNodes" . | add1 | int) 1 -}}
  {{- $host := printf "%s-%d.%s.svc" (include "kvorum.shardName" $) $id $.Release.Namespace -}}
  {{- $peers = append $peers (printf "%d=%s:6379" $id $host) -}}
{{- end -}}
{{- if (.Values.witness).enabled -}}
  {{- $host := printf "%s.%s.svc" (include "kvorum.witnessName" .) .Release.Namespace -}}
  {{- $peers = append $peers (printf "%s=%s:6379" (include "kvorum.witnessId" .) $host) -}}
{{- end -}}
{{- join "," $peers -}}
{{- end -}}

{{- define "kvorum.image" -}}
{{- $image := .Values.image -}}
{{- /* The parent's globals may be meant for other charts, and have any form. */ -}}
{{- $global := (.Values.global).imageRegistry -}}
{{- $registry := kindIs "string" $global | ternary $global "" | default $image.registry -}}
{{- $namesRegistry := regexMatch "^(localhost|[^/]*[.:][^/]*)/" $image.repository -}}
{{- if and $registry (not $namesRegistry) }}{{ trimSuffix "/" $registry }}/{{ end -}}
{{ $image.repository }}:{{ include "kvorum.text" ($image.tag | default .Chart.AppVersion) }}
{{- with $image.digest }}@{{ . }}{{ end -}}
{{- end -}}

{{/* Selects the nodes and the hooks. */}}
{{- define "kvorum.releaseSelector" -}}
app.kubernetes.io/name: kvorum
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{/* Selects the data nodes of a shard, or outside one all of them, in every copy of the chart. */}}
{{- define "kvorum.nodeLabels" -}}
{{ include "kvorum.releaseSelector" . }}
{{- if or .shard (le (int .Values.shards) 1) }}
app.kubernetes.io/component: node{{ include "kvorum.shardSuffix" . }}
{{- else }}
kvorum/role: node
{{- end }}
{{- end -}}

{{- define "kvorum.labels" -}}
{{ include "kvorum.releaseSelector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | replace "+" "_" | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | quote }}
{{- end -}}

{{/* Takes (list ROOT SUFFIX [LABELS [ANNOTATIONS]]). The chart's own labels override LABELS. */}}
{{- define "kvorum.metadata" -}}
{{- $root := first . -}}
{{- $given := concat (slice . 2) (list dict dict) -}}
{{- $labels := merge (include "kvorum.labels" $root | fromYaml) (first $given | default dict) ($root.Values.commonLabels | default dict) -}}
name: {{ include "kvorum.statefulSetName" $root }}{{ index . 1 }}
namespace: {{ $root.Release.Namespace | quote }}
labels:
  {{- toYaml $labels | nindent 2 }}
{{- $annotations := merge (dict) (index $given 1 | default dict) ($root.Values.commonAnnotations | default dict) }}
{{- /* In Argo CD, sync-wave overrides hook-weight, so the hooks would all run at once. */}}
{{- if hasKey $annotations "helm.sh/hook-weight" }}
  {{- $annotations = omit $annotations "argocd.argoproj.io/sync-wave" }}
{{- end }}
{{- with $annotations }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{- define "kvorum.passwordKey" -}}
{{ ternary "requirepass" .Values.auth.passwordKey (empty .Values.auth.existingSecret) }}
{{- end -}}

{{- define "kvorum.clusterSecretKey" -}}
{{ ternary "cluster-secret" .Values.auth.clusterSecretKey (empty .Values.auth.existingSecret) }}
{{- end -}}
