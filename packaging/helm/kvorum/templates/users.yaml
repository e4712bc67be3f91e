{{- if .Values.users }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "kvorum.metadata" (list . "-users") | nindent 2 }}
type: Opaque
data:
  aclfile: {{ include "kvorum.aclfile" . | b64enc }}
{{- end }}
