{{- /*
Changes the members before the pods. Nodes that leave must still run for their removal, and new
pods are not ready until they are members, so with --wait a later hook would never start.
*/ -}}
{{ include "kvorum.hookJob" (list "pre-upgrade,pre-rollback" . "members" (include "kvorum.peers" .)) }}
