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
export function ProduceResult({ topic, result: r, onClose }: { topic: string; result: Produced; onClose: () => void }) {
  const { id } = useCluster();
  const at = (p: WrittenRange) => `${to.topic(id, topic)}?from=offset&partitions=${p.partition}&offset=${p.first}`;
  return (
    <Note level={r.failed > 0 ? "warning" : "good"}>
      <div className="row">
        <span>
          {plural(r.written, "record")} written to {plural(r.partitions.length, "partition")}
          {r.failed > 0 && `, ${count(r.failed)} failed: ${r.problem ?? ""}`}:
        </span>
        <button type="button" className="btn quiet small" aria-label="Dismiss produce result" onClick={onClose}>
          <Icon name="close" size={14} />
        </button>
      </div>
      <ul className="places" aria-label="Produced records by partition">
        {r.partitions.slice(0, maxListed).map((p) => (
          <li key={p.partition}>
            <Link href={at(p)}>partition {p.partition}</Link>:{" "}
            {p.first === p.last ? `offset ${count(p.first)}` : `offsets ${count(p.first)} to ${count(p.last)}`}
            {p.count > 1 && <span className="muted"> ({count(p.count)})</span>}
          </li>
        ))}
      </ul>
      {r.partitions.length > maxListed && <p className="muted">and {r.partitions.length - maxListed} more</p>}
      <span className="muted">
        Learn how the <Term name="key">key</Term> determines the <Term name="partition">partition</Term>.
      </span>
    </Note>
  );
}
