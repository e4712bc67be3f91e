{{- /*
Changes the members before the pods. Nodes that leave must still run for their removal, and new
pods are not ready until they are members, so with --wait a later hook would never start.
An installation needs it only over volumes that were kept from a release with more nodes.

If no leader answers, the hook may only be unable to reach it. Pods then restart only for a repair:
in a rollback, or if Kubernetes reports that none is ready.
*/ -}}
{{- define "kvorum.membersJob" -}}
{{- $arguments := list "members" "--timeout" .Values.hookTimeoutSeconds (include "kvorum.peers" .) -}}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "kvorum.shardName" .) -}}
{{- $knownDown := and $running (not (dig "status" "readyReplicas" 0 $running)) -}}
---
{{ include "kvorum.hookJob" (concat (list "post-install,pre-upgrade" (set (omit .) "needsLeader" (not $knownDown))) $arguments) }}
---
{{ include "kvorum.hookJobHead" (list "pre-rollback" . "rollback" 0) }}
  template:
    {{- include "kvorum.jobTemplate" (prepend $arguments (set (omit .) "needsLeader" false)) | nindent 4 }}
{{- end }}
{{ include "kvorum.forEachShard" (list . "kvorum.membersJob") }}
