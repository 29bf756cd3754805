# The defaults are three combined nodes with TLS, SCRAM and ACLs. See docs/operate/kubernetes.md and examples/.

# Number of brokers. Decommission the brokers with the highest IDs before you lower it.
replicas: 3

# Node ID of the first broker pod. With 0, a broker's ID is its pod's ordinal. It cannot be changed later.
firstNodeId: 0

controllers:
  # Whether the controllers run in their own pods, with node IDs from 3000, instead of in the first broker pods.
  # It cannot be changed later.
  dedicated: false
  # Number of voters: 1, 3, 5 or 7. The default is 3, or 1 for fewer than three combined nodes.
  replicas: null
  # The remaining settings apply to dedicated controllers, and replace the top-level ones.
  resources:
    requests:
      cpu: 100m
      memory: 256Mi
    limits:
      memory: 1Gi
  persistence:
    size: 2Gi
    storageClass: ""
  nodeSelector: {}
  tolerations: []

image:
  repository: ghcr.io/brolga-io/brolga
  # The default is the chart's appVersion.
  tag: ""
  # Takes precedence over the tag, for example sha256:….
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# server.properties keys for all nodes, for example `log.retention.hours: 24`. By default, topics have up to three replicas,
# and min.insync.replicas is 2 if there are at least three brokers.
config: {}

tls:
  enabled: true
  # A Secret with tls.crt, tls.key and ca.crt, as cert-manager writes it. Without it, the chart generates a certificate
  # authority, from which each pod issues its own certificate.
  existingSecret: ""
  # A Secret with the tls.crt and tls.key of a certificate authority, which replaces the generated one. Any further certificates
  # in tls.crt are trusted too. To change it, see docs/operate/credentials.md.
  caSecret: ""
  # Additional names and IP addresses for the certificates that the pods issue. With NodePort, list the bootstrap addresses.
  extraHosts: []

auth:
  # Whether clients and nodes authenticate with SCRAM-SHA-512 and are authorized by ACLs.
  enabled: true
  # A Secret with node-password and admin-password. Without it, the chart generates the passwords.
  existingSecret: ""
  # The user as which nodes log in, and during a rotation a second one that they accept. The Secret needs the key NAME-password
  # for each. See docs/operate/credentials.md.
  nodeUsers: [node]
  # Users with full access, in addition to the nodes' and admin.
  superUsers: []

# Topics to create. Existing topics are never deleted, and are changed only with provisioning.updateExisting.
#   - name: orders
#     partitions: 6
#     replicationFactor: 3
#     config:
#       retention.ms: 604800000
topics: []

# Users to create. Existing passwords are never changed, and users and ACLs are never deleted.
#   - name: shop
#     existingSecret: ""        # a Secret with the key "password"; the default is to generate <release>-user-shop
#     acls:
#       - resource: topic       # topic, group, transactionalId or cluster
#         name: orders
#         patternType: literal  # or prefixed
#         operations: [Read, Write]
users: []

provisioning:
  # Also change existing topics and quotas to match these values. The Job fails if a change could discard records.
  updateExisting: false
  # Roles, further ACLs and quotas to create, in the format of brolga apply (docs/use/apply.md).
  roles: []
  acls: []
  quotas: []

# Access from outside Kubernetes, through one Service per broker.
external:
  enabled: false
  # LoadBalancer, NodePort, or ClusterIP for your own TCP proxy or TLS passthrough.
  type: LoadBalancer
  # Host that a broker advertises, such as kafka-{ordinal}.example.com. The default is the address of its load balancer or,
  # for NodePort, of its Kubernetes node.
  host: ""
  # Port of each LoadBalancer or ClusterIP Service.
  port: 9094
  # Node port of the first broker. The other brokers use the following ports.
  firstNodePort: 31090
  # Annotations of the Services. {ordinal} is replaced in their values.
  annotations: {}
  # Client address ranges (CIDR) that a LoadBalancer accepts.
  sourceRanges: []
  # Allows external access although auth.enabled is false.
  allowUnauthenticated: false

rack:
  # Whether brokers are spread over the values of a node label, and use that value as broker.rack.
  enabled: false
  topologyKey: topology.kubernetes.io/zone

# Whether the console and the schema registry run in their own Deployments instead of in the brokers. The default is true,
# except for a single combined node.
standaloneServices: null

# To reach the console or the schema registry through an Ingress, add its host to console.allowed.hosts under config.
console:
  enabled: true
  # A Secret with the key "url": the webhook to which the console posts critical findings and warnings. Its host selects the format,
  # unless console.webhook.format is set under config.
  webhookSecret: ""
  # The remaining settings apply to the Deployment. Its volume holds the history, saved searches and added clusters.
  persistence:
    enabled: true
    size: 1Gi
    # The default is that of the brokers.
    storageClass: ""
  # A Secret with the key "password" for the user brolga-console. Without it, the chart generates the password.
  existingSecret: ""
  # A Secret with tls.crt, tls.key and ca.crt, from the same authority as tls.existingSecret, which is the default.
  tlsSecret: ""
  resources:
    requests:
      cpu: 50m
      memory: 128Mi
    limits:
      memory: 1Gi
  podAnnotations: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []

schemaRegistry:
  enabled: false
  # The remaining settings apply to the Deployment.
  replicas: 2
  # A Secret with the key "password" for the user brolga-schema-registry. Without it, the chart generates the password.
  existingSecret: ""
  # A Secret with tls.crt, tls.key and ca.crt, from the same authority as tls.existingSecret, which is the default.
  tlsSecret: ""
  resources:
    requests:
      cpu: 50m
      memory: 128Mi
    limits:
      memory: 1Gi
  podAnnotations: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []

