{{/* Refuses values that values.schema.json cannot judge, or not with a helpful message. */}}
{{- define "kvorum.validate" -}}
{{- if not (regexMatch "^[a-z]" (include "kvorum.name" .)) -}}
  {{- fail "A Service's name must begin with a letter: rename the release, or set fullnameOverride" -}}
{{- end -}}
{{- if and .Values.auth.password .Values.auth.existingSecret -}}
  {{- fail "Set either auth.password or auth.existingSecret" -}}
{{- end -}}
{{- if and .Values.auth.password (not (dig "enabled" true .Values.auth)) -}}
  {{- fail "auth.password has no effect with auth.enabled=false: remove one of them" -}}
{{- end -}}
{{- if eq .Values.auth.existingSecret (include "kvorum.name" .) -}}
  {{- $stored := lookup "v1" "Secret" .Release.Namespace .Values.auth.existingSecret -}}
  {{- if dig "metadata" "annotations" "kvorum/generation" "" $stored -}}
    {{- fail "auth.existingSecret names the chart's own Secret, which helm would delete: copy it to another name" -}}
  {{- end -}}
{{- end -}}
{{- if and .Values.users .Values.existingUsersSecret -}}
  {{- fail "Set either users or existingUsersSecret" -}}
{{- end -}}
{{- if regexMatch "(?m)^user [\"']?default[\"']?(\\s|$)" (include "kvorum.aclfile" .) -}}
  {{- fail "users cannot change the user default, with which the hooks log in: set auth.password" -}}
{{- end -}}
{{- if not (dig "readinessProbe" "enabled" true (omit .Values)) -}}
  {{- fail "readinessProbe cannot be turned off: an upgrade would not wait for restarted nodes" -}}
{{- end -}}
{{- include "kvorum.registerCopy" . -}}
{{- include "kvorum.validateArchive" . -}}
{{- include "kvorum.validateSettings" . -}}
{{- include "kvorum.validateShards" . -}}
{{- include "kvorum.forEachWitness" (list . "kvorum.validateWitness") | trim -}}
{{- include "kvorum.validateWitnessSwitch" . -}}
{{- include "kvorum.forEachShard" (list . "kvorum.validateTlsStage") | trim -}}
{{- include "kvorum.validatePassword" . -}}
{{- include "kvorum.validateVolumes" . -}}
{{- include "kvorum.forEachWitness" (list . "kvorum.validateVolumes") | trim -}}
{{- include "kvorum.forEachShard" (list . "kvorum.validateKeptVolumes") | trim -}}
{{- include "kvorum.validateName" . -}}
{{- end -}}

