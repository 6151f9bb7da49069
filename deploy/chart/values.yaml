# One pod is the whole cluster, so there is no value for replicas. docs/kubernetes.md is the manual.

fullnameOverride: "" # the name of the StatefulSet and the Service; default: the release's, with -brokersim

image:
  repository: localhost/brokersim # no image is published; `make image` builds this one
  tag: dev
  pullPolicy: IfNotPresent
  pullSecrets: [] # names of Secrets

brokers: 3 # broker 1 has port 9092, and each further broker the next one
coordinators: 3 # nodes of the coordinator (Kafka's controller): 1, 3 or 5

topics: []
# - name: orders
#   partitions: 3 # default: 1
#   replicas: 2 # default: 3, or all brokers if there are fewer
#   configs:
#     cleanup.policy: compact

# Broker configs. These three keep about 20 MiB of each replica, and so bound the memory or the volume.
# With log.retention.bytes: -1, records stay for a week at any size.
configs:
  log.retention.bytes: 16777216
  log.segment.bytes: 4194304
  log.retention.check.interval.ms: 500

# Without a volume, all data is in memory and ends with the pod. With one, an upgrade can add brokers, partitions and
# replicas, but not remove them.
persistence:
  enabled: false
  storageClass: "" # default: the Kubernetes cluster's default class
  size: 2Gi
  existingClaim: "" # a PersistentVolumeClaim of yours, to use instead of a new one

# A node port for each broker, for clients outside Kubernetes.
external:
  enabled: false
  host: "" # the host that those clients connect to; default: the IP address of the pod's node
  firstPort: 30092
  sparePorts: 0 # for brokers that are added at run time

# The control API, on port 8080. It never gets a node port.
control:
  token: "" # default: a random one, which upgrades keep
  existingSecret: "" # a Secret with the key "token", to use instead

# Ports 2181 and up. Every pod that reaches them can create and delete topics and change configs, despite SASL and ACLs.
zookeeper:
  enabled: false
  firstNodePort: 0 # such as 30181, for a node port for each server; everyone who reaches a node then has those rights

# Port 9876. Every pod that reaches it can read and write every topic, despite SASL and ACLs.
rocketmq:
  enabled: false

sasl:
  enabled: false
  mechanisms: [SCRAM-SHA-512, SCRAM-SHA-256, PLAIN]
  users: []
  # - name: ann
  #   password: secret

tls:
  enabled: false
  existingSecret: "" # a certificate authority, as tls.crt and tls.key; default: a new one, which upgrades keep

# Lets only pods of the namespace with the label brokersim/admin=true reach the control API, ZooKeeper and RocketMQ.
networkPolicy:
  enabled: false

extraArgs: [] # further flags of `brokersim up`, such as --strict

clusterDomain: cluster.local

# If you set limits.memory, Go's garbage collector gets the same limit. With --page in extraArgs, add 256Mi for the viewer.
resources:
  requests:
    cpu: 100m
    memory: 256Mi

# These two satisfy the restricted pod security level. On OpenShift, set the three ids to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
