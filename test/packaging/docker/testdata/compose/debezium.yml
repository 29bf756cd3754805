# Debezium tutorial style: no advertised address, and no variables for ZooKeeper.
services:
  zookeeper:
    image: brolga/brolga
    ports:
      - "2181:2181"
      - "2888:2888"
      - "3888:3888"

  kafka:
    image: brolga/brolga
    ports:
      - "9092:9092"
    links:
      - zookeeper
    environment:
      - ZOOKEEPER_CONNECT=zookeeper:2181
