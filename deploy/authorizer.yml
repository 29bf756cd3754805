# One node with passwords and ACLs. It does the job of a Compose file with ZooKeeper and an authorizer.
#
#   export KAFKA_ADMIN_PASSWORD=…
#   docker compose -f deploy/authorizer.yml up --detach
#
# Log in as admin, with SASL/PLAIN at localhost:9092 or in the console at http://localhost:8080, and add SCRAM users and ACLs.
# Connections are not encrypted. For TLS or three nodes, see `brolga secure` in docs/operate/security.md.

x-admin: &admin >-
  org.apache.kafka.common.security.plain.PlainLoginModule required
  username="admin" password="${KAFKA_ADMIN_PASSWORD:?choose a password}" user_admin="${KAFKA_ADMIN_PASSWORD}";
x-scram: &scram org.apache.kafka.common.security.scram.ScramLoginModule required;

services:
  kafka:
    image: brolga/brolga
    hostname: kafka
    stop_grace_period: 5m
    ports:
      - "127.0.0.1:9092:9092"
      - "127.0.0.1:8080:8080"
    environment:
      # These four and the CONTROLLER listener replace KAFKA_ZOOKEEPER_CONNECT and the ZooKeeper service.
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_NODE_ID: 1
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER

      KAFKA_LISTENERS: EXTERNAL://:9092,INTERNAL://:19092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: EXTERNAL://localhost:9092,INTERNAL://kafka:19092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: EXTERNAL:SASL_PLAINTEXT,INTERNAL:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL

      KAFKA_SASL_ENABLED_MECHANISMS: PLAIN,SCRAM-SHA-256,SCRAM-SHA-512
      KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: PLAIN
      KAFKA_SASL_MECHANISM_CONTROLLER_PROTOCOL: PLAIN
      KAFKA_LISTENER_NAME_CONTROLLER_SASL_ENABLED_MECHANISMS: PLAIN
      KAFKA_LISTENER_NAME_CONTROLLER_PLAIN_SASL_JAAS_CONFIG: *admin
      KAFKA_LISTENER_NAME_INTERNAL_PLAIN_SASL_JAAS_CONFIG: *admin
      KAFKA_LISTENER_NAME_INTERNAL_SCRAM___SHA___256_SASL_JAAS_CONFIG: *scram
      KAFKA_LISTENER_NAME_INTERNAL_SCRAM___SHA___512_SASL_JAAS_CONFIG: *scram
      KAFKA_LISTENER_NAME_EXTERNAL_PLAIN_SASL_JAAS_CONFIG: *admin
      KAFKA_LISTENER_NAME_EXTERNAL_SCRAM___SHA___256_SASL_JAAS_CONFIG: *scram
      KAFKA_LISTENER_NAME_EXTERNAL_SCRAM___SHA___512_SASL_JAAS_CONFIG: *scram

      KAFKA_AUTHORIZER_CLASS_NAME: org.apache.kafka.metadata.authorizer.StandardAuthorizer
      KAFKA_SUPER_USERS: User:admin

      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: 1
      KAFKA_SHARE_COORDINATOR_STATE_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_SHARE_COORDINATOR_STATE_TOPIC_MIN_ISR: 1
    volumes:
      - data:/var/lib/kafka/data

volumes:
  data:
