"""The jobs that librdkafka and DuckDB do for comparison: peers.py JOB ARGUMENT..."""
import sys
from collections.abc import Callable


def create_topics(brokers: str, prefix: str, count: str) -> None:
    """Validates topics and then creates them, as brolga apply does."""
    from confluent_kafka.admin import AdminClient, NewTopic
    admin = AdminClient({"bootstrap.servers": brokers})
    topics = [NewTopic(f"{prefix}{i}", 1) for i in range(int(count))]
    for validate in (True, False):
        for result in admin.create_topics(topics, validate_only=validate).values():
            result.result()


def follow(brokers: str, prefix: str, count: str, last: str) -> None:
    """Follows topics of one partition. kcat reads several topics only as a member of a group."""
    from confluent_kafka import OFFSET_BEGINNING, Consumer, TopicPartition
    consumer = Consumer({"bootstrap.servers": brokers, "group.id": "unused", "enable.auto.commit": False})
    topics = [f"{prefix}{i}" for i in range(int(count))] + [last]
    consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING) for topic in topics])
    while True:
        if (record := consumer.poll(1)) and not record.error():
            print(record.value().decode(), flush=True)


def to_parquet(source: str, destination: str) -> None:
    """Converts JSON lines to a Parquet file with the compression of brolga's tables."""
    import duckdb
    rows = duckdb.execute(f"COPY (FROM read_json('{source}')) TO '{destination}' (FORMAT parquet, COMPRESSION zstd)").fetchone()[0]
    print(f"{rows} rows")


JOBS: dict[str, Callable[..., None]] = {"create_topics": create_topics, "follow": follow, "to_parquet": to_parquet}
JOBS[sys.argv[1]](*sys.argv[2:])
