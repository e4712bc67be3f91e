{{/* Takes (list ROOT ROLE). Without the chart's version, so that a new one restarts no pod. */}}
{{- define "kvorum.podLabels" -}}
{{- $root := first . -}}
{{- $labels := include "kvorum.releaseSelector" $root | fromYaml -}}
{{- $_ := set $labels "app.kubernetes.io/component" (print (last .) (include "kvorum.shardSuffix" $root)) -}}
{{- $_ := set $labels "kvorum/role" (last .) -}}
{{- $_ := set $labels "kvorum/cluster" (include "kvorum.name" $root) -}}
{{- if eq (last .) "hook" -}}
  {{- $labels = merge $labels ($root.Values.hookLabels | default dict) -}}
{{- end -}}
{{- merge $labels ($root.Values.podLabels | default dict) ($root.Values.commonLabels | default dict) | toYaml -}}
{{- end -}}

{{/* The fields that the pods of nodes and hooks share. */}}
{{- define "kvorum.podSpec" -}}
automountServiceAccountToken: false
# Service links would add variables that begin with KVORUM_.
enableServiceLinks: false
securityContext:
  {{- include "kvorum.securityContext" (list dict .Values.podSecurityContext) | nindent 2 }}
{{- $global := (.Values.global).imagePullSecrets | default list }}
{{- if not (kindIs "slice" $global) }}
  {{- $global = kindIs "string" $global | ternary (list $global) list }}
{{- end }}
{{- with concat (.Values.imagePullSecrets | default list) $global }}
imagePullSecrets:
  {{- range . }}
  - {{ ternary (dict "name" .) . (kindIs "string" .) | toJson }}
  {{- end }}
{{- end }}
{{- range $field := list "nodeSelector" "tolerations" "priorityClassName" "serviceAccountName" }}
{{- with get $.Values $field }}
{{ dict $field . | toYaml }}
{{- end }}
{{- end }}
{{- end -}}

{{/* The fields that the containers of nodes and hooks share. */}}
{{- define "kvorum.container" -}}
image: {{ include "kvorum.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  {{- $defaults := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
  {{- include "kvorum.securityContext" (list $defaults .Values.containerSecurityContext) | nindent 2 }}
{{- end -}}

{{/* Takes (list DEFAULTS FIELDS). Each field replaces its default, and null removes it. */}}
{{- define "kvorum.overridden" -}}
{{- $result := first . -}}
{{- range $name, $value := last . -}}
  {{- $_ := set $result $name $value -}}
  {{- if kindIs "invalid" $value -}}
    {{- $_ := unset $result $name -}}
  {{- end -}}
{{- end -}}
{{- toYaml $result -}}
{{- end -}}

{{/* The same, but `enabled: false` among the fields leaves out everything. */}}
{{- define "kvorum.securityContext" -}}
{{- $fields := last . | default dict -}}
{{- if dig "enabled" true $fields -}}
  {{- include "kvorum.overridden" (list (first .) (omit $fields "enabled")) -}}
{{- else -}}
  {}
{{- end -}}
{{- end -}}

{{/* A node's `resources`, with the defaults that values.yaml describes. */}}
{{- define "kvorum.resources" -}}
{{- $requests := (.Values.resources).requests | default dict | deepCopy -}}
{{- $limits := (.Values.resources).limits | default dict | deepCopy -}}
{{- $modest := or .Values.trial (not (empty .witness)) -}}
{{- if not (or $requests.cpu $limits.cpu) -}}
  {{- $_ := set $requests "cpu" (ternary "100m" "1" $modest) -}}
{{- end -}}
{{- if not $requests.memory -}}
  {{- $small := ternary "512Mi" "256Mi" (and (not .witness) (contains ":" (print .Values.archive.location .Values.archive.restoreFrom))) -}}
  {{- $_ := set $limits "memory" ($limits.memory | default (ternary $small "1Gi" $modest)) -}}
  {{- $_ := set $requests "memory" $limits.memory -}}
{{- end -}}
{{- dict "requests" $requests "limits" $limits | toYaml -}}
{{- end -}}

{{/*
The option directory. Takes (list ROOT OPTIONAL). A hook's sources are optional, because Argo CD
runs the pre-upgrade hook before the first sync too. `.peersOf` names another shard whose file
`peers` it has instead.
*/}}
{{- define "kvorum.optionsVolume" -}}
{{- $root := first . -}}
{{- $auth := $root.Values.auth -}}
{{- $name := include "kvorum.name" $root -}}
- name: options
  projected:
    defaultMode: 288  # 0440
    sources:
      {{- with $root.Values.secretSettings }}
      - secret:
          name: {{ . | quote }}
          optional: {{ last $ }}
      {{- end }}
      - secret:
          name: {{ $auth.existingSecret | default $name | quote }}
          optional: {{ last . }}
          items:
            {{- /* A hook still needs the password in the upgrade that turns it off. */}}
            {{- if or (last .) (dig "enabled" true $auth) }}
            - {key: {{ include "kvorum.passwordKey" $root | quote }}, path: requirepass}
            {{- end }}
            - {key: {{ include "kvorum.clusterSecretKey" $root | quote }}, path: cluster-secret}
            {{- if $root.Values.shards }}
            - {key: {{ include "kvorum.clusterSecretKey" $root | quote }}, path: shard-secret}
            {{- end }}
      - configMap:
          name: {{ $root.peersOf | default (include "kvorum.shardName" $root) }}-peers
          optional: {{ last . }}
{{- end -}}

{{/* Takes (list ROOT OPTIONAL), for the same reason. */}}
{{- define "kvorum.tlsVolume" -}}
- name: tls
  secret:
    secretName: {{ (first .).Values.tls.secretName | quote }}
    optional: {{ last . }}
    defaultMode: 288  # 0440
{{- end -}}
