"""A share group member: share_worker.py ADDRESS GROUP TOPIC

A record's value is "needs PATH". Like ShareWorker.java, the member releases the record while that file exists, and accepts it otherwise.
It rejects a record whose value is "reject".
"""

import os
import sys

from confluent_kafka import AcknowledgeType, ShareConsumer

address, group, topic = sys.argv[1:]
with ShareConsumer({"bootstrap.servers": address, "group.id": group, "share.acknowledgement.mode": "explicit"}) as consumer:
    consumer.subscribe([topic])
    while True:
        for record in consumer.poll(0.1):
            if record.error():
                continue
            if record.value() == b"reject":
                consumer.acknowledge(record, AcknowledgeType.REJECT)
                continue
            down = os.path.exists(record.value().decode().removeprefix("needs "))
            print("released" if down else "processed", record.offset(), sep="\t", flush=True)
            consumer.acknowledge(record, AcknowledgeType.RELEASE if down else AcknowledgeType.ACCEPT)
        consumer.commit_sync()
