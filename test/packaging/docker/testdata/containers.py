"""Starts the image with the Python Testcontainers Kafka module in each mode, produces and
consumes a record, and prints one line per mode."""

import sys

from confluent_kafka import Consumer, Producer
from testcontainers.kafka import KafkaContainer


def there_and_back(mode, kafka):
    with kafka:
        servers = kafka.get_bootstrap_server()
        producer = Producer({"bootstrap.servers": servers})
        producer.produce("t", mode)
        if producer.flush(30):
            sys.exit(f"{mode}: failed to produce the record")
        consumer = Consumer({"bootstrap.servers": servers, "group.id": mode, "auto.offset.reset": "earliest"})
        consumer.subscribe(["t"])
        message = consumer.poll(30)
        print(mode, message.value().decode() if message else "nothing", flush=True)
        consumer.close()


image = sys.argv[1] + ":7.6.0"
for mode, kafka in [
    ("ZooKeeper", KafkaContainer(image)),
    ("KRaft", KafkaContainer(image).with_kraft()),
]:
    there_and_back(mode, kafka)
