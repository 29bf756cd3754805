// The scenarios that the three packages share. Keep test_scenarios.py and ScenariosTest.java the same.
const assert = require("node:assert/strict");
const { execFileSync } = require("node:child_process");
const { once } = require("node:events");
const { connect } = require("node:net");
const { test } = require("node:test");
const { binaryPath, startBroker } = require("brolga");
const { Kafka, logLevel } = require("kafkajs");

async function start(t, options) {
  const broker = await startBroker(options);
  t.after(() => broker.stop());
  return broker;
}

async function produce(broker, value) {
  const producer = new Kafka({ brokers: broker.brokers, logLevel: logLevel.NOTHING, retry: { retries: 10 } }).producer();
  await producer.connect();
  await producer.send({ topic: "orders", acks: -1, messages: [{ value }] });
  await producer.disconnect();
}

function consume(broker, count) {
  const args = ["kafka-console-consumer", "--bootstrap-server", broker.bootstrapServers, "--topic", "orders", "--partition", "0"];
  return execFileSync(binaryPath, [...args, "--offset", "0", "--max-messages", count], { encoding: "utf8" }).trim().split("\n");
}

const subjects = async (url) => (await fetch(`${url}/subjects`)).json();
const assertRefuses = (address) => assert.rejects(once(connect(...address.split(":").reverse()), "connect"), /ECONNREFUSED/);

test("outage", async (t) => {
  const broker = await start(t, { apply: "production.yaml", maxReplicationFactor: 1 });
  await produce(broker, "a");
  await broker.stopNodes();
  await assertRefuses(broker.bootstrapServers);
  await assert.rejects(broker.stopNodes(1), /node 1 is already stopped/);
  await assert.rejects(broker.startNodes(2), /invalid node 2/);
  const fault = await broker.inject({ api: "Produce", error: "NOT_ENOUGH_REPLICAS" });
  await broker.startNodes();
  await produce(broker, "b");
  assert.equal(await fault.hits(), 1);
  await broker.restartNodes();
  assert.deepEqual(consume(broker, 2), ["a", "b"]);
  assert.deepEqual(await subjects(broker.schemaRegistryUrl), ["orders-value"]);
});

test("three nodes", async (t) => {
  const broker = await start(t, { apply: "production.yaml", nodes: 3 });
  await produce(broker, "a");
  await broker.stopNodes(1);
  await assertRefuses(broker.brokers[0]);
  await produce(broker, "b");
  assert.deepEqual(await subjects(broker.schemaRegistryUrl.split(",")[1]), ["orders-value"]);
  await broker.startNodes(1);
  assert.deepEqual(consume(broker, 2), ["a", "b"]);
});

test("registry fault", async (t) => {
  const broker = await start(t);
  const fault = await broker.inject({ api: "SchemaRegistry", error: 503 });
  assert.equal((await fetch(`${broker.schemaRegistryUrl}/subjects`)).status, 503);
  assert.deepEqual([await subjects(broker.schemaRegistryUrl), await fault.hits()], [[], 1]);
});

test("a production file needs the cap", async () => {
  await assert.rejects(startBroker({ apply: "production.yaml" }), /replication factor of 3/);
});
