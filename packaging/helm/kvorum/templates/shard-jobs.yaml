{{- $lists := include "kvorum.forEachShard" (list . "kvorum.peers") | trim | splitList "\n" -}}
{{- $arguments := concat (list "--timeout" .Values.hookTimeoutSeconds) $lists -}}

{{- /*
Empties the shards that helm is about to delete, or refuses the upgrade. It acts only if the next shard
still has its ConfigMap. A rollback runs the hooks of its target, so every revision has these.
*/ -}}
{{- $next := include "kvorum.shardName" (set (omit . "shard") "shard" (len $lists | add1)) -}}
{{- $root := set (omit .) "peersOf" $next -}}
{{- $shrink := concat (list "shrink" "--leaving" "/run/kvorum/options/peers") $arguments -}}
{{ include "kvorum.hookJob" (concat (list "pre-upgrade,pre-rollback" (set (omit $root) "asks" true) "shrink" 0) $shrink) }}
---
{{ include "kvorum.hookJob" (concat (list "pre-upgrade,pre-rollback" $root "drain" 2) $shrink) }}

{{- if .Values.shards }}
{{- /*
Not a hook: new pods are not ready until they have joined, so with --wait it would never start. It
waits for as long as a restore or a new machine takes.
*/}}
{{- $year := mul 365 24 3600 }}
{{- $template := include "kvorum.jobTemplate" (concat (list . "join" "--timeout" $year) $lists) }}
{{- /* A Job cannot be changed or repeated, so it gets a new name. Under Argo CD the revision stays 1. */}}
{{- $suffix := print .Release.Revision $template | sha256sum | trunc 5 | printf "-join-%s" }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "kvorum.metadata" (list . $suffix) | nindent 2 }}
spec:
  template:
    {{- $template | nindent 4 }}
{{- end }}

{{- if and .Values.shards (dig "rebalance" true (omit .Values)) }}
---
{{ include "kvorum.hookJob" (concat (list "post-install,post-upgrade,post-rollback" . "rebalance" 2 "rebalance") $arguments) }}
{{- end }}