# The HTTP proxy, which always runs in its own Deployment. It has no user: callers log in with their own Kafka credentials.
httpProxy:
  enabled: false
  # A consumer instance of the v2 API exists in only one pod, so an Ingress in front of several needs sticky sessions.
  replicas: 1
  # Properties of the proxy, such as access.control.allow.origin. See docs/reference/http-proxy-api.md.
  config: {}
  # A Secret with tls.crt, tls.key and ca.crt, from the same authority as tls.existingSecret, which is the default.
  tlsSecret: ""
  resources:
    requests:
      cpu: 50m
      memory: 128Mi
    limits:
      memory: 1Gi
  podAnnotations: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []

# Iceberg tables that the brokers write (preview). They use the endpoint, region and credentials under storage.
tables:
  # The location of the tables, in the same form as storage.url, which it must not overlap. Access to it bypasses ACLs.
  url: ""
  # Topics that may be exported, as names or as prefixes that end with *. With auth.enabled, empty allows none.
  allowedTopics: []
  # With auth.enabled, the subjects that every table may use besides its topic's own, as names or as prefixes that end with *.
  sharedSubjects: []

# A standalone table writer, for busy topics. Do not also set table.enable on its topics.
tableWriter:
  enabled: false
  # The topics to copy. The user brolga-table-writer is allowed to read them.
  topics: []
  # Like tables.sharedSubjects. The user is allowed to read them. For subjects that are only referenced, add a Describe ACL instead.
  sharedSubjects: []
  # Properties of the writer. tables.url is required. See docs/operate/services.md.
  config: {}
  # A Secret like storage.existingSecret, or an existing service account with an IAM role or an Azure identity.
  storageSecret: ""
  serviceAccountName: ""
  # A Secret with the key "password" for the user brolga-table-writer. Without it, the chart generates the password.
  existingSecret: ""
  # A Secret with tls.crt, tls.key and ca.crt, from the same authority as tls.existingSecret, which is the default.
  tlsSecret: ""
  resources:
    requests:
      cpu: 50m
      memory: 128Mi
    limits:
      memory: 1Gi
  podAnnotations: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []

# The object store for tiered storage and backups. See docs/operate/object-stores.md.
storage:
  # The object store, as s3://bucket/prefix or abfss://container@account.dfs.core.windows.net/prefix.
  # Topics use it if they have remote.storage.enable=true.
  url: ""
  # URL of an S3-compatible server or of Azure's Blob service. The default is Amazon S3, or the account in the URL.
  endpoint: ""
  region: ""
  # ID or ARN of a KMS key for server-side encryption.
  kmsKey: ""
  # A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or for Azure with AZURE_STORAGE_CONNECTION_STRING. Without it, the
  # pods need an IAM role or an Azure identity, for example through serviceAccount.annotations.
  existingSecret: ""

# Backups to storage.url. See docs/operate/backup.md.
backup:
  # Time between backups: at least 60000, or 0 for no schedule. 900000 (15 minutes) is recommended.
  intervalMs: 0
  # How long unnamed backups are kept. After the first day, one per day is.
  retentionMs: 604800000
  # Topics whose records are not backed up, as names or as prefixes that end with *.
  excludeTopics: []

# Mirroring from other clusters. See docs/operate/kubernetes.md#mirroring.
mirroring:
  # A Secret with one NAME.properties per source cluster, and any files that they refer to. Brokers mount it at /etc/brolga/mirrors.
  existingSecret: ""

persistence:
  # Without persistence, the data is lost with the pod. This is allowed only for a single node.
  enabled: true
  size: 10Gi
  # The default is the cluster's default StorageClass.
  storageClass: ""

resources:
  requests:
    cpu: 250m
    memory: 512Mi
  limits:
    memory: 2Gi

podDisruptionBudget:
  enabled: true

networkPolicy:
  # Restricts the internal and controller ports to the release's nodes and Jobs.
  enabled: true
  # NetworkPolicy peers that may reach the client port, the console and the schema registry. Empty allows all.
  clients: []
  # NetworkPolicy peers that may reach the metrics, which reveal the names of topics and groups. Empty allows only the release.
  monitoring: []

# Requires the Prometheus Operator, and that networkPolicy.monitoring admits Prometheus.
serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}

# The alerting rules for this release. Requires serviceMonitor.enabled.
prometheusRule:
  enabled: false
  labels: {}

# A ConfigMap with the dashboard, for the sidecar of Grafana's chart.
grafanaDashboard:
  enabled: false
  # The labels that the sidecar looks for. If empty, grafana_dashboard: "1".
  labels: {}

# The Jobs that create topics and users and that check a scale-down.
jobs:
  resources:
    requests:
      cpu: 50m
      memory: 64Mi
    limits:
      memory: 512Mi
  # For example, to disable the sidecar of a service mesh.
  podAnnotations: {}

serviceAccount:
  create: true
  # The default is the release's name, or "default" if create is false.
  name: ""
  annotations: {}

rbac:
  # Whether to grant read access to Nodes (only for rack.enabled) and to the release's Services (only for load balancers
  # without external.host).
  create: true

# Any IDs work. On OpenShift, set runAsUser, runAsGroup and fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

# Whether pods must (required) or should (preferred) run on different Kubernetes nodes. It is ignored if affinity has its own
# podAntiAffinity.
podAntiAffinity: preferred
affinity: {}
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
priorityClassName: ""
podLabels: {}
podAnnotations: {}

# How long a restarted pod must be in sync before a rolling update continues, so that clients can reconnect.
minReadySeconds: 10

extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# Starts the pods without their nodes, so that you can run `brolga restore cluster` or `brolga quorum recover` on their volumes.
diagnosticMode: false

clusterDomain: cluster.local
# Prefix of all object names. The default is derived from the release's name. It cannot be changed later.
fullnameOverride: ""
