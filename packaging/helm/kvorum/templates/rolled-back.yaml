{{- /*
Tells files/ready.sh that the last operation was a rollback. In an upgrade the probe must stay strict,
because there the new pod is the one that may be at fault.
*/ -}}
{{ include "kvorum.setMarker" (list . "-reverted" "pre-rollback" (dict "rolled-back" "yes")) }}
{{- if lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-reverted" (include "kvorum.name" .)) }}
{{ include "kvorum.deleteMarker" (list . "-reverted" "pre-install,pre-upgrade") }}
{{- end }}
