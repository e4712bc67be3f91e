{{- /* Also when empty: a standalone node keeps its users if their file is no longer named. */ -}}
{{- if not .Values.existingUsersSecret }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "kvorum.metadata" (list . "-users") | nindent 2 }}
type: Opaque
data:
  aclfile: {{ include "kvorum.aclfile" . | b64enc | quote }}
{{- end }}
