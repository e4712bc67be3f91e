# For clients. Any node takes any command, or names the shard that does.
apiVersion: v1
kind: Service
metadata:
  {{- include "kvorum.metadata" (list . "" .Values.service.labels .Values.service.annotations) | nindent 2 }}
spec:
  type: {{ .Values.service.type }}
  {{- range $field := list "loadBalancerSourceRanges" "loadBalancerClass" "externalTrafficPolicy" }}
  {{- with get $.Values.service $field }}
  {{- dict $field . | toYaml | nindent 2 }}
  {{- end }}
  {{- end }}
  selector:
    {{- include "kvorum.ownNodeLabels" . | nindent 4 }}
  ports:
    - name: redis
      port: 6379
      targetPort: redis
      {{- with and (ne .Values.service.type "ClusterIP") .Values.service.nodePort }}
      nodePort: {{ int . }}
      {{- end }}
{{- define "kvorum.nodeServices" -}}
---
# Governs the StatefulSet, and lists every node for Prometheus.
apiVersion: v1
kind: Service
metadata:
  {{- include "kvorum.metadata" (list . "-nodes" (include "kvorum.ownNodeLabels" . | fromYaml)) | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "kvorum.ownNodeLabels" . | nindent 4 }}
  ports:
    - {name: redis, port: 6379, targetPort: redis}
    - {name: metrics, port: 9121, targetPort: metrics}
{{- range $id := untilStep 1 (include "kvorum.dataNodes" . | add1 | int) 1 }}
---
# One node's address. A pod's own DNS name would point to its old address until caches expire.
apiVersion: v1
kind: Service
metadata:
  {{- include "kvorum.metadata" (list $ (printf "-%d" $id)) | nindent 2 }}
spec:
  # No node is ready before the nodes have found each other.
  publishNotReadyAddresses: true
  selector:
    {{- include "kvorum.nodeLabels" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ include "kvorum.shardName" $ }}-{{ $id }}
  ports:
    - {name: redis, port: 6379, targetPort: redis}
{{- end }}
{{- end }}
{{- define "kvorum.witnessService" -}}
---
# The witness's address. With the labels of the data nodes' Service, Prometheus finds it too.
apiVersion: v1
kind: Service
metadata:
  {{- include "kvorum.metadata" (list . "" (include "kvorum.ownNodeLabels" . | fromYaml)) | nindent 2 }}
spec:
  publishNotReadyAddresses: true
  selector:
    {{- include "kvorum.witnessLabels" . | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ include "kvorum.witnessPod" . }}
  ports:
    - {name: redis, port: 6379, targetPort: redis}
    - {name: metrics, port: 9121, targetPort: metrics}
{{- end }}
{{ include "kvorum.forEachShard" (list . "kvorum.nodeServices") }}
{{- include "kvorum.forEachWitness" (list . "kvorum.witnessService") }}
