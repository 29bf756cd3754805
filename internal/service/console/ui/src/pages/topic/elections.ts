import type { Partition } from "../../api/types.ts";

type Placement = Pick<Partition, "partition" | "leader" | "preferred"> & { replicas: { inSync: boolean; offline: boolean }[] };

/** Returns the partitions in which each kind of leader election can succeed. */
export function possibleElections(partitions: Placement[]): { preferred: number[]; unclean: number[] } {
  const where = (holds: (p: Placement) => boolean | undefined) => partitions.filter(holds).map((p) => p.partition);
  return {
    // The last member of an ISR stays in it while it is offline.
    preferred: where(({ preferred, replicas: [first] }) => !preferred && first?.inSync && !first.offline),
    unclean: where((p) => p.leader < 0 && p.replicas.some((r) => !r.offline)),
  };
}
