{{- /*
Kubernetes updates two StatefulSets at the same time, whatever the disruption budget says. So the witness's
has the strategy OnDelete, and the Job `restart` evicts its pod when all data nodes have been replaced.

This is the only hook with rights in Kubernetes. Its account exists only while it runs.
*/ -}}
{{- define "kvorum.witnessJobs" -}}
{{- $name := include "kvorum.witnessName" . -}}
{{- $annotations := dict
  "helm.sh/hook" "post-upgrade,post-rollback"
  "helm.sh/hook-weight" "-2"
  "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded,hook-failed"
-}}
{{- $metadata := include "kvorum.metadata" (list . "-hook" dict $annotations) -}}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- $metadata | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- $metadata | nindent 2 }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [{{ include "kvorum.shardName" . | quote }}, {{ quote $name }}]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods/eviction]
    resourceNames: [{{ include "kvorum.witnessPod" . | quote }}]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- /* Kubernetes refuses a binding to a Role that does not exist yet. */}}
  {{- include "kvorum.metadata" (list . "-hook" dict (set $annotations "helm.sh/hook-weight" "-1")) | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-hook}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-hook, namespace: {{ quote .Release.Namespace }}}
{{- /* The Job is placed like the other hooks: the witness's machine may be down. */}}
{{- $shard := set (omit . "witness") "Values" .dataValues }}
{{- $hook := set (omit $shard) "Values" (set (omit $shard.Values) "serviceAccountName" (print $name "-hook")) }}
---
{{ include "kvorum.hookJobHead" (list "post-upgrade,post-rollback" . "restart" 1) }}
  template:
    {{- include "kvorum.jobPodMetadata" $hook | nindent 4 }}
    spec:
      {{- include "kvorum.hookPodFields" $hook | nindent 6 }}
      containers:
        - name: restart
          {{- include "kvorum.container" $hook | nindent 10 }}
          {{- include "kvorum.script" (list $hook "witness.sh") | nindent 10 }}
          args: [/run/kvorum/account]
          env:
            - {name: NAMESPACE, value: {{ quote .Release.Namespace }}}
            - {name: DATA_NODES, value: {{ include "kvorum.shardName" . | quote }}}
            - {name: WITNESS, value: {{ quote $name }}}
            - {name: WITNESS_POD, value: {{ include "kvorum.witnessPod" . | quote }}}
            - {name: IS_NEW, value: {{ lookup "apps/v1" "StatefulSet" .Release.Namespace $name | empty | and .Release.IsUpgrade | include "kvorum.text" | quote }}}
            - {name: TIMEOUT, value: {{ int .Values.hookTimeoutSeconds | quote }}}
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {cpu: 200m, memory: 64Mi}
          volumeMounts:
            - {name: account, mountPath: /run/kvorum/account, readOnly: true}
      volumes:
        - name: account
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap: {name: kube-root-ca.crt}
{{- end }}
{{- include "kvorum.forEachWitness" (list . "kvorum.witnessJobs") }}
