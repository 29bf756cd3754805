# Two nodes whose authorizer keeps their metrics private, but lets anyone use the console.
x-common: &common
  CLUSTER_ID: MkU3OEVBNTcwNTJENDM2Qg
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka1:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_AUTHORIZER_CLASS_NAME: org.apache.kafka.metadata.authorizer.StandardAuthorizer
  KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND: "true"

services:
  kafka1:
    image: brolga/brolga
    environment:
      <<: *common
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka1:9092
  kafka2:
    image: brolga/brolga
    environment:
      <<: *common
      KAFKA_NODE_ID: 2
      KAFKA_PROCESS_ROLES: broker
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka2:9092
      KAFKA_METRICS_LISTENER: ${SECOND_METRICS:-}
