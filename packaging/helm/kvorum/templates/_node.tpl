{{/* The pod template of a shard's data nodes, or with `.witness` of its witness. */}}
{{- define "kvorum.nodePod" -}}
{{- $name := include "kvorum.name" . -}}
{{- $resources := include "kvorum.resources" . | fromYaml -}}
{{- $annotations := .Values.podAnnotations | default dict | deepCopy -}}
{{- if .Values.users -}}
  {{- $_ := set $annotations "kvorum/users-checksum" (include "kvorum.aclfile" . | sha256sum) -}}
{{- end -}}
metadata:
  labels:
    {{- include "kvorum.podLabels" (list . (empty .witness | ternary "node" "witness")) | nindent 4 }}
  {{- with $annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- include "kvorum.podSpec" . | nindent 2 }}
  terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds | default 120 | int }}
  affinity:
    {{- include "kvorum.overridden" (list (include "kvorum.affinity" . | fromYaml) .Values.affinity) | nindent 4 }}
  {{- with .Values.topologySpreadConstraints }}
  topologySpreadConstraints:
    {{- $selector := dict "matchLabels" (include "kvorum.ownNodeLabels" $ | fromYaml) }}
    {{- range . }}
    - {{- include "kvorum.overridden" (list (dict "labelSelector" $selector) .) | nindent 6 }}
    {{- end }}
  {{- end }}
  {{- with .Values.initContainers }}
  initContainers:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  containers:
    - name: kvorum
      {{- include "kvorum.container" . | nindent 6 }}
      args:
        {{- include "kvorum.serverArguments" . | nindent 8 }}
      env:
        - name: POD_INDEX
          valueFrom:
            fieldRef:
              fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
        {{- /* Without CONFIG or INFO the hook cannot give the nodes a list, so it changes the members itself. */}}
        {{- if not (regexMatch "(?i)--rename-command(=|\n- \")(config|info)\\b" (include "kvorum.settingsArguments" .)) }}
        - {name: KVORUM_MEMBERS_FOLLOW_PEERS, value: "yes"}
        {{- end }}
        # The Service spreads the clients over all nodes.
        - {name: KVORUM_CLIENT_SCOPE, value: cluster}
        # For the readiness probe.
        - name: ROLLED_BACK
          valueFrom:
            configMapKeyRef: {name: {{ $name }}-reverted, key: rolled-back, optional: true}
        {{- if $resources.limits.memory }}
        - name: MEMORY_LIMIT
          valueFrom:
            resourceFieldRef: {resource: limits.memory, divisor: "1"}
        {{- end }}
        {{- if dig "enabled" true .Values.auth }}
        # For `kubectl exec … redis-cli`. It is the password at the container's start.
        - name: REDISCLI_AUTH
          valueFrom:
            secretKeyRef:
              name: {{ .Values.auth.existingSecret | default $name | quote }}
              key: {{ include "kvorum.passwordKey" . | quote }}
        {{- end }}
        {{- with .Values.extraEnv }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.archive.envSecret }}
      envFrom:
        - secretRef: {name: {{ quote . }}}
      {{- end }}
      ports:
        - {name: redis, containerPort: 6379}
        - {name: metrics, containerPort: 9121}
      lifecycle:
        # The node serves on until the Service has stopped sending it new connections.
        preStop:
          sleep: {seconds: 2}
      {{- range $probe, $defaults := include "kvorum.probes" . | fromYaml }}
      {{- $fields := get $.Values $probe | default dict }}
      {{- if dig "enabled" (or (ne $probe "startupProbe") (not (empty $fields))) $fields }}
      {{ $probe }}:
        {{- include "kvorum.overridden" (list $defaults (omit $fields "enabled")) | nindent 8 }}
      {{- end }}
      {{- end }}
      resources:
        {{- toYaml $resources | nindent 8 }}
      volumeMounts:
        {{- include "kvorum.serverMounts" . | nindent 8 }}
    {{- with .Values.sidecars }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  volumes:
    - {name: tmp, emptyDir: {}}
    {{- include "kvorum.optionsVolume" (list . false) | nindent 4 }}
    - name: users
      secret:
        secretName: {{ .Values.existingUsersSecret | default (printf "%s-users" $name) | quote }}
        defaultMode: 288  # 0440
    {{- if .Values.tls.secretName }}
    {{- include "kvorum.tlsVolume" (list . false) | nindent 4 }}
    {{- end }}
    {{- with .Values.archive.existingClaim }}
    - name: archive
      persistentVolumeClaim: {claimName: {{ quote . }}}
    {{- end }}
    {{- with .Values.extraVolumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end -}}

{{- define "kvorum.nodePodChecksum" -}}
{{- include "kvorum.nodePod" . | fromYaml | toJson | sha256sum -}}
{{- end -}}

{{- define "kvorum.affinity" -}}
podAntiAffinity:
  {{- if not .Values.trial }}
  requiredDuringSchedulingIgnoredDuringExecution:
    - topologyKey: kubernetes.io/hostname
      labelSelector:
        matchLabels:
          {{- include "kvorum.ownNodeLabels" . | nindent 10 }}
  {{- end }}
  preferredDuringSchedulingIgnoredDuringExecution:
    - weight: 100
      podAffinityTerm:
        topologyKey: topology.kubernetes.io/zone
        labelSelector:
          matchLabels:
            {{- include "kvorum.ownNodeLabels" . | nindent 12 }}
{{- end -}}

{{- define "kvorum.probes" -}}
startupProbe:
  httpGet: {path: /live, port: metrics}
livenessProbe:
  httpGet: {path: /live, port: metrics}
  # A minute: longer than script-time-limit-ms.
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
readinessProbe:
  exec:
    command:
      - bash
      - -c
      {{- /* Without its comments, so that a change to them restarts no pod. The kubelet takes $$ for $. */}}
      - {{ regexReplaceAll "(?m)^ *#.*\n" (.Files.Get "files/ready.sh") "" | replace "$" "$$" | quote }}
      - ready.sh
      - "9121"
      - /run/kvorum/options/peers
      - /tmp/was-ready
  # An election takes no pod out of the Service.
  periodSeconds: 2
  timeoutSeconds: 2
  failureThreshold: 3
{{- end -}}

{{- define "kvorum.serverMounts" -}}
- {name: data, mountPath: /data}
- {name: tmp, mountPath: /tmp}
- {name: options, mountPath: /run/kvorum/options, readOnly: true}
- {name: users, mountPath: /run/kvorum/users, readOnly: true}
{{- if .Values.tls.secretName }}
- {name: tls, mountPath: /run/kvorum/tls, readOnly: true}
{{- end }}
{{- if .Values.archive.existingClaim }}
- {name: archive, mountPath: /archive}
{{- end }}
{{- with .Values.extraVolumeMounts }}
{{- toYaml . | nindent 0 }}
{{- end }}
{{- end -}}
