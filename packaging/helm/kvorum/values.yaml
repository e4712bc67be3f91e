image:
  # Put before a repository that names no registry itself. global.imageRegistry overrides it.
  registry: ""
  repository: kvorum
  # Empty: the chart's appVersion.
  tag: ""
  # sha256:…, which takes precedence over the tag.
  digest: ""
  pullPolicy: IfNotPresent
# As in a pod: [{name: my-registry}]. Those of global.imagePullSecrets are added.
imagePullSecrets: []

# The number of nodes. Three tolerate the loss of one, and five the loss of two. Change it with
# `helm upgrade`, and the cluster's members follow. `kubectl scale` changes only the pods.
replicas: 3

# One of the `replicas` nodes of each shard is a witness: it votes and has all data on disk, but none
# in memory. In a running cluster, switch it in two upgrades, as docs/operate/containers.md describes.
witness:
  enabled: false
  # As `resources` below, but the defaults are 100m of CPU and 256Mi. The memory
  # limit bounds the largest write of the cluster, to 35 MiB at 256Mi.
  resources: {}
  # Each that is empty is as for the data nodes, but the size is twice theirs.
  # topologySpreadConstraints do not apply to it.
  persistence:
    size: ""
    storageClass: ""
  nodeSelector: {}
  tolerations: []
  affinity: {}

# The number of shards, each with `replicas` nodes. Raising it from 0 restarts the pods.
# 0: no shards. 1: for plain and Redis Cluster clients. 2 or more: only for Redis Cluster clients.
shards: 0
# Each installation and upgrade divides the slots evenly. Turn it off to place them yourself.
rebalance: true

# For one small machine: the nodes may share a machine, and each requests 100m of CPU and 256Mi
# (512Mi with rclone).
trial: false

# The name of the client Service, and the prefix of all other names. Empty: the release's name,
# followed by "-kvorum" unless it contains that word.
fullnameOverride: ""
# Replaces the word "kvorum" in that name. Two copies of the chart in one release need different
# names. Keep the name: another one is a new, empty cluster. `helm upgrade` refuses the change, but
# Argo CD and `helm template` cannot.
nameOverride: ""
# For all objects and pods. A change restarts the pods in turn.
commonLabels: {}
# For all objects. Pods have podAnnotations.
commonAnnotations: {}
# The option cluster-id, which is also the master name for Sentinel clients. Empty: the Service's name.
# It is stored in the volumes, so it cannot change later.
clusterId: ""

# The password of the user `default`, and the secret with which nodes authenticate each other.
# Both are generated at the installation and kept over upgrades. Running nodes take new ones within
# about a minute, without a restart. `helm rollback` refuses to bring back old ones.
auth:
  # With false, clients need no password. A change restarts the pods in turn.
  enabled: true
  # Used instead of a generated password.
  password: ""
  # Raise this number to generate new secrets. A lower number changes nothing.
  generation: 1
  # Seconds for which the old password stays valid after a change. Give clients the new one once all
  # nodes have it. After a leak, set 0: removing the value does not affect running nodes.
  # overlapSeconds: 600
  # Your own Secret with both. Required where the chart is only rendered, as by Argo CD: every
  # rendering would generate new secrets. To switch a running cluster, copy both values into it.
  existingSecret: ""
  passwordKey: requirepass
  clusterSecretKey: cluster-secret

# ACL rules, one user each. A change restarts the pods in turn. The user `default` cannot be
# changed, because the chart's hooks log in with it.
#   - shop on >replace-shop-password ~shop:* &* +@all -@dangerous
users: []
# Instead of `users`: your own Secret with the key `aclfile`. It must not change `default` either.
# After you edit it, restart the pods or send ACL LOAD.
existingUsersSecret: ""

tls:
  # A Secret with tls.crt, tls.key and ca.crt; empty: no TLS. All nodes share the certificate, which
  # needs the usages serverAuth and clientAuth. A renewed one is loaded without a restart.
  secretName: ""
  # accept: the port takes both TLS and plain text.
  # peers:  in addition, the nodes connect to each other with TLS.
  # only:   plain text is refused.
  # Move a running cluster through these in order, with one upgrade each, and let each finish.
  # Switch the clients before the last.
  mode: only
  # With false, a client needs only its password.
  requireClientCertificates: true
  # A name in the certificate, which the hooks verify. Empty: NAME.NAMESPACE.svc, the client Service.
  # Sentinel and Redis Cluster clients also connect to NAME-1.NAMESPACE.svc, NAME-shard2-1.… and so on.
  # Sentinel clients also connect to NAME-witness.NAMESPACE.svc.
  serverName: ""

