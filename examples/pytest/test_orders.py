import pytest
from confluent_kafka import Consumer, Producer


def test_an_order_reaches_the_kitchen(brolga):
    config = {"bootstrap.servers": brolga.bootstrap_servers}
    producer = Producer(config)
    producer.produce("orders", b"pizza")
    assert producer.flush(60) == 0

    consumer = Consumer({**config, "group.id": "kitchen", "auto.offset.reset": "earliest"})
    try:
        consumer.subscribe(["orders"])
        assert consumer.poll(60).value() == b"pizza"
    finally:
        consumer.close()


@pytest.mark.brolga(config={"num.partitions": 3})
def test_new_topics_have_three_partitions(brolga):
    producer = Producer({"bootstrap.servers": brolga.bootstrap_servers})
    producer.produce("orders", b"pizza")
    assert producer.flush(60) == 0
    assert len(producer.list_topics("orders", timeout=60).topics["orders"].partitions) == 3
