"""Runs the examples of docs/use/share-groups.md with two workers: share_guide.py ADDRESS PRODUCER_CODE WORKER_CODE JOBS

JOBS is a list of durations in milliseconds, separated by spaces.
"""

import sys
import threading
import time

from confluent_kafka import AcknowledgeType, Producer, ShareConsumer  # noqa: F401 (the examples use them)

config = {"bootstrap.servers": sys.argv[1]}
producing, working, jobs = sys.argv[2:5]


def resize(record):
    time.sleep(int(record.value()) / 1000)
    sys.stdout.write(f"ran {record.offset()}\n")
    sys.stdout.flush()


exec(producing)
producer.list_topics("images")
for job in jobs.split():
    producer.produce("images", job)
producer.flush()
threading.Thread(target=exec, args=(working, globals(), {}), daemon=True).start()
exec(working)
