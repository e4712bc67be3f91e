{{- /*
The leader follows the list in the ConfigMap by itself. But the kubelet takes up to a minute to
deliver it, and by then the pods that leave have stopped, perhaps with the majority. So this Job
refuses an unsafe list, gives a safe one to the nodes at once, and waits for the leader. For an image
of 0.5.0 it changes the members itself, also after an installation over kept volumes.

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
