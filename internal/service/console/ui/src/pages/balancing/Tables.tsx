import type { ReactNode } from "react";
import type { BalancingBroker, BalancingMove } from "../../api/types.ts";
import { bytes, count } from "../../lib/format.ts";
import { amount } from "../../lib/order.ts";
import { PlainTable } from "../../parts/Plain.tsx";
import { Status } from "../../parts/Status.tsx";

/** Formats a value, followed by its planned value if that differs. */
const change = (before: string, after: string | undefined) => (after === undefined || after === before ? before : `${before} → ${after}`);

function stateLabel(b: BalancingBroker): string {
  if (b.online) return b.mode || "in service";
  return b.mode ? `down, ${b.mode}` : "down";
}

function State({ broker: b }: { broker: BalancingBroker }) {
  return <Status level={b.mode ? "info" : b.online ? "good" : "bad"}>{stateLabel(b)}</Status>;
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
      {(b) => (
        <tr key={b.id}>
          <td className="nowrap">Broker {b.id}</td>
          <td>
            <State broker={b} />
          </td>
          <td>{b.rack || "–"}</td>
          <td className="num nowrap">{change(count(b.load.replicas), b.after && count(b.after.replicas))}</td>
          <td className="num nowrap">{change(count(b.load.leaders), b.after && count(b.after.leaders))}</td>
          <td className="num nowrap">{change(bytes(b.load.bytes), b.after && bytes(b.after.bytes))}</td>
          {actions && <td className="num nowrap">{actions(b)}</td>}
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
        {(m) => (
          <tr key={`${m.topic}/${m.partition}`}>
            <td>
              {m.topic}-{m.partition}
            </td>
            <td>{m.from.join(", ")}</td>
            <td>{m.to.join(", ")}</td>
            <td className="num nowrap">{progress ? `${bytes(m.copied)} of ${bytes(m.bytes)}` : bytes(m.bytes)}</td>
          </tr>
        )}
      </PlainTable>
      {total > maxRows && <p className="muted">and {count(total - maxRows)} more</p>}
    </>
  );
}
