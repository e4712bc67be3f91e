{{/*
A witness is one of a shard's `replicas` nodes, in a StatefulSet of its own. Its id is fixed, so that it
keeps its volume when `replicas` changes. It is the highest, because the lowest restores an archive.
*/}}
{{- define "kvorum.witnessId" -}}
100
{{- end -}}

{{- define "kvorum.dataNodes" -}}
{{- sub .Values.replicas (empty (.Values.witness).enabled | ternary 0 1) -}}
{{- end -}}

{{- define "kvorum.witnessName" -}}
{{- include "kvorum.shortened" (print (include "kvorum.shardName" .) "-witness") -}}
{{- end -}}

{{- define "kvorum.witnessPod" -}}
{{ include "kvorum.witnessName" . }}-{{ include "kvorum.witnessId" . }}
{{- end -}}

{{- define "kvorum.witnessLabels" -}}
{{ include "kvorum.releaseSelector" . }}
app.kubernetes.io/component: witness{{ include "kvorum.shardSuffix" . }}
{{- end -}}

{{/*
Includes a template for each shard's witness, if there are any. Takes (list ROOT TEMPLATE).
The template sees `.witness`, and the witness's values in place of the data nodes'.
*/}}
{{- define "kvorum.forEachWitness" -}}
{{- $root := first . -}}
{{- $own := $root.Values.witness -}}
{{- if ($own).enabled -}}
  {{- $values := omit $root.Values "resources" "topologySpreadConstraints" -}}
  {{- range $name, $value := pick $own "resources" "nodeSelector" "tolerations" "affinity" -}}
    {{- if $value -}}
      {{- $_ := set $values $name $value -}}
    {{- end -}}
  {{- end -}}
  {{- $_ := set $values "persistence" (merge (dict) ($own.persistence | default dict) (omit $values.persistence "size")) -}}
  {{- $context := set (set (omit $root) "witness" true) "dataValues" $root.Values -}}
  {{- include "kvorum.forEachShard" (list (set $context "Values" $values) (last .)) -}}
{{- end -}}
{{- end -}}

{{/* A witness gets twice a data node's disk by default, but an installed volume cannot change. */}}
{{- define "kvorum.volumeSize" -}}
{{- if .Values.persistence.size -}}
  {{- .Values.persistence.size -}}
{{- else -}}
  {{- $size := .dataValues.persistence.size -}}
  {{- $number := regexFind "^[0-9.]+" $size -}}
  {{- $twice := contains "." $number | ternary (mulf $number 2) (mul $number 2) -}}
  {{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "kvorum.witnessName" .) -}}
  {{- $installed := dig "metadata" "annotations" "kvorum/volumes" "{}" $running | fromJson -}}
  {{- $installed.size | default (print $twice (trimPrefix $number $size)) -}}
{{- end -}}
{{- end -}}

{{/* A label selector for the data nodes of kvorum.nodeSelector, and their witnesses. */}}
{{- define "kvorum.memberSelector" -}}
{{- if (.Values.witness).enabled -}}
{{- $labels := include "kvorum.ownNodeLabels" . | fromYaml -}}
{{- $key := hasKey $labels "kvorum/role" | ternary "kvorum/role" "app.kubernetes.io/component" -}}
{{- $node := get $labels $key -}}
matchLabels:
  {{- omit $labels $key | toYaml | nindent 2 }}
matchExpressions:
  - {key: {{ $key }}, operator: In, values: [{{ $node }}, {{ replace "node" "witness" $node }}]}
{{- else -}}
matchLabels:
  {{- include "kvorum.ownNodeLabels" . | nindent 2 }}
{{- end -}}
{{- end -}}
