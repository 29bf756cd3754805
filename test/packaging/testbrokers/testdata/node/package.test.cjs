const assert = require("node:assert/strict");
const { execFileSync } = require("node:child_process");
const { existsSync } = require("node:fs");
const { test } = require("node:test");
const { binaryPath, startBroker, UNLIMITED } = require("brolga");

test("a broker that is never stopped does not keep Node.js alive", () => {
  execFileSync(process.execPath, ["-e", 'require("brolga").startBroker().then((b) => b.clearFaults())'], { timeout: 60_000 });
});

test("topic configs", async () => {
  for (const topics of [{ c: { partitions: 2, "cleanup.policy": "compact", "retention.ms": "1d" } }, ["c:2:1:compact:retention.ms=1d"]]) {
    const broker = await startBroker({ topics, schemaRegistry: false });
    const topic = JSON.parse(execFileSync(binaryPath, ["topic", "describe", "c", "--json", "-b", broker.bootstrapServers]));
    await broker.stop();
    assert.equal(topic.partitionCount, 2);
    assert.deepEqual(topic.configs, { "cleanup.policy": "compact", "retention.ms": "86400000" });
  }
});

test("parallel brokers", async () => {
  const [seeded, bare] = await Promise.all([startBroker({ apply: "kafka.yaml" }), startBroker({ schemaRegistry: false })]);
  assert.deepEqual(await (await fetch(`${seeded.schemaRegistryUrl}/subjects`)).json(), ["orders-value"]);
  assert.equal(bare.schemaRegistryUrl, undefined);
  await Promise.all([seeded.stop(), bare[Symbol.asyncDispose]()]);
  assert.ok(!existsSync(seeded.dataDir) && !existsSync(bare.dataDir));
  await bare.stop();
  await assert.rejects(bare.clearFaults(), /stopped/);
});

test("a failed start has the broker's message", async () => {
  await assert.rejects(startBroker({ config: { "num.partitions": "many" } }), /Invalid value many/);
  await assert.rejects(startBroker({ topics: { orders: 0 } }), /Invalid topic orders/);
  await assert.rejects(startBroker({ topic: "orders" }), /unknown options: topic/);
});

test("faults", async (t) => {
  const broker = await startBroker();
  t.after(() => broker.stop());
  await assert.rejects(broker.inject({ api: "Produce", delay: 1 }), /unknown field/);
  const faults = await Promise.all([3, Infinity].map((count) => broker.inject({ api: "Produce", error: 19, count })));
  const remaining = () => Promise.all(faults.map((fault) => fault.remaining()));
  assert.deepEqual(await remaining(), [3, UNLIMITED]);
  await faults[0].remove();
  assert.deepEqual(await remaining(), [0, UNLIMITED]);
  await broker.clearFaults();
  assert.deepEqual(await remaining(), [0, 0]);
});