# A continuous backup outside the cluster.
archive:
  # A remote of rclone, such as s3:my-bucket/shop. With existingClaim, a folder in that volume.
  # Shards use its folders shard1, shard2 and so on.
  location: ""
  # A Secret with rclone's environment: RCLONE_CONFIG_S3_TYPE and so on.
  envSecret: ""
  # A PersistentVolumeClaim that all nodes can mount (ReadWriteMany), for an archive in a directory.
  existingClaim: ""
  # An archive to start from if no node has data, in the form of `location`. If that holds
  # nothing, the nodes exit. A copy for tests needs a `location` of its own, or none.
  restoreFrom: ""
  # The last lsn or time to restore, such as "2026-11-21T10:00:00Z". Empty: the archive's end.
  # Remove it afterwards, or the next restore uses it too.
  restoreUntil: ""

# Any other option of kvorum-server, by its flag's name. A change restarts the pods in turn.
# A list gives a flag several values, and a list of lists repeats the flag.
#   maxmemory-policy: allkeys-lru
#   region-sources: [a.example:6379, b.example:6379]
#   rename-command: [[KEYS, ""], [FLUSHALL, ""]]
# Clients that write only to a master, such as GLIDE, need appear-as-master: true.
settings: {}
# The same for single shards, by their numbers.
#   "3": {restore-history: ID}
shardSettings: {}
# A Secret whose keys are further options, such as masterauth or region-secret. Running nodes apply
# changed secrets. Cluster-wide options need a restart.
secretSettings: ""

# As in a container. Without a value for CPU, a node requests 1. Without one for memory, it has a
# limit of 1Gi. The memory request defaults to the limit, and maxmemory follows from the limit, which
# must be at least 96Mi, 160Mi with an archive, or 320Mi with rclone, also for restoreFrom.
# For no limit, give only requests.memory.
resources: {}

# Kubernetes does not let an upgrade change size or storageClass. Scaling down keeps the volumes.
persistence:
  size: 10Gi
  # Empty: the default class. global.storageClass is not used.
  storageClass: ""
  # With true, `helm uninstall` deletes the volumes and their data. Not with several shards.
  deleteWithRelease: false

# The Service for clients. Without shards, any node takes any command.
service:
  type: ClusterIP
  annotations: {}
  labels: {}
  # For the types NodePort and LoadBalancer. 0: Kubernetes chooses.
  nodePort: 0
  loadBalancerSourceRanges: []
  loadBalancerClass: ""
  externalTrafficPolicy: ""

# Each needs its operator or Grafana's sidecar, which select by these labels.
serviceMonitor:
  enabled: false
  labels: {}
  interval: 15s
# The rules and the dashboard cover all kvorum clusters, so enable them in one release only.
prometheusRule:
  enabled: false
  labels: {}
dashboard:
  enabled: false
  labels:
    grafana_dashboard: "1"

# Restricts incoming connections. The nodes and the hooks are always let in. Both lists have the
# form of `from` in a NetworkPolicy, except that an empty list admits nobody.
networkPolicy:
  enabled: false
  # Who may reach port 6379, including other regions. Default: the pods of this namespace.
  clients:
    - podSelector: {}
  # Who may reach the metrics port. Default: the pods of all namespaces.
  metrics:
    - namespaceSelector: {}

# How long `helm test` and the hooks wait for the nodes, and for moving slots. Keep it a minute below
# helm's --timeout.
hookTimeoutSeconds: 240
# What must hold before an upgrade restarts or adds pods.
checks:
  # An empty node of the new image starts with the new settings, users and certificate. Turn it off
  # for an upgrade in which a parent chart creates or repairs the Secrets that hold them.
  settings: true
  # The leader reports enough nodes to go on writing while each one restarts.
  restarts: true
  # Before growing: no new pod gets a claim that is older than all those of the present nodes.
  # Helm must be allowed to read claims.
  volumes: true

# These apply to the nodes and to the hooks.
nodeSelector: {}
tolerations: []
priorityClassName: ""
# An existing account, for example one that grants access to the archive's bucket. The two hooks
# that check and restart a witness have their own, so they get only the chart's imagePullSecrets.
serviceAccountName: ""
podLabels: {}
podAnnotations: {}
# On OpenShift, set runAsUser, runAsGroup and fsGroup to null, or leave out the whole context with
# `enabled: false`. Use the latter in a parent chart's values.yaml, where Helm 4 can ignore null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 999
  runAsGroup: 999
  fsGroup: 999
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
# By default the root is read-only, and there are no capabilities and no privilege escalation.
# This takes `enabled: false` too.
containerSecurityContext: {}
# As in a pod. A podAntiAffinity replaces the chart's, which keeps the nodes on different machines
# and prefers different zones. The hooks take only nodeAffinity.
affinity: {}
# These override podLabels and podAnnotations for the hooks, for example to keep out a sidecar that
# never ends.
hookLabels: {}
hookAnnotations: {}

# These apply only to the nodes.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
initContainers: []
sidecars: []
# A constraint without a labelSelector counts the nodes of the pod's own shard.
topologySpreadConstraints: []
terminationGracePeriodSeconds: 120
# The times and thresholds of the probes, such as {periodSeconds: 5}. The first two also take
# `enabled`. There is no startup probe unless you set one of its fields.
startupProbe: {}
livenessProbe: {}
readinessProbe: {}
