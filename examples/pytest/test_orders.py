import pytest
from confluent_kafka import Consumer, Producer


def test_an_order_reaches_the_kitchen(brolga):
    config = {"bootstrap.servers": brolga["bootstrapServers"]}
    producer = Producer(config)
    producer.produce("orders", b"pizza")
    assert producer.flush(60) == 0

    consumer = Consumer({**config, "group.id": "kitchen", "auto.offset.reset": "earliest"})
    try:
        consumer.subscribe(["orders"])
        assert consumer.poll(60).value() == b"pizza"
    finally:
        consumer.close()


@pytest.mark.parametrize("brolga", [{"num.partitions": 3}], indirect=True)
def test_new_topics_have_three_partitions(brolga):
    producer = Producer({"bootstrap.servers": brolga["bootstrapServers"]})
    producer.produce("orders", b"pizza")
    assert producer.flush(60) == 0
    assert len(producer.list_topics("orders", timeout=60).topics["orders"].partitions) == 3
