"""The scenarios that the three packages share. Keep scenarios.test.cjs and ScenariosTest.java the same."""

import json
import socket
import urllib.error
import urllib.request

import pytest
from brolga import Broker, BrokerError
from confluent_kafka import Consumer, Producer, TopicPartition


def produce(broker, value):
    errors = []
    producer = Producer({"bootstrap.servers": broker.bootstrap_servers, "acks": "all", "enable.idempotence": True})
    producer.produce("orders", value, on_delivery=lambda error, _: errors.append(error))
    assert (producer.flush(60), errors) == (0, [None])


def consume(broker, count):
    consumer = Consumer({"bootstrap.servers": broker.bootstrap_servers, "group.id": "g", "enable.auto.commit": False})
    consumer.assign([TopicPartition("orders", 0, 0)])
    values = [message.value().decode() for message in consumer.consume(count, 60)]
    consumer.close()
    return values


def subjects(url):
    with urllib.request.urlopen(url + "/subjects") as response:
        return json.load(response)


def assert_refuses(address):
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(address.split(":"))


@pytest.mark.brolga(apply="production.yaml", max_replication_factor=1)
def test_outage(brolga):
    produce(brolga, "a")
    brolga.stop_nodes()
    assert_refuses(brolga.bootstrap_servers)
    with pytest.raises(ValueError, match="node 1 is already stopped"):
        brolga.stop_nodes(1)
    with pytest.raises(ValueError, match="invalid node 2"):
        brolga.start_nodes(2)
    fault = brolga.inject("Produce", error="NOT_ENOUGH_REPLICAS")
    brolga.start_nodes()
    produce(brolga, "b")
    assert fault.hits == 1
    brolga.restart_nodes()
    assert consume(brolga, 2) == ["a", "b"]
    assert subjects(brolga.schema_registry_url) == ["orders-value"]


@pytest.mark.brolga(apply="production.yaml", nodes=3)
def test_three_nodes(brolga):
    produce(brolga, "a")
    brolga.stop_nodes(1)
    assert_refuses(brolga.bootstrap_servers.split(",")[0])
    produce(brolga, "b")
    assert subjects(brolga.schema_registry_url.split(",")[1]) == ["orders-value"]
    brolga.start_nodes(1)
    assert consume(brolga, 2) == ["a", "b"]


def test_registry_fault(brolga):
    fault = brolga.inject("SchemaRegistry", error=503)
    with pytest.raises(urllib.error.HTTPError, match="503"):
        subjects(brolga.schema_registry_url)
    assert (subjects(brolga.schema_registry_url), fault.hits) == ([], 1)


def test_production_file_needs_the_cap():
    with pytest.raises(BrokerError, match="replication factor of 3"):
        Broker(apply="production.yaml")
