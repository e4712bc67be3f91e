{{- define "kvorum.budget" -}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "kvorum.metadata" (list . "") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "kvorum.nodeSelector" . | nindent 6 }}
{{- end }}
{{ include "kvorum.forEachShard" (list . "kvorum.budget") }}
