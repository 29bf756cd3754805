import json
import os
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import pytest
from brolga import UNLIMITED, Broker, BrokerError
from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, ConfigResource


@pytest.mark.parametrize(
    "topics", [{"c": {"partitions": 2, "cleanup.policy": "compact", "retention.ms": "1d"}}, ["c:2:1:compact:retention.ms=1d"]]
)
def test_topic_configs(topics):
    with Broker(topics=topics, schema_registry=False) as broker:
        admin = AdminClient({"bootstrap.servers": broker.bootstrap_servers})
        [described] = admin.describe_configs([ConfigResource("topic", "c")]).values()
        configs = described.result(60)
        assert [configs[key].value for key in ("cleanup.policy", "retention.ms")] == ["compact", "86400000"]
        assert len(admin.list_topics(timeout=60).topics["c"].partitions) == 2


@pytest.mark.brolga(topics={"payments": 3}, apply="kafka.yaml", schema_registry=False, config={"auto.create.topics.enable": False})
def test_seeding(brolga):
    topics = Producer({"bootstrap.servers": brolga.bootstrap_servers}).list_topics(timeout=60).topics
    assert [len(topics[name].partitions) for name in ("orders", "payments")] == [2, 3]
    with urllib.request.urlopen(brolga.schema_registry_url + "/subjects") as response:
        assert json.load(response) == ["orders-value"]


def test_a_failed_start_has_the_brokers_message():
    with pytest.raises(BrokerError, match="Invalid value many"):
        Broker(config={"num.partitions": "many"})


def test_parallel_brokers():
    with ThreadPoolExecutor() as pool:
        first, second = pool.map(lambda on: Broker(schema_registry=on), [True, False])
    with first, second:
        assert first.bootstrap_servers != second.bootstrap_servers
        assert first.schema_registry_url and second.schema_registry_url is None
    assert not os.path.exists(first.data_dir)
    first.stop()
    with pytest.raises(BrokerError, match="stopped"):
        first.clear_faults()


def test_faults(brolga_session):
    with pytest.raises(ValueError, match="unknown error"):
        brolga_session.inject("Produce", error="OOPS")
    errors = []
    with brolga_session.inject("Produce", error=87, client_id="a", partition=0, delay_ms=1, count=UNLIMITED) as fault:
        for client_id in "ab":
            producer = Producer({"bootstrap.servers": brolga_session.bootstrap_servers, "client.id": client_id})
            producer.produce("t", b"x", on_delivery=lambda error, _: errors.append(error.code() if error else 0))
            assert producer.flush(60) == 0
        assert fault.remaining == UNLIMITED
    assert (errors, fault.hits, fault.remaining) == ([87, 0], 1, 0)
