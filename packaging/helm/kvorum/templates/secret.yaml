{{- $data := dict }}
{{- if not .Values.auth.existingSecret }}
{{- $stored := lookup "v1" "Secret" .Release.Namespace (include "kvorum.name" .) }}
{{- $storedGeneration := dig "metadata" "annotations" "kvorum/generation" "0" $stored | int }}
{{- $data = dict "requirepass" (randAlphaNum 40 | b64enc) "cluster-secret" (randAlphaNum 40 | b64enc) }}
{{- $storedData := pick ($stored.data | default dict) "requirepass" "cluster-secret" }}
{{- if le (int .Values.auth.generation) $storedGeneration }}
  {{- $data = mergeOverwrite $data $storedData }}
{{- end }}
{{- with .Values.auth.password }}
  {{- $_ := set $data "requirepass" (b64enc .) }}
{{- end }}
apiVersion: v1
kind: Secret
metadata:
  {{- $annotations := dict "kvorum/generation" (max .Values.auth.generation $storedGeneration | toString) }}
  {{- include "kvorum.metadata" (list . "" dict $annotations) | nindent 2 }}
type: Opaque
data:
  {{- toYaml $data | nindent 2 }}
{{- if and $stored (not (deepEqual $data $storedData)) }}
{{ include "kvorum.forEachShard" (list . "kvorum.checkJob") }}
{{- end }}
{{- end }}
{{ include "kvorum.loginGuard" (list . $data) }}

{{- /* The kubelet takes up to a minute to update the files. Make helm wait for the new password. */}}
{{- define "kvorum.checkJob" -}}
---
{{ include "kvorum.hookJob" (list "post-upgrade" . "check" 0 "check" "--timeout" .Values.hookTimeoutSeconds) }}
{{- end }}
