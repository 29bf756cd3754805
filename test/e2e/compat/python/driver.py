"""Test driver for librdkafka's Python binding.

test/framework/harness/driver.go describes the commands and the record format.
"""

import base64
import sys
import threading

import admin
import relay
from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Producer, TopicPartition


def encode(b):
    return "-" if b is None else base64.b64encode(b).decode()


def decode(s):
    return None if s == "-" else base64.b64decode(s)


def show(m):
    headers = ";".join(f"{k}={encode(v)}" for k, v in m.headers() or [])
    fields = [m.topic(), m.partition(), m.offset(), m.timestamp()[1], encode(m.key()), encode(m.value()), headers]
    return "\t".join(str(f) for f in fields)


def say(line):
    print(line, flush=True)


def produce(conf, targets):
    lines = [line.rstrip("\n") for line in sys.stdin]
    for target in targets:
        topic, codec = target.split(":")
        producer = Producer({**conf, "compression.type": codec, "linger.ms": 20})

        def delivered(err, m):
            say(f"error\t{err.name()}\t{err.str()}" if err else f"{m.topic()}\t{m.partition()}\t{m.offset()}")

        for line in lines:
            partition, timestamp, key, value, headers = line.split("\t")
            args = {"on_delivery": delivered}
            if int(partition) >= 0:
                args["partition"] = int(partition)
            if int(timestamp) >= 0:
                args["timestamp"] = int(timestamp)
            if headers:
                args["headers"] = [(k, decode(v)) for k, v in (h.split("=", 1) for h in headers.split(";"))]
            producer.produce(topic, value=decode(value), key=decode(key), **args)
        if producer.flush(60) > 0:
            sys.exit("not all records were delivered")


def send(conf, rest):
    producer = Producer({**conf, "enable.idempotence": True})
    for line in sys.stdin:
        producer.produce(rest[0], line.rstrip("\n"), on_delivery=lambda err, m: say(err or m.offset()))
        producer.flush(60)


def poll(consumer, seconds):
    m = consumer.poll(seconds)
    if m is None:
        return None
    if m.error():
        if m.error().code() in (KafkaError._PARTITION_EOF, KafkaError._TRANSPORT, KafkaError._ALL_BROKERS_DOWN):
            return None
        if m.error().code() == KafkaError.UNKNOWN_TOPIC_OR_PART:  # librdkafka keeps retrying
            say("waiting\t" + m.error().str())
            return None
        sys.exit(str(m.error()))
    return m


def consume(conf, rest):
    count, group, topics = int(rest[0]), rest[1], rest[2:]
    consumer = Consumer({"auto.offset.reset": "earliest", **conf, "group.id": "none" if group == "-" else group})
    if group == "-":
        everything = []
        for topic in topics:
            known = consumer.list_topics(topic, 30).topics[topic].partitions
            everything += [TopicPartition(topic, p, OFFSET_BEGINNING) for p in known]
        consumer.assign(everything)
    else:
        consumer.subscribe(topics)
    while count > 0:
        m = poll(consumer, 1)
        if m is not None:
            say(show(m))
            count -= 1
    if group != "-":
        consumer.commit(asynchronous=False)
    consumer.close()


def transform(conf, rest):
    count, group, source, target, transactional_id = int(rest[0]), *rest[1:]
    consumer = Consumer({**conf, "group.id": group, "auto.offset.reset": "earliest", "enable.auto.commit": False,
                         "isolation.level": "read_committed"})
    consumer.subscribe([source])
    producer = Producer({**conf, "transactional.id": transactional_id})
    producer.init_transactions(30)
    while count > 0:
        messages = [m for m in (poll(consumer, 1) for _ in range(min(count, 5))) if m is not None]
        if not messages:
            continue
        for commit in (False, True):
            producer.begin_transaction()
            for m in messages:
                producer.produce(target, value=m.value() if commit else b"aborted", key=m.key(), partition=m.partition())
            offsets = [TopicPartition(m.topic(), m.partition(), m.offset() + 1) for m in messages]
            producer.send_offsets_to_transaction(offsets, consumer.consumer_group_metadata(), 30)
            if commit:
                producer.commit_transaction(30)
            else:
                producer.flush()
                producer.abort_transaction(30)
        count -= len(messages)
    consumer.close()


def join(conf, rest):
    closed = threading.Event()
    threading.Thread(target=lambda: (sys.stdin.read(), closed.set()), daemon=True).start()
    consumer = Consumer({"auto.offset.reset": "earliest", **conf, "group.id": rest[0]})

    def names(partitions):
        return ",".join(sorted(f"{p.topic}-{p.partition}" for p in partitions))

    # With the consumer protocol (KIP-848) and cooperative assignors, the callbacks receive incremental changes.
    steps = conf.get("group.protocol") == "consumer" or conf.get("partition.assignment.strategy") == "cooperative-sticky"

    def assigned(c, partitions):
        c.incremental_assign(partitions) if steps else c.assign(partitions)
        say(f"assigned\t{names(c.assignment())}")

    def revoked(c, partitions):
        c.incremental_unassign(partitions) if steps else c.unassign()
        say(f"revoked\t{names(partitions)}")
        if steps and not closed.is_set():
            say(f"assigned\t{names(c.assignment())}")

    consumer.subscribe(rest[1:], on_assign=assigned, on_revoke=revoked)
    while not closed.is_set():
        m = poll(consumer, 0.05)
        if m is not None:
            say(f"record\t{show(m)}")
    consumer.close()


def main():
    command, bootstrap, *args = sys.argv[1:]
    conf, rest = {"bootstrap.servers": bootstrap}, []
    while args:
        arg = args.pop(0)
        if arg == "-P":
            key, value = args.pop(0).split("=", 1)
            conf[key] = value
        else:
            rest.append(arg)
    commands = {"produce": produce, "send": send, "consume": consume, "join": join, "transform": transform, "admin": admin.run,
                "relay": relay.run}
    commands[command](conf, rest)


main()
