"""A producer that gets no response cannot know whether its record was written, so it sends the record again."""

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition


@pytest.mark.brolga(topics=["payments"])
@pytest.mark.parametrize("idempotent, copies", [(False, 2), (True, 1)])
def test_only_idempotence_prevents_a_duplicate(brolga, idempotent, copies):
    config = {"bootstrap.servers": brolga.bootstrap_servers}
    fault = brolga.inject("Produce", topic="payments", drop_response=True)

    producer = Producer({**config, "enable.idempotence": idempotent})
    producer.produce("payments", b"pay 10")
    assert producer.flush(60) == 0
    assert fault.hits == 1

    consumer = Consumer({**config, "group.id": "audit"})
    try:
        assert consumer.get_watermark_offsets(TopicPartition("payments", 0), timeout=60) == (0, copies)
    finally:
        consumer.close()
