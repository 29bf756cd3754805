import { useLive } from "../../api/live.ts";
import type { Overview } from "../../api/types.ts";
import { useCluster } from "../../lib/cluster.ts";
import { count, plural } from "../../lib/format.ts";

/** Explains why brokers have more leaders and replicas than the health summary has partitions. */
export function InternalPartitions() {
  const { id } = useCluster();
  const overview = useLive<Overview>({ kind: "overview", cluster: id }).data;
  if (!overview?.internalPartitions) return null;
  const { partitions, internalPartitions } = overview;
  return (
    <p className="muted">
      These numbers cover {plural(partitions + internalPartitions, "partition")}: {count(partitions)} in your topics and{" "}
      {count(internalPartitions)} in internal topics.
    </p>
  );
}
