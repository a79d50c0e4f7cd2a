# docs/guides/kubernetes.md explains how to install, upgrade and scale a cluster.

image:
  repository: murmur
  # Defaults to the chart's appVersion.
  tag: ""
  # Such as "sha256:...". Takes precedence over the tag.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Each zone is a StatefulSet, and the replicas of a key are in different zones.
#   nodes          the number of Murmur nodes; surplus nodes are decommissioned before they are stopped
#   topologyZone   the topology.kubernetes.io/zone label of the zone's machines; if empty, zones are kept apart
#                  only where the scheduler can do so
# Helm merges your zones with these three. To omit one, set it to null.
zones:
  a: {nodes: 1, topologyZone: ""}
  b: {nodes: 1, topologyZone: ""}
  c: {nodes: 1, topologyZone: ""}

# Node settings (docs/reference/configuration.md), such as "max-bytes: 2GiB" or "timeouts.drain: 5s".
# $(POD_NAME) in a value is replaced by the name of the pod.
config:
  # Scaling up reuses the volume of a node that has left: "archive" or "delete" its old data.
  rejoin: archive
javaOptions: ""

# A node sizes its heap, row cache and buffers from the memory limit, which should be at least 512Mi.
resources:
  requests: {cpu: 250m, memory: 1Gi}
  limits: {memory: 1Gi}

# The volume of each node. Kubernetes rejects changes after the installation.
persistence:
  size: 10Gi
  # Defaults to the default storage class.
  storageClass: ""

security:
  # "on" requires TLS and a login, and "off" has neither. "optional" accepts both kinds of clients, and is the step
  # between the other two for a running cluster.
  mode: "on"
  # A Secret with tls.crt, tls.key and ca.crt, as cert-manager writes it. By default, the chart generates a CA and a
  # certificate.
  tlsSecret: ""
  # More DNS names for the generated certificate, such as "*.cache.example.com".
  extraDnsNames: []
  # A Secret whose ca.crt issues the nodes' certificate and no others (tls.peer-trust). Defaults to tlsSecret.
  nodeCaSecret: ""
  # Entries of the users file (docs/guides/security.md). The chart generates a Secret RELEASE-user-NAME for each, with
  # the keys username, password and ca.crt. To omit one of these users, set it to null. Unless you set their
  # "rights", they have admin, read and write, and monitor on "*".
  users:
    admin: {}
    app: {}
    monitor: {}
  # A Secret with your own users.yaml, which replaces "users".
  usersSecret: ""

# A Secret with the HTTP token under the key "token". By default, the chart generates one.
httpTokenSecret: ""

# "helm template" cannot read the cluster, so it generates different credentials each time, and cannot check that an
# upgrade keeps clients connected. Set this only if you inspect its output, or apply it once as a new installation.
allowOfflineRendering: false

# Restricts incoming connections. The pods of this release can always reach the nodes. Both lists contain peers of a
# NetworkPolicy: podSelector, namespaceSelector or ipBlock.
networkPolicy:
  enabled: true
  # The pods that may use the Java and Redis ports. Defaults to all pods of the release's namespace.
  clients: []
  # The pods that may use the HTTP port.
  httpClients:
    - namespaceSelector: {}
      podSelector: {matchLabels: {app.kubernetes.io/name: prometheus}}

# The nodes' service account. They need no permissions, and its token is not mounted.
serviceAccount:
  # An existing account. By default, the chart creates one with these annotations.
  name: ""
  annotations: {}

# Added to the nodes' pods and containers.
extraVolumes: []
extraVolumeMounts: []

# A CronJob that runs "murmur backup create" (docs/guides/backups.md).
backup:
  # Such as "0 3 * * *", in UTC. If empty, no backups are made.
  schedule: ""
  # Set one destination: s3://BUCKET/PREFIX, or the name of an existing PersistentVolumeClaim.
  s3: ""
  volumeClaim: ""
  # The number of backups to keep. With 0, none is removed.
  keep: 7
  # A Job fails after this time. The next one reuses the files that it has saved.
  deadlineSeconds: 43200
  # A Secret with the encryption key as the file backup.key. If empty, backups are not encrypted.
  keySecret: ""
  # Environment variables, such as AWS_REGION, and a Secret with more of them, such as AWS_SECRET_ACCESS_KEY.
  env: {}
  envSecret: ""
  # As for the nodes. Annotate this account to use a cloud role instead of an access key.
  serviceAccount:
    name: ""
    annotations: {}
  resources:
    requests: {cpu: 100m, memory: 512Mi}
    limits: {memory: 512Mi}

# Makes the Service prefer the nodes in the client's availability zone. Has no effect before Kubernetes 1.31.
preferSameZone: true

# The minimum time from the start of a pod until it is ready, and so until the next pod may be stopped. A new pod has a
# new IP address, so this must cover the time for which the cluster's DNS caches the old one.
readinessDelaySeconds: 30
# Must cover 5 s to leave the Service, 8 s to redirect Redis clients, timeouts.drain, and closing files.
terminationGracePeriodSeconds: 60

# The Job that scales and restarts the nodes after each install, upgrade and rollback.
rollout:
  # Restarts nodes one at a time even if that makes keys unavailable. Needed if a cache cannot spare a replica.
  allowDowntime: false
  resources:
    requests: {cpu: 50m, memory: 256Mi}
    limits: {memory: 256Mi}

# Requires the Prometheus Operator.
serviceMonitor:
  enabled: false
  interval: 30s
  # A Secret with the token of a user who has the permission "monitor", under the key "token". Defaults to the
  # generated user "monitor".
  tokenSecret: ""
  labels: {}

clusterDomain: cluster.local
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 7101
  runAsGroup: 7101
  fsGroup: 7101
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
