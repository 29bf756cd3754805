# Sets the values that the examples and the running clusters leave out. everything.txt lists their effects.
replicas: 2
firstNodeId: 100
controllers:
  dedicated: true
  replicas: 5
  resources: {limits: {memory: 777Mi}}
  persistence: {size: 3Gi, storageClass: small}
  nodeSelector: {pool: control}
  tolerations: [{key: control, operator: Exists}]
image:
  repository: registry.example.com/brolga
  digest: sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
  pullPolicy: Always
imagePullSecrets: [{name: registry}]
config:
  console.allowed.hosts: [ingress.example.com]
  log.segment.bytes: 1073741824
  log.cleaner.min.cleanable.ratio: 0.25
  log.cleanup.policy: [compact, delete]
  listener.name.client.scram-sha-512.connections.max.reauth.ms: 1000
  ssl.principal.mapping.rules: RULE:^CN=(.*)$/$(1)/
tls: {extraHosts: [console.example.com]}
auth: {superUsers: [ops]}
users: [{name: a, existingSecret: mine}, {name: B.c, acls: [{resource: cluster, operations: [Describe]}]}]
external:
  enabled: true
  host: kafka-{ordinal}.example.com
  port: 443
  annotations: {example.com/hostname: "kafka-{ordinal}.example.com"}
  sourceRanges: [198.51.100.0/24]
rack: {enabled: true, topologyKey: example.com/rack}
schemaRegistry: {enabled: true}
persistence: {size: 1Ti, storageClass: fast}
resources: {limits: {memory: 9Gi}}
networkPolicy:
  clients: [{namespaceSelector: {matchLabels: {kafka: client}}}]
  monitoring: [{namespaceSelector: {matchLabels: {kafka: monitoring}}}]
serviceMonitor: {enabled: true, interval: 15s, labels: {release: prometheus}}
prometheusRule: {enabled: true, labels: {rules: kafka}}
grafanaDashboard: {enabled: true, labels: {dashboards: kafka}}
jobs: {podAnnotations: {mesh: "off"}}
serviceAccount: {name: account, annotations: {role: kafka}}
podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
podAntiAffinity: required
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: ssd, operator: Exists}]}]}
nodeSelector: {pool: data}
tolerations: [{key: data, operator: Exists}]
topologySpreadConstraints: [{maxSkew: 2, topologyKey: example.com/room, whenUnsatisfiable: ScheduleAnyway}]
priorityClassName: important
podLabels: {team: streams}
podAnnotations: {note: kept}
minReadySeconds: 33
extraEnv: [{name: KAFKA_LOG4J_ROOT_LOGLEVEL, value: WARN}]
extraVolumes: [{name: audit, emptyDir: {}}]
extraVolumeMounts: [{name: audit, mountPath: /audit}]
clusterDomain: example.internal
