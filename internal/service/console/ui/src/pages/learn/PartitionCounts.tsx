import type { LearnFacts } from "../../api/types.ts";
import { count } from "../../lib/format.ts";
import css from "./Learn.module.css";

/** Shows the number of tutorial records in each partition. */
export function PartitionCounts({ facts, of }: { facts: LearnFacts; of: "keyless" | "withKey" | "records" }) {
  if (facts.perPartition.length === 0) return null;

  const max = Math.max(1, ...facts.perPartition.map((p) => Number(p[of])));
  return (
    <div className={css.bars}>
      {facts.perPartition.slice(0, 32).map((p) => (
        <div key={p.partition} style={{ display: "contents" }}>
          <span>Partition {p.partition}</span>
          <span>
            <span className={css.bar} style={{ display: "block", width: `${(Number(p[of]) / max) * 100}%` }} />
          </span>
          <span>{count(p[of])}</span>
        </div>
      ))}
    </div>
  );
}
