// A producer that gets no response cannot know whether its record was written, so it sends the record again.
import assert from "node:assert/strict";
import { test } from "node:test";
import { startBroker } from "brolga";
import { Kafka, logLevel, Partitioners } from "kafkajs";

async function copiesAfterALostResponse(t, { idempotent }) {
  const broker = await startBroker({ topics: ["payments"] });
  const kafka = new Kafka({ brokers: broker.brokers, logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ idempotent, createPartitioner: Partitioners.DefaultPartitioner });
  const admin = kafka.admin();
  t.after(async () => {
    await Promise.all([producer.disconnect(), admin.disconnect()]);
    await broker.stop();
  });
  await Promise.all([producer.connect(), admin.connect()]);

  const fault = await broker.inject({ api: "Produce", topic: "payments", dropResponse: true });
  await producer.send({ topic: "payments", messages: [{ value: "pay 10" }] });
  assert.equal(await fault.hits(), 1);

  const [{ high }] = await admin.fetchTopicOffsets("payments");
  return Number(high);
}

test("a lost response causes a duplicate", { timeout: 120_000 }, async (t) => {
  assert.equal(await copiesAfterALostResponse(t, { idempotent: false }), 2);
});

test("idempotence prevents the duplicate", { timeout: 120_000 }, async (t) => {
  assert.equal(await copiesAfterALostResponse(t, { idempotent: true }), 1);
});
