"""A librdkafka member of a KIP-848 consumer group. See members.go for the output format."""

import sys
import time

from confluent_kafka import Consumer, KafkaException, TopicPartition

bootstrap, topic, group = sys.argv[1:]
consumer = Consumer(
    {
        "bootstrap.servers": bootstrap,
        "group.id": group,
        "group.protocol": "consumer",
        "enable.auto.commit": False,
        "auto.offset.reset": "earliest",
        "topic.metadata.refresh.interval.ms": 5000,
        "reconnect.backoff.max.ms": 500,
    }
)
consumer.subscribe([topic])
while True:
    ends = {}
    for m in consumer.consume(num_messages=2000, timeout=0.5):
        if m.error() is None:
            ends[m.partition()] = m.offset() + 1
    for partition, offset in ends.items():
        print("?", partition, offset, time.time_ns(), flush=True)
        outcome = "ok"
        try:
            done = consumer.commit(offsets=[TopicPartition(topic, partition, offset)], asynchronous=False)
            if any(p.error for p in done):
                outcome = "error"
        except KafkaException:
            outcome = "error"
        print(outcome, partition, offset, time.time_ns(), flush=True)
