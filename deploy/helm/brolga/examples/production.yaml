# Three dedicated controllers and three brokers, spread over zones, with one application and Prometheus.
replicas: 3
controllers:
  dedicated: true
rack:
  enabled: true
podAntiAffinity: required
persistence:
  size: 500Gi
resources:
  requests:
    cpu: "2"
    memory: 8Gi
  limits:
    memory: 8Gi
config:
  auto.create.topics.enable: false
topics:
  - name: orders
    partitions: 12
    config:
      retention.ms: 604800000
users:
  - name: shop
    acls:
      - resource: topic
        name: orders
        operations: [Read, Write]
      - resource: group
        name: shop-
        patternType: prefixed
        operations: [Read]
networkPolicy:
  # The namespace in which Prometheus runs.
  monitoring:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring
serviceMonitor:
  enabled: true
prometheusRule:
  enabled: true
grafanaDashboard:
  enabled: true
