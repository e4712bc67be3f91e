{{- define "kvorum.budget" -}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "kvorum.metadata" (list . "") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    {{- include "kvorum.memberSelector" . | nindent 4 }}
{{- end }}
{{ include "kvorum.forEachShard" (list . "kvorum.budget") }}
