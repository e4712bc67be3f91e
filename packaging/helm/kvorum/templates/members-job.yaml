{{- /*
Changes the members before the pods. Nodes that leave must still run for their removal, and new
pods are not ready until they are members, so with --wait a later hook would never start.
An installation needs it only over volumes that were kept from a release with more nodes.
*/ -}}
{{- define "kvorum.membersJob" -}}
---
{{ include "kvorum.hookJob" (list "post-install,pre-upgrade,pre-rollback" . "members" "--timeout" .Values.hookTimeoutSeconds (include "kvorum.peers" .)) }}
{{- end }}
{{ include "kvorum.forEachShard" (list . "kvorum.membersJob") }}
