"""Copies records in transactions with librdkafka, tolerating broker failures.

test/framework/harness/driver.go describes the command. Errors are handled as librdkafka's
documentation recommends: by retrying, aborting or creating a new producer.
"""

import sys
import threading

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaException, Producer, TopicPartition

LIMIT = 15  # timeout per call, in seconds


def patiently(call, *args):
    """Retries a call for as long as librdkafka reports a retriable error."""
    while True:
        try:
            return call(*args)
        except KafkaException as e:
            if not e.args[0].retriable():
                raise
            print("again:", e, file=sys.stderr)


def rewind(consumer):
    """Rewinds to the offsets of the last committed transaction."""
    for p in patiently(consumer.committed, consumer.assignment(), LIMIT):
        if p.offset < 0:
            p.offset = OFFSET_BEGINNING
        consumer.seek(p)


def transaction(producer, consumer, messages, target, commit):
    producer.begin_transaction()
    for m in messages:
        producer.produce(target, value=m.value() if commit else b"aborted", key=m.key(), partition=m.partition())
    if not commit:
        producer.flush(LIMIT)
        patiently(producer.abort_transaction, LIMIT)
        return
    offsets = {(m.topic(), m.partition()): m.offset() + 1 for m in messages}
    positions = [TopicPartition(t, p, o) for (t, p), o in offsets.items()]
    patiently(producer.send_offsets_to_transaction, positions, consumer.consumer_group_metadata(), LIMIT)
    patiently(producer.commit_transaction, LIMIT)


def run(conf, rest):
    group, source, target, transactional_id = rest
    ended = threading.Event()
    threading.Thread(target=lambda: (sys.stdin.read(), ended.set()), daemon=True).start()
    consumer = Consumer({**conf, "group.id": group, "auto.offset.reset": "earliest", "enable.auto.commit": False,
                         "isolation.level": "read_committed"})
    consumer.subscribe([source])
    producer = None
    while not ended.is_set():
        if producer is None:
            producer = Producer({**conf, "transactional.id": transactional_id})
            patiently(producer.init_transactions, LIMIT)
            rewind(consumer)
        messages = [m for m in consumer.consume(100, 0.1) if not m.error()]
        if not messages:
            continue
        try:
            transaction(producer, consumer, messages, target, False)
            transaction(producer, consumer, messages, target, True)
        except KafkaException as e:
            print("failed:", e, file=sys.stderr)
            if not e.args[0].txn_requires_abort():
                producer = None
                continue
            patiently(producer.abort_transaction, LIMIT)
            rewind(consumer)
    consumer.close()
