# Bitnami style: clients authenticate with SCRAM over TLS, and controllers with PLAIN.
services:
  broker:
    image: brolga/brolga
    hostname: broker
    environment:
      - KAFKA_CFG_NODE_ID=0
      - KAFKA_CFG_PROCESS_ROLES=controller,broker
      - KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=0@broker:9093
      - KAFKA_CFG_CONTROLLER_LISTENER_NAMES=CONTROLLER
      - KAFKA_CFG_LISTENERS=SASL_SSL://:9092,CONTROLLER://:9093
      - KAFKA_CFG_ADVERTISED_LISTENERS=SASL_SSL://broker:9092
      - KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:SASL_PLAINTEXT,SASL_SSL:SASL_SSL
      - KAFKA_CFG_INTER_BROKER_LISTENER_NAME=SASL_SSL
      - KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL=SCRAM-SHA-256
      - KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL=PLAIN
      - KAFKA_CLIENT_LISTENER_NAME=SASL_SSL
      - KAFKA_CLIENT_USERS=alice,bob
      - KAFKA_CLIENT_PASSWORDS=alice-secret,bob-secret
      - KAFKA_INTER_BROKER_USER=node
      - KAFKA_INTER_BROKER_PASSWORD=node-secret
      - KAFKA_CONTROLLER_USER=controller
      - KAFKA_CONTROLLER_PASSWORD=controller-secret
      - KAFKA_CERTIFICATE_PASSWORD=secret
      - KAFKA_TLS_TYPE=JKS
      - KAFKA_TLS_CLIENT_AUTH=none
      - BROLGA_TOPICS=orders:2
    volumes:
      - ${SECRETS}/bitnami:/bitnami/kafka/config/certs:ro
      - ${SECRETS}:/etc/kafka/secrets:ro
