{{- /*
Tries the new image with the new settings and users, before helm changes anything. The trial node has
no data, and its peers do not exist. So it never becomes leader, and contacts no archive, source or
region. Its Secrets are optional, because Argo CD runs this hook before the first sync too.
*/ -}}
{{- define "kvorum.settingsJob" -}}
{{- $peers := list -}}
{{- range until (max 2 .Values.replicas | int) -}}
  {{- $peers = append $peers (printf "%d=127.0.0.1:%d" (add1 .) (add 6379 .)) -}}
{{- end -}}
---
{{ include "kvorum.hookJobHead" (list "pre-upgrade" . "settings" -1) }}
  template:
    {{- include "kvorum.jobPodMetadata" . | nindent 4 }}
    spec:
      {{- include "kvorum.hookPodFields" (set (omit .) "Values" (.dataValues | default .Values)) | nindent 6 }}
      containers:
        - name: settings
          {{- include "kvorum.container" . | nindent 10 }}
          {{- include "kvorum.script" (list . "settings.sh") | nindent 10 }}
          args:
            {{- include "kvorum.serverArguments" (set (omit .) "bind" "127.0.0.1") | nindent 12 }}
            - --peers={{ join "," $peers }}
            - --cluster-secret=trial
            {{- if .Values.shards }}
            - --shard-secret=trial
            {{- end }}
          env:
            {{- include "kvorum.rolloutEnv" . | nindent 12 }}
            - {name: POD_INDEX, value: {{ empty .witness | ternary 1 (len $peers) | quote }}}
            - name: PASSWORD
              valueFrom:
                secretKeyRef:
                  name: {{ .Values.auth.existingSecret | default (include "kvorum.name" .) | quote }}
                  key: {{ include "kvorum.passwordKey" . | quote }}
                  optional: true
            {{- with (include "kvorum.resources" . | fromYaml).limits.memory }}
            - {name: MEMORY_LIMIT, value: {{ include "kvorum.bytes" . | quote }}}
            {{- end }}
          resources:
            requests: {cpu: 50m, memory: 128Mi}
            limits: {cpu: 200m, memory: 128Mi}
          volumeMounts:
            {{- include "kvorum.serverMounts" . | nindent 12 }}
      volumes:
        - {name: data, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        - name: options
          {{- with .Values.secretSettings }}
          secret: {secretName: {{ quote . }}, optional: true}
          {{- else }}
          emptyDir: {}
          {{- end }}
        - name: users
          secret:
            secretName: {{ .Values.existingUsersSecret | default (printf "%s-new-users" (include "kvorum.name" .)) | quote }}
            optional: true
        {{- if .Values.tls.secretName }}
        {{- include "kvorum.tlsVolume" (list . true) | nindent 8 }}
        {{- end }}
        {{- if .Values.archive.existingClaim }}
        - {name: archive, emptyDir: {}}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ include "kvorum.trialVolume" . }}
        {{- end }}
{{- end }}

{{- /* Keeps a volume of configuration files. Any other may be in use by a node, and becomes empty. */}}
{{- define "kvorum.trialVolume" -}}
{{- $volume := pick (deepCopy .) "secret" "configMap" "projected" "downwardAPI" "csi" -}}
{{- range append (dig "projected" "sources" list $volume) $volume -}}
  {{- range pick . "secret" "configMap" -}}
    {{- $_ := set . "optional" true -}}
  {{- end -}}
{{- end -}}
{{- set ($volume | default (dict "emptyDir" dict)) "name" .name | toJson -}}
{{- end }}

{{- if dig "checks" "settings" true (omit .Values) }}
{{ include "kvorum.forEachShard" (list . "kvorum.settingsJob") }}
{{- include "kvorum.forEachWitness" (list . "kvorum.settingsJob") }}
{{- if not .Values.existingUsersSecret }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- $annotations := dict
    "helm.sh/hook" "pre-upgrade"
    "helm.sh/hook-weight" "-2"
    "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded,hook-failed"
  }}
  {{- include "kvorum.metadata" (list . "-new-users" dict $annotations) | nindent 2 }}
type: Opaque
data:
  aclfile: {{ include "kvorum.aclfile" . | b64enc | quote }}
{{- end }}
{{- end }}
