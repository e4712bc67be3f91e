{{- define "kvorum.peersFile" -}}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "kvorum.metadata" (list . "-peers") | nindent 2 }}
data:
  peers: {{ include "kvorum.peers" . | quote }}
{{- end }}
{{ include "kvorum.forEachShard" (list . "kvorum.peersFile") }}
