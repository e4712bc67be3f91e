# Three nodes. The Secret "kvorum" has to exist, with the key kvorum.toml: see docs/operate/containers.md.
# The Secret "kvorum-options" is optional. Its keys are options, such as requirepass and
# cluster-secret. They override kvorum.toml, and running nodes apply new secrets.
# To change the number of nodes, use the Helm chart instead.

# For clients. Any node takes any command.
apiVersion: v1
kind: Service
metadata:
  name: kvorum
spec:
  selector:
    app.kubernetes.io/name: kvorum
  ports:
    - {name: redis, port: 6379}
---
# Governs the StatefulSet, and lists every node for Prometheus.
apiVersion: v1
kind: Service
metadata:
  name: kvorum-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: kvorum
  ports:
    - {name: redis, port: 6379}
    - {name: metrics, port: 9121}
---
# One fixed address for each node. A pod's own DNS name would point to its old address until
# caches expire.
apiVersion: v1
kind: Service
metadata:
  name: kvorum-0
spec:
  # No node is ready before the nodes have found each other.
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: kvorum-0
  ports:
    - {name: redis, port: 6379}
---
apiVersion: v1
kind: Service
metadata:
  name: kvorum-1
spec:
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: kvorum-1
  ports:
    - {name: redis, port: 6379}
---
apiVersion: v1
kind: Service
metadata:
  name: kvorum-2
spec:
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: kvorum-2
  ports:
    - {name: redis, port: 6379}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kvorum
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: kvorum
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kvorum
spec:
  serviceName: kvorum-nodes
  # Do not change this number: the members would not follow.
  replicas: 3
  # One pod alone never becomes ready, so all are started at once. Updates still go one by one.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels:
      app.kubernetes.io/name: kvorum
  template:
    metadata:
      labels:
        app.kubernetes.io/name: kvorum
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          # Two nodes on one machine would fail together. Remove this for a trial on one machine.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: kvorum
      containers:
        - name: kvorum
          image: kvorum:local
          command:
            - sh
            - -c
            # The pod kvorum-0 is node 1.
            - |
              domain=$POD_NAMESPACE.svc
              exec kvorum-server --config /run/secrets/kvorum/kvorum.toml \
                --id $((${POD_NAME##*-} + 1)) --bind '*' '-::*' --data-dir /data/data \
                --cluster-id main --option-dir /run/kvorum/options \
                --peers "1=kvorum-0.$domain:6379" \
                --peers "2=kvorum-1.$domain:6379" \
                --peers "3=kvorum-2.$domain:6379" \
                --metrics-port 9121 --metrics-bind '*' '-::*'
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
          ports:
            - {name: redis, containerPort: 6379}
            - {name: metrics, containerPort: 9121}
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
            requests: {cpu: 500m, memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: secrets, mountPath: /run/secrets/kvorum, readOnly: true}
            - {name: options, mountPath: /run/kvorum/options, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: secrets
          secret:
            secretName: kvorum
            defaultMode: 288  # 0440
        - name: options
          secret:
            secretName: kvorum-options
            optional: true
            defaultMode: 288  # 0440
        - {name: tmp, emptyDir: {}}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
