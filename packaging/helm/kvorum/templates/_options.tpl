{{/* A value as kvorum reads it. Helm would print the number 1000000 as 1e+06. */}}
{{- define "kvorum.text" -}}
{{- if kindIs "string" . -}}
  {{- . -}}
{{- else if kindIs "bool" . -}}
  {{- ternary "yes" "no" . -}}
{{- else -}}
  {{- toJson . -}}
{{- end -}}
{{- end -}}

{{/* A quantity of Kubernetes, such as 1.5Gi, in bytes. */}}
{{- define "kvorum.bytes" -}}
{{- $text := include "kvorum.text" . -}}
{{- $unit := regexFind "[a-zA-Z]*$" $text -}}
{{- $factors := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15
  "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50
-}}
{{- if not (hasKey $factors $unit) -}}
  {{- fail (printf "%s is no amount of memory for Kubernetes: write it like 512Mi or 2Gi" $text) -}}
{{- end -}}
{{- mulf (trimSuffix $unit $text) (get $factors $unit) | ceil | int64 -}}
{{- end -}}

{{/* 0 without TLS, and 1 to 3 for the values of tls.mode. */}}
{{- define "kvorum.tlsStage" -}}
{{- if .Values.tls.secretName -}}
  {{- get (dict "accept" 1 "peers" 2 "only" 3) .Values.tls.mode -}}
{{- else -}}
  0
{{- end -}}
{{- end -}}

{{/* An archive as a shard's nodes name it. Takes (list ROOT LOCATION). */}}
{{- define "kvorum.archive" -}}
{{- $root := first . -}}
{{- $location := last . -}}
{{- if $root.Values.shards -}}
  {{- $location = printf "%sshard%d" (regexReplaceAll "([^:/])$" $location "${1}/") $root.shard -}}
{{- end -}}
{{- ternary $location (printf "/archive/%s" $location | clean) (empty $root.Values.archive.existingClaim) -}}
{{- end -}}

{{- define "kvorum.aclfile" -}}
{{- range .Values.users -}}
user {{ regexReplaceAll "^user\\s+" (trim .) "" }}
{{ end -}}
{{- end -}}

{{/*
The server's flags. A changed flag restarts every pod, so nothing here may depend on the numbers of
nodes and shards, or on the secrets, which reach running nodes through the option directory.
`.bind` is an address to listen on in place of all.
*/}}
{{- define "kvorum.serverArguments" -}}
- --id=$(POD_INDEX)
- {{ printf "--cluster-id=%s%s" (.Values.clusterId | default (include "kvorum.name" .)) (include "kvorum.shardSuffix" .) | quote }}
- --option-dir=/run/kvorum/options
- --data-dir=/data/data
- --bind={{ .bind | default "* -::*" }}
- --unix-socket=/tmp/kvorum.sock
- --metrics-port=9121
- --metrics-bind={{ .bind | default "* -::*" }}
{{- if (include "kvorum.resources" . | fromYaml).limits.memory }}
- --memory-limit=$(MEMORY_LIMIT)
{{- end }}
- --aclfile=/run/kvorum/users/aclfile
{{- if .witness }}
- --witness=yes
{{- end }}
{{- if .Values.shards }}
- --emulate-redis-cluster=yes
{{- end }}
{{- if not (dig "enabled" true .Values.auth) }}
- --protected-mode=no
{{- end }}
{{- include "kvorum.tlsArguments" . }}
{{- /* The kubelet expands $(NAME), and takes $$ for $. */}}
{{- include "kvorum.archiveArguments" . | replace "$" "$$" }}
{{- include "kvorum.settingsArguments" . | replace "$" "$$" }}
{{- end -}}

{{- define "kvorum.tlsArguments" -}}
{{- $stage := include "kvorum.tlsStage" . | int -}}
{{- if ge $stage 1 }}
- --tls-cert-file=/run/kvorum/tls/tls.crt
- --tls-key-file=/run/kvorum/tls/tls.key
- --tls-ca-cert-file=/run/kvorum/tls/ca.crt
- --tls-auth-clients={{ ternary "yes" "optional" .Values.tls.requireClientCertificates }}
{{- end }}
{{- if ge $stage 2 }}
- --tls-replication=yes
{{- if .Values.shards }}
- --shard-tls=yes
{{- end }}
{{- end }}
{{- if ge $stage 3 }}
- --tls-refuse-plain-peers=yes
- --tls-port=6379
- --port=0
{{- end }}
{{- end -}}

{{- define "kvorum.archiveArguments" -}}
{{- with .Values.archive.location }}
- {{ printf "--archive=%s" (include "kvorum.archive" (list $ .)) | quote }}
{{- end }}
{{- with .Values.archive.restoreFrom }}
- {{ printf "--restore-from=%s" (include "kvorum.archive" (list $ .)) | quote }}
{{- end }}
{{- with .Values.archive.restoreUntil }}
- {{ printf "--restore-until=%s" (include "kvorum.text" .) | quote }}
{{- end }}
{{- end -}}

{{- define "kvorum.settingsArguments" -}}
{{- $settings := .Values.settings | default dict | deepCopy }}
{{- range $name, $value := dig (toString .shard) dict (.Values.shardSettings | default dict) }}
{{- $_ := set $settings $name $value }}
{{- end }}
{{- range $name, $value := $settings }}
{{- if kindIs "invalid" $value }}
{{- else if not (kindIs "slice" $value) }}
- {{ printf "--%s=%s" $name (include "kvorum.text" $value) | quote }}
{{- else if $value }}
{{- range ternary $value (list $value) (kindIs "slice" (first $value)) }}
- --{{ $name }}
{{- range . }}
- {{ include "kvorum.text" . | quote }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end -}}
