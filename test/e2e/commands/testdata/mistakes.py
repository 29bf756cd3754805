"""Makes the mistakes in docs/reference/client-errors.md, and prints the errors."""

import os
import time
from contextlib import closing, contextmanager

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

TIMEOUT = 60
PLAIN = {"bootstrap.servers": os.environ["BROLGA_BOOTSTRAP_SERVER"]}
ALICE = {
    "bootstrap.servers": os.environ["SASL"],
    "security.protocol": "SASL_PLAINTEXT",
    "sasl.mechanism": "SCRAM-SHA-512",
    "sasl.username": "alice",
    "sasl.password": "secret",
}


@contextmanager
def report():
    try:
        yield
    except KafkaException as error:
        print(error)
    else:
        raise AssertionError("the mistake caused no error")


def produce(config, topic="orders", value="tea", **options):
    producer = Producer(config | {"error_cb": print})
    producer.produce(topic, value, on_delivery=lambda error, _: print(error), **options)
    producer.flush()


def consumer(config, group):
    return closing(Consumer(config | {"group.id": group}))


produce({"bootstrap.servers": "127.0.0.1:1", "delivery.timeout.ms": 3000})
Producer(ALICE | {"sasl.password": "wrong", "error_cb": print}).poll(TIMEOUT)
produce(ALICE)
produce(PLAIN | {"message.max.bytes": 5_000_000}, value="x" * 2_000_000)
produce(PLAIN, topic="compacted")
produce(PLAIN, timestamp=time.time_ns() // 1000)

with report():
    first = Producer(PLAIN | {"transactional.id": "shared"})
    first.init_transactions()
    first.begin_transaction()
    first.produce("orders", "tea")
    first.flush()
    Producer(PLAIN | {"transactional.id": "shared"}).init_transactions()
    first.commit_transaction()

with consumer(ALICE, "denied") as c:
    print(c.poll(TIMEOUT).error())
with consumer(PLAIN, "typo") as c:
    c.subscribe(["typo"])
    print(c.poll(TIMEOUT).error())
with consumer(PLAIN | {"auto.offset.reset": "error"}, "ahead") as c:
    c.assign([TopicPartition("orders", 0, 1000)])
    print(c.poll(TIMEOUT).error())
with consumer(PLAIN | {"auto.offset.reset": "earliest", "session.timeout.ms": 6000, "max.poll.interval.ms": 6000}, "slow") as c:
    c.subscribe(["orders"])
    c.poll(TIMEOUT)
    while c.memberid():
        time.sleep(0.1)
    print(c.poll(TIMEOUT).error())

admin = AdminClient(PLAIN)
for result in admin.create_topics([NewTopic("replicated", 1, 5), NewTopic("orders", 1, 1)]).values():
    with report():
        result.result()
