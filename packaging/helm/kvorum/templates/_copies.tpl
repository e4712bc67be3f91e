{{/*
A parent chart may contain this chart several times. The label kvorum/cluster tells their pods apart.
The selector of a StatefulSet does not need it, because a StatefulSet only controls pods that have
its name.
*/}}

{{/* Selects this copy's nodes. A top-level chart is the only copy. */}}
{{- define "kvorum.ownNodeLabels" -}}
{{ include "kvorum.nodeLabels" . }}
{{- if contains "/charts/" .Template.BasePath }}
kvorum/cluster: {{ include "kvorum.name" . | quote }}
{{- end }}
{{- end -}}

{{/* Refuses copies that would share objects or pods. All charts of a release see one .Release. */}}
{{- define "kvorum.registerCopy" -}}
{{- $name := include "kvorum.name" . -}}
{{- $copies := .Release.kvorumCopies | default dict -}}
{{- $_ := set .Release "kvorumCopies" $copies -}}
{{- if not (hasKey $copies $name) -}}
  {{- $_ := set $copies $name (dict "path" .Template.BasePath "witness" (.Values.witness).enabled) -}}
{{- end -}}
{{- if ne (get $copies $name).path .Template.BasePath -}}
  {{- fail (printf "Two copies of the chart are named %s: give the new one a nameOverride" $name) -}}
{{- end -}}
{{- range $other, $_ := $copies -}}
  {{- /* Such a name collides with a Service or Secret of the other copy, as with that of its node 2. */ -}}
  {{- $pair := list $name $other | sortAlpha -}}
  {{- $witness := empty (get $copies (first $pair)).witness | ternary "" "|witness" -}}
  {{- if regexMatch (printf "^%s-(shard[0-9]+(-.*)?|[0-9]+|nodes|users|new|new-users%s)$" (first $pair) $witness) (last $pair) -}}
    {{- fail (printf "The copies %s would have objects of the same name: give the new one another nameOverride" (join " and " $pair)) -}}
  {{- end -}}
{{- end -}}
{{- end -}}