{{/*
Claims that are older than all those of the present nodes may be left from an earlier installation.
New pods on them could bring that cluster back, and the Service would switch to it. If no node is ready,
they may be the missing majority instead.
*/}}
{{- define "kvorum.validateKeptVolumes" -}}
{{- $name := include "kvorum.shardName" . -}}
{{- $peers := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-peers" $name) | dig "data" "peers" "" -}}
{{- $present := dict -}}
{{- range splitList "," $peers -}}
  {{- $_ := set $present (splitList "=" . | first) true -}}
{{- end -}}
{{- $added := list -}}
{{- range include "kvorum.peers" . | splitList "," -}}
  {{- $id := splitList "=" . | first -}}
  {{- if not (hasKey $present $id) -}}
    {{- $added = append $added $id -}}
  {{- end -}}
{{- end -}}
{{- $serves := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "status" "readyReplicas" 0 -}}
{{- if and $peers $serves $added (dig "checks" "volumes" true (omit .Values)) -}}
  {{- $oldest := "" -}}
  {{- $kept := list -}}
  {{- range $id := concat (keys $present) $added -}}
    {{- $pod := eq $id (include "kvorum.witnessId" $) | ternary (include "kvorum.witnessPod" $) (printf "%s-%s" $name $id) -}}
    {{- with lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (print "data-" $pod) -}}
      {{- $created := .metadata.creationTimestamp -}}
      {{- if hasKey $present $id -}}
        {{- $oldest = list $oldest $created | compact | sortAlpha | first -}}
      {{- else if lt $created $oldest -}}
        {{- $kept = append $kept .metadata.name -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
  {{- with $kept -}}
    {{- fail (printf "These claims are older than the present nodes' and may hold another cluster: %s. Save what you need from them, and delete them before you grow. If they belong to this cluster, set checks.volumes=false" (join ", " .)) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/*
Under a new name helm would start an empty cluster and delete the old one, with deleteWithRelease also
its data. A subchart knows its own StatefulSet from those of other copies by the annotation kvorum/copy.
*/}}
{{- define "kvorum.validateName" -}}
{{- $name := include "kvorum.name" . -}}
{{- if and .Release.IsUpgrade (not (lookup "apps/v1" "StatefulSet" .Release.Namespace $name)) -}}
  {{- $labels := include "kvorum.nodeLabels" (set (omit .) "shard" 1) | fromYaml -}}
  {{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items -}}
    {{- $copy := dig "metadata" "annotations" "kvorum/copy" "" . -}}
    {{- $inRelease := deepEqual .spec.selector.matchLabels $labels -}}
    {{- if and $inRelease (eq $copy (dir $.Template.BasePath)) -}}
      {{- fail (printf "An upgrade cannot rename %s to %s, which would be empty: set fullnameOverride=%[1]s" .metadata.name $name) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* The nodes drop a final line end, but clients that read the same Secret would send it. */}}
{{- define "kvorum.validatePassword" -}}
{{- $password := .Values.auth.password -}}
{{- with .Values.auth.existingSecret -}}
  {{- $password = lookup "v1" "Secret" $.Release.Namespace . | dig "data" $.Values.auth.passwordKey "" | b64dec -}}
{{- end -}}
{{- if regexMatch "[\r\n]" (toString $password) -}}
  {{- fail "The password has a line end: write it with printf or echo -n" -}}
{{- end -}}
{{- end -}}

{{- define "kvorum.volumeValues" -}}
{{- set (pick .Values.persistence "storageClass") "size" (include "kvorum.volumeSize" .) | toJson -}}
{{- end -}}

{{/* Kubernetes refuses this too, but only after the hook has changed the members. */}}
{{- define "kvorum.validateVolumes" -}}
{{- $wanted := include "kvorum.volumeValues" . -}}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "kvorum.statefulSetName" .) -}}
{{- $installed := dig "metadata" "annotations" "kvorum/volumes" $wanted $running -}}
{{- if ne $installed $wanted -}}
  {{- fail (printf "An upgrade cannot change the volumes: keep %spersistence at %s" (empty .witness | ternary "" "witness.") $installed) -}}
{{- end -}}
{{- end -}}

{{- define "kvorum.validateArchive" -}}
{{- $archive := .Values.archive -}}
{{- if and $archive.restoreUntil (not $archive.restoreFrom) -}}
  {{- fail "archive.restoreUntil needs archive.restoreFrom" -}}
{{- end -}}
{{- if and $archive.existingClaim (not $archive.location) (not $archive.restoreFrom) -}}
  {{- fail "archive.existingClaim needs archive.location, a folder in that volume" -}}
{{- end -}}
{{- range $name, $location := pick $archive "location" "restoreFrom" -}}
  {{- $isRemote := regexMatch "^[^/]*:" $location -}}
  {{- if and $archive.existingClaim $isRemote -}}
    {{- fail (printf "With archive.existingClaim, archive.%s is a folder in that volume, not a remote" $name) -}}
  {{- end -}}
  {{- if and $location (not $archive.existingClaim) (not $isRemote) -}}
    {{- fail (printf "archive.%s is a directory, so it needs archive.existingClaim" $name) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "kvorum.validateShards" -}}
{{- $count := int .Values.shards -}}
{{- if and (gt $count 1) (regexMatch "^[0-9]{1,11}$" (include "kvorum.text" .Values.archive.restoreUntil)) -}}
  {{- fail "With several shards, archive.restoreUntil is a time: each shard has its own lsns" -}}
{{- end -}}
{{- /* With --no-hooks or --cleanup-on-fail, helm can delete the StatefulSet of a shard with keys. */ -}}
{{- if and (gt $count 1) .Values.persistence.deleteWithRelease -}}
  {{- fail "Several shards cannot have persistence.deleteWithRelease: a failed upgrade could delete keys" -}}
{{- end -}}
{{- $first := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "kvorum.name" .) -}}
{{- $installed := dig "metadata" "annotations" "kvorum/shards" "0" $first | int -}}
{{- /* The data would remain a shard's. Most likely the upgrade has lost its values. */ -}}
{{- if and (eq $count 0) (gt $installed 0) -}}
  {{- fail (printf "This release has shards=%d, and cannot go below 1" $installed) -}}
{{- end -}}
{{- /* A restore with too few shards has no ready pod, and is repaired by raising their number. */ -}}
{{- $serves := gt (dig "status" "readyReplicas" 0 $first | int) 0 -}}
{{- if and $serves .Values.archive.restoreFrom (gt $count (max 1 $installed | int)) -}}
  {{- fail "New shards must start empty: remove archive.restoreFrom" -}}
{{- end -}}
{{- end -}}

