import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { startBroker } from "brolga";
import { Kafka, logLevel, Partitioners } from "kafkajs";

let brolga;
before(async () => {
  brolga = await startBroker({ topics: { orders: 3 } });
});
after(() => brolga?.stop());

test("an order reaches the kitchen", { timeout: 120_000 }, async (t) => {
  const kafka = new Kafka({ brokers: brolga.brokers, logLevel: logLevel.NOTHING });

  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  t.after(() => producer.disconnect());
  await producer.send({ topic: "orders", messages: [{ partition: 2, value: "pizza" }] });

  const consumer = kafka.consumer({ groupId: "kitchen", maxWaitTimeInMs: 100 });
  await consumer.connect();
  t.after(() => consumer.disconnect());
  await consumer.subscribe({ topic: "orders", fromBeginning: true });
  const { partition, message } = await new Promise((resolve, reject) => consumer.run({ eachMessage: resolve }).catch(reject));

  assert.equal(partition, 2);
  assert.equal(message.value.toString(), "pizza");
});
