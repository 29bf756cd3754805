# Publishes the schema registry of docker-compose.yml or docker-compose-multiple-kafka.yml at http://localhost:8081.
#
#   docker compose -f docker-compose.yml -f deploy/schema-registry.yml up --detach

services:
  kafka1:
    ports:
      - "${DOCKER_HOST_IP:-127.0.0.1}:${SCHEMA_REGISTRY_PORT:-8081}:8081"
