import type { Done, ItemResult } from "../api/types.ts";
import { groupBy } from "./errors.ts";

interface PartitionOutcome {
  topic?: string;
  partition: number;
  problem?: string;
}

/** The result of a change. A request can succeed although some or all of the items in these lists have failed. */
export interface Outcome extends Done {
  results?: ItemResult[];
  partitions?: PartitionOutcome[];
}

/** Returns the result for each topic, group or partition of a change. */
export function itemsOf({ results, partitions }: Pick<Outcome, "results" | "partitions">): ItemResult[] {
  const name = (p: PartitionOutcome) => (p.topic ? `${p.topic}-${p.partition}` : `Partition ${p.partition}`);
  return results ?? partitions?.map((p) => ({ name: name(p), ok: !p.problem, problem: p.problem })) ?? [];
}

const maxNamed = 5;

/** Names the failed items with their reasons, or returns "" if there are none. */
export function describeFailures(items: ItemResult[]): string {
  const sentence = (same: [ItemResult, ...ItemResult[]]) => {
    const names = [...new Set(same.map((item) => item.name))];
    const more = names.length > maxNamed ? ` and ${names.length - maxNamed} more` : "";
    return `${names.slice(0, maxNamed).join(", ")}${more}: ${same[0].problem}`;
  };
  const failed = items.filter((item) => !item.ok);
  const byReason = groupBy(failed, (item) => item.problem ?? "");
  return byReason.slice(0, maxNamed).map(sentence).join(" ");
}
