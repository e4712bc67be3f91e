{{- include "kvorum.validate" . -}}
{{- define "kvorum.statefulSet" -}}
{{- $name := include "kvorum.name" . -}}
{{- $resources := include "kvorum.resources" . | fromYaml -}}
{{- $annotations := deepCopy .Values.podAnnotations -}}
{{- if .Values.users -}}
  {{- $_ := set $annotations "kvorum/users-checksum" (include "kvorum.aclfile" . | sha256sum) -}}
{{- end -}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "kvorum.metadata" (list . "") | nindent 2 }}
  annotations:
    kvorum/shards: {{ int .Values.shards | quote }}
    kvorum/tls-stage: {{ include "kvorum.tlsStage" . | quote }}
    kvorum/volumes: {{ include "kvorum.volumeValues" . | quote }}
spec:
  serviceName: {{ include "kvorum.shardName" . }}-nodes
  replicas: {{ int .Values.replicas }}
  # A pod's number is its node's id.
  ordinals: {start: 1}
  # One pod alone never becomes ready, so all are started at once. Updates still go one by one.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  persistentVolumeClaimRetentionPolicy:
    whenScaled: Retain
    whenDeleted: {{ ternary "Delete" "Retain" .Values.persistence.deleteWithRelease }}
  selector:
    matchLabels:
      {{- include "kvorum.nodeLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "kvorum.podLabels" (list . "node") | nindent 8 }}
      {{- with $annotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "kvorum.podSpec" . | nindent 6 }}
      terminationGracePeriodSeconds: 120
      affinity:
        podAntiAffinity:
          {{- if not .Values.trial }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  {{- include "kvorum.nodeLabels" . | nindent 18 }}
          {{- end }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels:
                    {{- include "kvorum.nodeLabels" . | nindent 20 }}
      containers:
        - name: kvorum
          {{- include "kvorum.container" . | nindent 10 }}
          args:
            {{- include "kvorum.serverArguments" . | nindent 12 }}
          env:
            - name: POD_INDEX
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            {{- if $resources.limits.memory }}
            - name: MEMORY_LIMIT
              valueFrom:
                resourceFieldRef: {resource: limits.memory, divisor: "1"}
            {{- end }}
            # For `kubectl exec … redis-cli`. It is the password at the container's start.
            - name: REDISCLI_AUTH
              valueFrom:
                secretKeyRef:
                  name: {{ .Values.auth.existingSecret | default $name | quote }}
                  key: {{ include "kvorum.passwordKey" . | quote }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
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
          livenessProbe:
            httpGet: {path: /live, port: metrics}
            # A minute: longer than script-time-limit-ms.
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /ready, port: metrics}
            # An election takes no pod out of the Service.
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          resources:
            {{- toYaml $resources | nindent 12 }}
          volumeMounts:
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
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- include "kvorum.optionsVolume" (list . false) | nindent 8 }}
        - name: users
          secret:
            secretName: {{ .Values.existingUsersSecret | default (printf "%s-users" $name) | quote }}
            defaultMode: 288  # 0440
        {{- if .Values.tls.secretName }}
        {{- include "kvorum.tlsVolume" (list . false) | nindent 8 }}
        {{- end }}
        {{- with .Values.archive.existingClaim }}
        - name: archive
          persistentVolumeClaim: {claimName: {{ quote . }}}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote .Values.persistence.size }}}
{{- end }}
{{ include "kvorum.forEachShard" (list . "kvorum.statefulSet") }}
