import { type Fault, startBroker, UNLIMITED } from "brolga";

export async function hits(): Promise<number> {
  await using broker = await startBroker({ topics: { orders: 3, users: { partitions: 1, "cleanup.policy": "compact" } }, config: { "num.partitions": 2 } });
  const slow: Fault = { api: "Fetch", delayMs: 10, count: UNLIMITED };
  await using fault = await broker.inject(slow);
  // @ts-expect-error A fault needs an API.
  await broker.inject({ error: 19 });
  return await fault.hits();
}
