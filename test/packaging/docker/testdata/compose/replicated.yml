# Bitnami style with ZooKeeper: two brokers with topic defaults, SCRAM between them, and health checks with curl and wget.
x-broker: &broker
  KAFKA_CFG_ZOOKEEPER_CONNECT: zookeeper:2181
  KAFKA_CFG_LISTENERS: CLIENT://:9092,INTERNAL://:9094
  KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: CLIENT:PLAINTEXT,INTERNAL:SASL_PLAINTEXT
  KAFKA_CFG_INTER_BROKER_LISTENER_NAME: INTERNAL
  KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL: SCRAM-SHA-256
  KAFKA_INTER_BROKER_PASSWORD: node-secret
  KAFKA_CFG_DEFAULT_REPLICATION_FACTOR: 2
  KAFKA_CFG_MIN_INSYNC_REPLICAS: 2
  KAFKA_CFG_NUM_PARTITIONS: 4
  KAFKA_CFG_AUTHORIZER_CLASS_NAME: kafka.security.authorizer.AclAuthorizer
  KAFKA_CFG_ALLOW_EVERYONE_IF_NO_ACL_FOUND: "true"

services:
  zookeeper:
    image: brolga/brolga
    environment:
      ALLOW_ANONYMOUS_LOGIN: "yes"
  kafka1:
    image: brolga/brolga
    hostname: kafka1
    environment:
      <<: *broker
      KAFKA_CFG_BROKER_ID: 1
    healthcheck:
      test: brolga health && curl -f http://localhost:9404/metrics
  kafka2:
    image: brolga/brolga
    hostname: kafka2
    environment:
      <<: *broker
      KAFKA_CFG_BROKER_ID: 2
      KAFKA_CFG_DELETE_TOPIC_ENABLE: "false"
    healthcheck:
      test: brolga health && wget --spider http://localhost:9404/metrics
  rest-proxy:
    image: brolga/brolga
    environment:
      <<: *broker # as from a shared env_file
      KAFKA_REST_BOOTSTRAP_SERVERS: kafka1:9092
    healthcheck:
      test: curl -f http://localhost:8082/topics
