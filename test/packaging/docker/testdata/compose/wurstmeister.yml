# wurstmeister style: host names instead of listeners, a topic created at startup, and a
# mounted Docker socket that the image's user cannot read.
version: "2"

services:
  zookeeper:
    image: brolga/brolga
    ports:
      - "2181:2181"

  kafka:
    image: brolga/brolga
    ports:
      - "9092:9092"
    environment:
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_ADVERTISED_HOST_NAME: localhost
      KAFKA_CREATE_TOPICS: "test:1:1"
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock
