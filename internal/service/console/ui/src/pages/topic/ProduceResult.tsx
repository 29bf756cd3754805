import { Link } from "wouter";
import type { Produced, WrittenRange } from "../../api/types.ts";
import { to, useCluster } from "../../lib/cluster.ts";
import { count, plural } from "../../lib/format.ts";
import { Icon } from "../../parts/Icon.tsx";
import { Note } from "../../parts/Status.tsx";
import { Term } from "../../parts/Term.tsx";

/** The maximum number of partitions listed individually. */
const maxListed = 32;

/** Shows the partitions and offsets of the records that were just produced. */
export function ProduceResult({ topic, result, onClose }: { topic: string; result: Produced; onClose: () => void }) {
  const { id } = useCluster();
  const linkTo = (range: WrittenRange) => `${to.topic(id, topic)}?from=offset&partitions=${range.partition}&offset=${range.first}`;
  return (
    <Note level={result.failed > 0 ? "warning" : "good"}>
      <div className="row">
        <span>
          {plural(result.written, "record")} written to {plural(result.partitions.length, "partition")}
          {result.failed > 0 && `, ${count(result.failed)} failed: ${result.problem ?? ""}`}:
        </span>
        <button type="button" className="btn quiet small" aria-label="Dismiss produce result" onClick={onClose}>
          <Icon name="close" size={14} />
        </button>
      </div>
      <ul className="places" aria-label="Produced records by partition">
        {result.partitions.slice(0, maxListed).map((range) => (
          <li key={range.partition}>
            <Link href={linkTo(range)}>partition {range.partition}</Link>:{" "}
            {range.first === range.last ? `offset ${count(range.first)}` : `offsets ${count(range.first)} to ${count(range.last)}`}
            {range.count > 1 && <span className="muted"> ({count(range.count)})</span>}
          </li>
        ))}
      </ul>
      {result.partitions.length > maxListed && <p className="muted">and {result.partitions.length - maxListed} more</p>}
      <span className="muted">
        Learn how the <Term name="key">key</Term> determines the <Term name="partition">partition</Term>.
      </span>
    </Note>
  );
}
