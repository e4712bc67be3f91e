{{- define "kvorum.serviceMonitor" -}}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "kvorum.metadata" (list . "" .Values.serviceMonitor.labels) | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "kvorum.ownNodeLabels" . | nindent 6 }}
  endpoints:
    - port: metrics
      interval: {{ .Values.serviceMonitor.interval }}
      relabelings:
        # The alert rules expect one job for each cluster, with "kvorum" in its name.
        - action: replace
          targetLabel: job
          replacement: kvorum/{{ .Release.Namespace }}/{{ include "kvorum.shardName" . }}
        # A pod's address changes at every restart, and its name does not.
        - action: replace
          targetLabel: instance
          sourceLabels: [__meta_kubernetes_pod_name]
{{- end }}
{{- if .Values.serviceMonitor.enabled }}
{{ include "kvorum.forEachShard" (list . "kvorum.serviceMonitor") }}
{{- end }}
{{- if .Values.prometheusRule.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "kvorum.metadata" (list . "" .Values.prometheusRule.labels) | nindent 2 }}
spec:
  {{- .Files.Get "files/alerts.yml" | trim | nindent 2 }}
{{- end }}
{{- if .Values.dashboard.enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "kvorum.metadata" (list . "-dashboard" .Values.dashboard.labels) | nindent 2 }}
data:
  kvorum.json: |
    {{- .Files.Get "files/grafana-dashboard.json" | trim | nindent 4 }}
{{- end }}
