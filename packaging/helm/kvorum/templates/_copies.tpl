{{/*
A parent chart may contain this chart several times. The label kvorum/cluster tells their pods apart.
Pods of chart 0.5.0 lack it, and the selector of a StatefulSet cannot gain it. That selector needs
none, because a StatefulSet only controls pods that have its name.
*/}}

{{/* Selects this copy's nodes, once they have the label. A top-level chart is the only copy. */}}
{{- define "kvorum.ownNodeLabels" -}}
{{ include "kvorum.nodeLabels" . }}
{{- if contains "/charts/" .Template.BasePath }}
kvorum/cluster: {{ include "kvorum.name" . | quote }}
{{- end }}
{{- end -}}

{{/* Selects this copy's nodes, also during the upgrade that gives them the label. */}}
{{- define "kvorum.nodeSelector" -}}
{{- include "kvorum.registerCopy" . -}}
{{- $copy := get .Release.kvorumCopies (include "kvorum.name" .) -}}
{{- include (ternary "kvorum.nodeLabels" "kvorum.ownNodeLabels" $copy.unlabelled) . -}}
{{- end -}}

{{/* Refuses copies that would share objects or pods. All charts of a release see one .Release. */}}
{{- define "kvorum.registerCopy" -}}
{{- $name := include "kvorum.name" . -}}
{{- $copies := .Release.kvorumCopies | default dict -}}
{{- $_ := set .Release "kvorumCopies" $copies -}}
{{- if not (hasKey $copies $name) -}}
  {{- $unlabelled := eq (include "kvorum.runsAloneWithoutLabel" .) "true" -}}
  {{- $_ := set $copies $name (dict "path" .Template.BasePath "unlabelled" $unlabelled "witness" (.Values.witness).enabled) -}}
{{- end -}}
{{- if ne (get $copies $name).path .Template.BasePath -}}
  {{- fail (printf "Two copies of the chart are named %s: give the new one a nameOverride" $name) -}}
{{- end -}}
{{- range $other, $copy := $copies -}}
  {{- /* Such a name collides with a Service or Secret of the other copy, as with that of its node 2. */ -}}
  {{- $pair := list $name $other | sortAlpha -}}
  {{- $witness := empty (get $copies (first $pair)).witness | ternary "" "|witness" -}}
  {{- if regexMatch (printf "^%s-(shard[0-9]+(-.*)?|[0-9]+|nodes|users|new|new-users%s)$" (first $pair) $witness) (last $pair) -}}
    {{- fail (printf "The copies %s would have objects of the same name: give the new one another nameOverride" (join " and " $pair)) -}}
  {{- end -}}
  {{- if and $copy.unlabelled (gt (len $copies) 1) -}}
    {{- fail (printf "%s has pods of chart 0.5.0: finish its upgrade before you add a second copy" $other) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* "true" if some nodes of this subchart lack the label, and no other copy has pods. */}}
{{- define "kvorum.runsAloneWithoutLabel" -}}
{{- if contains "/charts/" .Template.BasePath -}}
  {{- $unlabelled := false -}}
  {{- $alone := true -}}
  {{- range (lookup "v1" "Pod" .Release.Namespace "").items -}}
    {{- $labels := .metadata.labels | default dict -}}
    {{- if and (eq (get $labels "kvorum/role") "node") (eq (get $labels "app.kubernetes.io/instance") $.Release.Name) -}}
      {{- $unlabelled = or $unlabelled (not (hasKey $labels "kvorum/cluster")) -}}
      {{- if eq (get $labels "app.kubernetes.io/component") "node" -}}
        {{- $alone = and $alone (eq (get .spec "subdomain") (printf "%s-nodes" (include "kvorum.name" $))) -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
  {{- and $unlabelled $alone -}}
{{- end -}}
{{- end -}}
