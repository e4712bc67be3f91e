{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "kvorum.metadata" (list . "") | nindent 2 }}
spec:
  podSelector:
    {{- include "kvorum.memberSelector" . | nindent 4 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 6379}]
      from:
        # The nodes and the hooks.
        - podSelector:
            matchLabels:
              {{- include "kvorum.releaseSelector" . | nindent 14 }}
        {{- with .Values.networkPolicy.clients }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    {{- with .Values.networkPolicy.metrics }}
    - ports: [{port: 9121}]
      from:
        {{- toYaml . | nindent 8 }}
    {{- end }}
{{- end }}
