# docs/guides/kubernetes.md explains how to install, upgrade and scale a cluster.

image:
  repository: murmur
  # Defaults to the chart's appVersion.
  tag: ""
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

# The heap may use 60 % of the memory limit.
resources:
  requests: {cpu: 250m, memory: 1Gi}
  limits: {memory: 1Gi}

# The volume of each node. Kubernetes rejects changes after the installation.
persistence:
  size: 10Gi
  # Defaults to the default storage class.
  storageClass: ""

# Set both to enable TLS and authentication.
security:
  # A Secret with tls.crt, tls.key (PKCS#8) and ca.crt, as cert-manager writes it.
  tlsSecret: ""
  # A Secret with users.yaml.
  usersSecret: ""

# A Secret with the HTTP token under the key "token". By default, the chart generates one.
httpTokenSecret: ""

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
