import type { ReactNode } from "react";
import type { BalancingBroker, BalancingMove } from "../../api/types.ts";
import { bytes, count } from "../../lib/format.ts";
import { amount } from "../../lib/order.ts";
import { PlainTable } from "../../parts/Plain.tsx";
import { Status } from "../../parts/Status.tsx";

/** Formats a value, followed by its planned value if that differs. */
const beforeAndAfter = (before: string, after: string | undefined) =>
  after === undefined || after === before ? before : `${before} → ${after}`;

function stateLabel(broker: BalancingBroker): string {
  if (broker.online) return broker.mode || "in service";
  return broker.mode ? `down, ${broker.mode}` : "down";
}

function State({ broker }: { broker: BalancingBroker }) {
  if (broker.mode) return <Status level="info">{stateLabel(broker)}</Status>;
  return <Status level={broker.online ? "good" : "bad"}>{stateLabel(broker)}</Status>;
}

interface LoadProps {
  label: string;
  brokers: BalancingBroker[];
  actions?: (broker: BalancingBroker) => ReactNode;
}

/** Lists the load of each broker, and how a plan changes it. */
export function LoadTable({ label, brokers, actions }: LoadProps) {
  return (
    <PlainTable
      label={label}
      rows={brokers}
      columns={[
        { title: "Broker", value: (b) => b.id },
        { title: "State", value: stateLabel },
        { title: "Rack", value: (b) => b.rack },
        { title: "Replicas", num: true, value: (b) => b.load.replicas },
        { title: "Leaders", num: true, value: (b) => b.load.leaders },
        { title: "Disk usage", num: true, value: (b) => amount(b.load.bytes) },
        actions !== undefined && { title: "" },
      ]}
    >
      {(broker) => (
        <tr key={broker.id}>
          <td className="nowrap">Broker {broker.id}</td>
          <td>
            <State broker={broker} />
          </td>
          <td>{broker.rack || "–"}</td>
          <td className="num nowrap">{beforeAndAfter(count(broker.load.replicas), broker.after && count(broker.after.replicas))}</td>
          <td className="num nowrap">{beforeAndAfter(count(broker.load.leaders), broker.after && count(broker.after.leaders))}</td>
          <td className="num nowrap">{beforeAndAfter(bytes(broker.load.bytes), broker.after && bytes(broker.after.bytes))}</td>
          {actions && <td className="num nowrap">{actions(broker)}</td>}
        </tr>
      )}
    </PlainTable>
  );
}

const maxRows = 200;

/** Lists the first of total moves. With progress, it shows how much of each has been copied. */
export function MoveTable({ label, moves, total, progress }: { label: string; moves: BalancingMove[]; total: number; progress?: boolean }) {
  return (
    <>
      <PlainTable
        label={label}
        limit={maxRows}
        fixedOrder={total > moves.length}
        rows={moves}
        columns={[
          { title: "Partition", value: (m) => `${m.topic}-${m.partition}` },
          { title: "From", value: (m) => m.from.join(", ") },
          { title: "To", value: (m) => m.to.join(", ") },
          { title: progress ? "Copied" : "To copy", num: true, value: (m) => amount(progress ? m.copied : m.bytes) },
        ]}
      >
        {(move) => (
          <tr key={`${move.topic}/${move.partition}`}>
            <td>
              {move.topic}-{move.partition}
            </td>
            <td>{move.from.join(", ")}</td>
            <td>{move.to.join(", ")}</td>
            <td className="num nowrap">{progress ? `${bytes(move.copied)} of ${bytes(move.bytes)}` : bytes(move.bytes)}</td>
          </tr>
        )}
      </PlainTable>
      {total > maxRows && <p className="muted">and {count(total - maxRows)} more</p>}
    </>
  );
}