{{- define "kvorum.validateWitness" -}}
{{- if lt (int .Values.replicas) 3 -}}
  {{- fail "A witness needs two data nodes, and counts as one of the replicas: set replicas to at least 3" -}}
{{- end -}}
{{- if gt (int .Values.replicas) (include "kvorum.witnessId" . | int) -}}
  {{- fail (printf "The witness has the id %s, so replicas cannot be higher" (include "kvorum.witnessId" .)) -}}
{{- end -}}
{{- $flags := include "kvorum.settingsArguments" . -}}
{{- if regexMatch "(?i)--divergence(=|\n- \")merge\"" $flags -}}
  {{- fail "A witness has no keys to merge: remove settings.divergence or witness.enabled" -}}
{{- end -}}
{{- if regexMatch "--region-join(=[^\"]|\n)" $flags -}}
  {{- fail "A region cannot have a witness: remove settings.region-join or witness.enabled" -}}
{{- end -}}
{{- end -}}

{{/*
A node leaves only when its replacement has the data. But the hook removes it before helm creates the new
pod, so one upgrade cannot do both.
*/}}
{{- define "kvorum.validateWitnessSwitch" -}}
{{- with lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-peers" (include "kvorum.name" .)) | dig "data" "peers" "" -}}
  {{- $had := contains (printf "=%s." (include "kvorum.witnessName" $)) . -}}
  {{- $wants := not (empty ($.Values.witness).enabled) -}}
  {{- $present := sub (splitList "," . | len) (ternary 1 0 $had) -}}
  {{- $wanted := include "kvorum.dataNodes" $ | int -}}
  {{- if and $wants (not $had) (lt $wanted $present) -}}
    {{- fail (printf "A witness replaces a data node in two upgrades: first add it with witness.enabled=true and replicas=%d, then set replicas=%d" (add1 $present) (int $.Values.replicas)) -}}
  {{- else if and $had (not $wants) (gt $wanted $present) -}}
    {{- fail (printf "A data node replaces the witness in two upgrades: first add it with witness.enabled=true and replicas=%d, then set witness.enabled=false and replicas=%d" (add1 $wanted) $wanted) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/*
Refuses settings that pass the trial start, but stop writes or evict all keys.
Takes (list ROOT SETTINGS).
*/}}
{{- define "kvorum.validateWrites" -}}
{{- $nodes := int (first .).Values.replicas -}}
{{- $settings := last . -}}
{{- /* The node of settings-job.yaml always has a peer, so it would accept 2. */ -}}
{{- if and (eq $nodes 1) (gt (get $settings "write-quorum" | int) 1) -}}
  {{- fail "settings.write-quorum can never be reached by 1 node" -}}
{{- end -}}
{{- if regexMatch "^[1-9][0-9]{0,4}$" (include "kvorum.text" (get $settings "maxmemory")) -}}
  {{- fail "settings.maxmemory is in bytes, so hardly a key would fit: add a unit, as in 100mb" -}}
{{- end -}}
{{- end -}}

{{- define "kvorum.validateSettings" -}}
{{- $owners := dict
  "replicas" (list "id" "peers")
  "witness.enabled" (list "witness")
  "clusterId" (list "cluster-id")
  "auth" (list "requirepass" "requirepass-overlap" "cluster-secret" "cluster-previous-secret")
  "users" (list "user" "aclfile")
  "resources" (list "memory-limit")
  "persistence" (list "data-dir" "dir")
  "archive" (list "archive" "restore-from" "restore-until")
  "tls" (list "tls-port" "tls-cert-file" "tls-key-file" "tls-ca-cert-file" "tls-auth-clients"
    "tls-replication" "tls-cluster" "tls-refuse-plain-peers")
-}}
{{- $fixed := list "port" "bind" "metrics-port" "metrics-bind" "unix-socket" "unixsocket"
  "option-dir" "config" "daemonize"
-}}
{{- if .Values.shards -}}
  {{- $fixed = concat $fixed (list "shard-secret" "shard-previous-secret" "shard-tls") -}}
{{- end -}}
{{- $given := list -}}
{{- range append (values (.Values.shardSettings | default dict)) (.Values.settings | default dict) -}}
  {{- include "kvorum.validateWrites" (list $ .) -}}
  {{- $given = concat $given (keys .) -}}
{{- end -}}
{{- range $name := $given -}}
  {{- if has $name $fixed -}}
    {{- fail (printf "settings.%s is set by the chart, and cannot be changed" $name) -}}
  {{- end -}}
  {{- range $owner, $names := $owners -}}
    {{- if has $name $names -}}
      {{- fail (printf "settings.%s is set by the chart: use the value %s" $name $owner) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/*
Nodes that are two stages apart cannot connect, so the rolling update would stall at its first pod.
A cluster without a ready pod has nothing to lose, and may need the jump for its repair.
*/}}
{{- define "kvorum.validateTlsStage" -}}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "kvorum.shardName" .) -}}
{{- if gt (dig "status" "readyReplicas" 0 $running | int) 0 -}}
  {{- $from := dig "metadata" "annotations" "kvorum/tls-stage" "0" $running | int -}}
  {{- $to := include "kvorum.tlsStage" . | int -}}
  {{- $rolling := ne (dig "status" "currentRevision" "" $running) (dig "status" "updateRevision" "" $running) -}}
  {{- if and $rolling (gt $to $from) -}}
    {{- fail "The pods are still being replaced: let that finish before the next stage of TLS" -}}
  {{- end -}}
  {{- if and (.Values.witness).enabled (not $rolling) (ne $to $from) -}}
    {{- $witness := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "kvorum.witnessName" .) -}}
    {{- if and $witness (not (dig "status" "updatedReplicas" 0 $witness)) -}}
      {{- fail (printf "%s has not restarted since the last upgrade: repeat that one before the next stage of TLS" (include "kvorum.witnessPod" .)) -}}
    {{- end -}}
  {{- end -}}
  {{- if or (gt $to (add1 $from)) (gt $from (add1 $to)) -}}
    {{- $next := ternary (add1 $from) (sub $from 1) (gt $to $from) -}}
    {{- $mode := index (list "" "accept" "peers" "only") $next -}}
    {{- fail (printf "A running cluster changes TLS one stage at a time: first upgrade with tls.secretName and tls.mode=%s" $mode) -}}
  {{- end -}}
{{- end -}}
{{- end -}}
