{{- /*
The leader follows the list in the ConfigMap by itself. But the kubelet takes up to a minute to
deliver it, and by then the pods that leave have stopped, perhaps with the majority. So one Job
refuses an unsafe list, and the next gives a safe one to the nodes at once, and waits for the leader.
With a renamed CONFIG or INFO it changes the members itself, also after an installation over kept
volumes.

If no leader answers, the hook may only be unable to reach it. Pods then restart only for a repair:
in a rollback, or if Kubernetes reports that none is ready.
*/ -}}
{{- define "kvorum.membersJob" -}}
{{- $arguments := list "members" "--timeout" .Values.hookTimeoutSeconds (include "kvorum.peers" .) -}}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "kvorum.shardName" .) -}}
{{- $knownDown := and $running (not (dig "status" "readyReplicas" 0 $running)) -}}
{{- $upgrade := set (omit .) "needsLeader" (not $knownDown) -}}
{{- $rollback := set (set (omit .) "needsLeader" false) "rollsBack" true -}}
---
{{ include "kvorum.hookJob" (concat (list "pre-upgrade" (set (omit $upgrade) "asks" true) "members" 0) $arguments) }}
---
{{ include "kvorum.hookJob" (concat (list "post-install,pre-upgrade" $upgrade "resize" 1) $arguments) }}
---
{{ include "kvorum.hookJob" (concat (list "pre-rollback" (set (omit $rollback) "asks" true) "rollback" 0) $arguments) }}
---
{{ include "kvorum.hookJob" (concat (list "pre-rollback" $rollback "revert" 1) $arguments) }}
{{- end }}
{{ include "kvorum.forEachShard" (list . "kvorum.membersJob") }}
