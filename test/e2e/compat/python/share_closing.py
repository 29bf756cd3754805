"""A share group member that ends while it holds a record: share_closing.py ADDRESS GROUP TOPIC

Like ShareWorker.java, it releases the records with the value "release", holds the first other one, and closes at the end of its input.
"""

import sys

from confluent_kafka import AcknowledgeType, ShareConsumer

address, group, topic = sys.argv[1:]
with ShareConsumer({"bootstrap.servers": address, "group.id": group, "share.acknowledgement.mode": "explicit"}) as consumer:
    consumer.subscribe([topic])
    holds = False
    while not holds:
        for record in consumer.poll(0.1):
            if record.error():
                continue
            print("record", record.partition(), record.offset(), record.delivery_count(), record.value().decode(), sep="\t", flush=True)
            if record.value() == b"release":
                consumer.acknowledge(record, AcknowledgeType.RELEASE)
            else:
                holds = True
        consumer.commit_sync()
    sys.stdin.read()
