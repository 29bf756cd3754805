import type { Partition, Replica } from "../../api/types.ts";
import css from "./Placement.module.css";

/** The maximum number of partitions in the diagram. The table lists all of them. */
const maxPartitions = 256;

/** The letter and the label of each kind of replica. */
const kinds = {
  leader: ["L", "leader"],
  follower: ["F", "in-sync follower"],
  behind: ["!", "out of sync"],
  offline: ["O", "offline"],
  moving: ["R", "reassigning"],
} as const;
type Kind = keyof typeof kinds;

function kindOf(p: Partition, r: Replica): Kind {
  if (r.offline) return "offline";
  if (p.leader === r.broker) return "leader";
  if (r.adding || r.removing) return "moving";
  return r.inSync ? "follower" : "behind";
}

/** A grid of brokers and partitions that shows the role and state of each replica. */
export function Placement({ partitions }: { partitions: Partition[] }) {
  const shown = partitions.slice(0, maxPartitions);
  const brokers = [...new Set(shown.flatMap((p) => p.replicas.map((r) => r.broker)))].sort((a, b) => a - b);
  const used = new Set(shown.flatMap((p) => p.replicas.map((r) => kindOf(p, r))));

  return (
    <div className="stack tight">
      <div className={css.wrap} tabIndex={0} role="region" aria-label="Replica placement, scrollable">
        <div
          className={css.grid}
          role="img"
          aria-label={describe(shown)}
          style={{ gridTemplateColumns: `max-content repeat(${shown.length}, max-content)` }}
        >
          <span />
          {shown.map((p) => (
            <span key={p.partition} className={css.head}>
              {p.partition}
            </span>
          ))}
          {brokers.map((b) => (
            <Row key={b} broker={b} partitions={shown} />
          ))}
        </div>
      </div>
      <div className={css.legend} aria-hidden="true">
        {(Object.keys(kinds) as Kind[])
          .filter((kind) => used.has(kind))
          .map((kind) => (
            <span key={kind}>
              <i className={`${css.cell} ${css[kind]}`}>{kinds[kind][0]}</i>
              {kinds[kind][1]}
            </span>
          ))}
        {partitions.length > maxPartitions && (
          <span>
            first {maxPartitions} of {partitions.length} partitions
          </span>
        )}
      </div>
    </div>
  );
}

function Row({ broker, partitions }: { broker: number; partitions: Partition[] }) {
  return (
    <>
      <span className={css.name}>Broker {broker}</span>
      {partitions.map((p) => {
        const replica = p.replicas.find((r) => r.broker === broker);
        if (!replica) return <span key={p.partition} />;
        const kind = kindOf(p, replica);
        return (
          <span
            key={p.partition}
            className={`${css.cell} ${css[kind]}`}
            title={`Partition ${p.partition} on broker ${broker}: ${kinds[kind][1]}`}
          >
            {kinds[kind][0]}
          </span>
        );
      })}
    </>
  );
}

/** Returns the text alternative of the grid, for the first 32 partitions. */
function describe(partitions: Partition[]): string {
  return partitions
    .slice(0, 32)
    .map((p) => {
      const isr = p.replicas.filter((r) => r.inSync).map((r) => r.broker);
      return `partition ${p.partition}: ${p.leader < 0 ? "no leader" : `leader ${p.leader}`}, ISR ${isr.join(" ") || "none"}`;
    })
    .join("; ");
}
