"""Produces and consumes records with librdkafka and prints the seconds per million records for each.

rdkafka.py BOOTSTRAP TOPIC RECORDS SIZE
"""

import sys
import time

from confluent_kafka import Consumer, Producer


def produce(bootstrap, topic, records, size):
    producer = Producer({"bootstrap.servers": bootstrap, "acks": 1, "queue.buffering.max.messages": 1000000})
    value, failed = bytes(size), []

    def on_delivery(error, _):
        if error:
            failed.append(error)

    begin = time.monotonic()
    for _ in range(records):
        while True:
            try:
                producer.produce(topic, value, on_delivery=on_delivery)
                break
            except BufferError:
                producer.poll(0.01)
        producer.poll(0)
    left = producer.flush(60)
    if failed or left:
        sys.exit(f"{len(failed)} records failed and {left} are still queued: {failed[:1]}")
    return time.monotonic() - begin


def consume(bootstrap, topic, records):
    # By default, librdkafka pauses fetching for a second once 100,000 records are queued,
    # which penalizes a faster broker.
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": f"rdkafka-{time.time_ns()}",
                         "auto.offset.reset": "earliest", "fetch.queue.backoff.ms": 10})
    consumer.subscribe([topic])
    count, begin, deadline = 0, None, time.monotonic() + 60
    while count < records:
        batch = consumer.consume(min(10000, records - count), 1)  # asking for more would block for a second
        if batch and begin is None:
            begin = time.monotonic()  # exclude the time to join the group
        count += sum(1 for message in batch if not message.error())
        if time.monotonic() > deadline:
            sys.exit(f"received only {count} of {records} records")
    consumer.close()
    return time.monotonic() - begin


if __name__ == "__main__":
    bootstrap, topic, records, size = sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4])
    for seconds in (produce(bootstrap, topic, records, size), consume(bootstrap, topic, records)):
        print(seconds / records * 1e6)
