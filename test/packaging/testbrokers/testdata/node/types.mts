import { type Fault, startBroker, UNLIMITED } from "brolga";

export async function hits(): Promise<number> {
  await using broker = await startBroker({ topics: { orders: 3, users: { partitions: 1, "cleanup.policy": "compact" } }, config: { "num.partitions": 2 } });
  await startBroker({ nodes: 3, maxReplicationFactor: 2 });
  const slow: Fault = { api: "Fetch", delayMs: 10, count: UNLIMITED };
  await using fault = await broker.inject(slow);
  await broker.stopNodes();
  await broker.startNodes(1);
  await broker.restartNodes(1, 2);
  // @ts-expect-error A fault needs an API.
  await broker.inject({ error: 19 });
  return await fault.hits();
}
