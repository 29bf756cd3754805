"""Members of a share group, each on a thread: ordered_workers.py ADDRESS GROUP TOPIC WORKERS JOB_MS RELEASE_PERCENT

See orderedWorkers in share_order_test.go for the output.
"""

import os
import random
import sys
import threading
import time

from confluent_kafka import AcknowledgeType, KafkaException, ShareConsumer

address, group, topic = sys.argv[1:4]
workers, job_ms, release_percent = map(int, sys.argv[4:7])


def report(event, worker, record):
    os.write(1, f"{event} {worker} {record.offset()} {time.time_ns() // 1000}\n".encode())


def work(worker):
    with ShareConsumer({"bootstrap.servers": address, "group.id": group, "share.acknowledgement.mode": "explicit"}) as consumer:
        consumer.subscribe([topic])
        while True:
            try:
                records = [record for record in consumer.poll(1) if not record.error()]
                for record in records:
                    report("received", worker, record)
                for record in records:
                    time.sleep(job_ms / 1000)
                    accept = random.randrange(100) >= release_percent
                    if accept:
                        report("accepting", worker, record)
                    consumer.acknowledge(record, AcknowledgeType.ACCEPT if accept else AcknowledgeType.RELEASE)
                if records:
                    consumer.commit_sync()
            except KafkaException as e:
                print(e, file=sys.stderr)


for number in range(workers):
    threading.Thread(target=work, args=(number,)).start()
