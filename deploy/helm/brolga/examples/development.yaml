# One node without TLS or authentication. Every pod in the Kubernetes cluster has full access.
replicas: 1
tls:
  enabled: false
auth:
  enabled: false
schemaRegistry:
  enabled: true
persistence:
  size: 2Gi
resources:
  requests:
    cpu: 50m
    memory: 128Mi
minReadySeconds: 0
