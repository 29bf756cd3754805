import { get } from "../../api/client.ts";
import type { Balancing } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { useLoad } from "../../lib/load.ts";

/** Returns a lookup of the brokers that are out of service, such as "maintenance". It finds "" for the others, and if that is unknown. */
export function useBrokerModes(needed = true): (broker: number) => string {
  const { id } = useCluster();
  const load = async (signal: AbortSignal) => (needed ? get<Balancing>(api(id, "/balancing"), {}, signal) : undefined);
  const { data } = useLoad(`modes/${id}/${needed}`, load, 10_000);
  return (broker) => data?.brokers.find((b) => b.id === broker)?.mode ?? "";
}
