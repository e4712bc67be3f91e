{{- define "kvorum.testPod" -}}
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "kvorum.shardName" . }}-test
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "kvorum.podLabels" (list . "hook") | nindent 4 }}
  annotations:
    # The pod stays after a success too, for `helm test --logs`.
    {{- $hook := dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation" }}
    {{- merge $hook (.Values.hookAnnotations | default dict) (.Values.podAnnotations | default dict) (.Values.commonAnnotations | default dict) | toYaml | nindent 4 }}
spec:
  {{- include "kvorum.hookPodSpec" (list . "check" "--timeout" .Values.hookTimeoutSeconds) | nindent 2 }}
{{- end }}
{{ include "kvorum.forEachShard" (list . "kvorum.testPod") }}
