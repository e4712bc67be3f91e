{{- define "kvorum.peersFile" -}}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "kvorum.metadata" (list . "-peers") | nindent 2 }}
data:
  peers: {{ include "kvorum.peers" . | quote }}
  {{- if not (kindIs "invalid" .Values.auth.overlapSeconds) }}
  requirepass-overlap: {{ int .Values.auth.overlapSeconds | quote }}
  {{- end }}
{{- end }}
{{ include "kvorum.forEachShard" (list . "kvorum.peersFile") }}
