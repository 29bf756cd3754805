# Three combined broker and controller nodes, with the console at http://localhost:8080 and the HTTP proxy at http://localhost:8082.
# This cluster does not share data with the one in docker-compose.yml.
#
#   docker compose -f docker-compose-multiple-kafka.yml up --detach

services:
  kafka1:
    image: brolga/brolga
    build: .
    pull_policy: never # the image is not published; the first start builds it
    hostname: kafka1
    stop_grace_period: 5m
    container_name: kafka1
    ports:
      - "${DOCKER_HOST_IP:-127.0.0.1}:9092:9092"
      - "${DOCKER_HOST_IP:-127.0.0.1}:8080:8080"
      - "${DOCKER_HOST_IP:-127.0.0.1}:${BROLGA_HTTP_PROXY_PORT:-8082}:8082"
    environment:
      CLUSTER_ID: Zg7nR3vXQ0a5wBfK1mPd8A
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_NODE_ID: 1
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka1:29093,2@kafka2:29093,3@kafka3:29093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: LISTENER_DOCKER_INTERNAL://:19092,LISTENER_DOCKER_EXTERNAL://:9092,CONTROLLER://:29093
      KAFKA_ADVERTISED_LISTENERS: LISTENER_DOCKER_INTERNAL://kafka1:19092,LISTENER_DOCKER_EXTERNAL://${DOCKER_HOST_IP:-127.0.0.1}:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: LISTENER_DOCKER_INTERNAL:PLAINTEXT,LISTENER_DOCKER_EXTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: LISTENER_DOCKER_INTERNAL
      KAFKA_LOG_DIRS: /var/lib/kafka/data/three-brokers/kafka1
      KAFKA_HTTP_PROXY_LISTENER: http://0.0.0.0:8082
      KAFKA_SCHEMA_REGISTRY_LISTENER: http://0.0.0.0:8081 # deploy/schema-registry.yml publishes the port
    volumes:
      - kafka:/var/lib/kafka/data

  kafka2:
    image: brolga/brolga
    build: .
    pull_policy: never
    hostname: kafka2
    stop_grace_period: 5m
    container_name: kafka2
    ports:
      - "${DOCKER_HOST_IP:-127.0.0.1}:9093:9093"
    environment:
      CLUSTER_ID: Zg7nR3vXQ0a5wBfK1mPd8A
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_NODE_ID: 2
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka1:29093,2@kafka2:29093,3@kafka3:29093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: LISTENER_DOCKER_INTERNAL://:19093,LISTENER_DOCKER_EXTERNAL://:9093,CONTROLLER://:29093
      KAFKA_ADVERTISED_LISTENERS: LISTENER_DOCKER_INTERNAL://kafka2:19093,LISTENER_DOCKER_EXTERNAL://${DOCKER_HOST_IP:-127.0.0.1}:9093
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: LISTENER_DOCKER_INTERNAL:PLAINTEXT,LISTENER_DOCKER_EXTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: LISTENER_DOCKER_INTERNAL
      KAFKA_LOG_DIRS: /var/lib/kafka/data/three-brokers/kafka2
      KAFKA_HTTP_PROXY_LISTENER: http://0.0.0.0:8082
      KAFKA_SCHEMA_REGISTRY_LISTENER: http://0.0.0.0:8081
    volumes:
      - kafka:/var/lib/kafka/data

  kafka3:
    image: brolga/brolga
    build: .
    pull_policy: never
    hostname: kafka3
    stop_grace_period: 5m
    container_name: kafka3
    ports:
      - "${DOCKER_HOST_IP:-127.0.0.1}:9094:9094"
    environment:
      CLUSTER_ID: Zg7nR3vXQ0a5wBfK1mPd8A
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_NODE_ID: 3
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka1:29093,2@kafka2:29093,3@kafka3:29093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: LISTENER_DOCKER_INTERNAL://:19094,LISTENER_DOCKER_EXTERNAL://:9094,CONTROLLER://:29093
      KAFKA_ADVERTISED_LISTENERS: LISTENER_DOCKER_INTERNAL://kafka3:19094,LISTENER_DOCKER_EXTERNAL://${DOCKER_HOST_IP:-127.0.0.1}:9094
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: LISTENER_DOCKER_INTERNAL:PLAINTEXT,LISTENER_DOCKER_EXTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: LISTENER_DOCKER_INTERNAL
      KAFKA_LOG_DIRS: /var/lib/kafka/data/three-brokers/kafka3
      KAFKA_HTTP_PROXY_LISTENER: http://0.0.0.0:8082
      KAFKA_SCHEMA_REGISTRY_LISTENER: http://0.0.0.0:8081
    volumes:
      - kafka:/var/lib/kafka/data

volumes:
  kafka: # one directory per broker, plus one for docker-compose.yml
