{{- include "kvorum.validate" . -}}
{{- define "kvorum.statefulSet" -}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- $annotations := dict
    "kvorum/copy" (dir .Template.BasePath)
    "kvorum/shards" (int .Values.shards | toString)
    "kvorum/tls-stage" (include "kvorum.tlsStage" .)
    "kvorum/volumes" (include "kvorum.volumeValues" .)
  }}
  {{- include "kvorum.metadata" (list . "" dict $annotations) | nindent 2 }}
spec:
  {{- if .witness }}
  serviceName: {{ include "kvorum.witnessName" . }}
  replicas: 1
  ordinals: {start: {{ include "kvorum.witnessId" . }}}
  # A hook replaces the pod, after those of the data nodes.
  updateStrategy: {type: OnDelete}
  {{- else }}
  serviceName: {{ include "kvorum.shardName" . }}-nodes
  replicas: {{ include "kvorum.dataNodes" . }}
  # A pod's number is its node's id.
  ordinals: {start: 1}
  # One pod alone never becomes ready, so all are started at once. Updates still go one by one.
  podManagementPolicy: Parallel
  {{- end }}
  minReadySeconds: 5
  persistentVolumeClaimRetentionPolicy:
    whenScaled: Retain
    whenDeleted: {{ ternary "Delete" "Retain" .Values.persistence.deleteWithRelease }}
  selector:
    matchLabels:
      {{- include (empty .witness | ternary "kvorum.nodeLabels" "kvorum.witnessLabels") . | nindent 6 }}
  template:
    {{- include "kvorum.nodePod" . | nindent 4 }}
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
          requests: {storage: {{ include "kvorum.volumeSize" . | quote }}}
---
# Tells the hooks of the next upgrade or rollback whether it restarts the pods, and how.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "kvorum.metadata" (list . "-pods") | nindent 2 }}
data:
  checksum: {{ include "kvorum.nodePodChecksum" . | quote }}
  tls-stage: {{ include "kvorum.tlsStage" . | quote }}
{{- end }}
{{ include "kvorum.forEachShard" (list . "kvorum.statefulSet") }}
{{- include "kvorum.forEachWitness" (list . "kvorum.statefulSet") }}
