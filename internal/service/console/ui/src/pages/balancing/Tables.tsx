import type { ReactNode } from "react";
import type { BalancingBroker, BalancingMove } from "../../api/types.ts";
import { bytes, count } from "../../lib/format.ts";
import { PlainTable } from "../../parts/Plain.tsx";
import { Status } from "../../parts/Status.tsx";

/** Formats a value, followed by its planned value if that differs. */
const change = (before: string, after: string | undefined) => (after === undefined || after === before ? before : `${before} → ${after}`);

function State({ broker: b }: { broker: BalancingBroker }) {
  if (!b.online) return <Status level={b.mode ? "info" : "bad"}>{b.mode ? `down, ${b.mode}` : "down"}</Status>;
  return <Status level={b.mode ? "info" : "good"}>{b.mode || "in service"}</Status>;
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
      head={
        <tr>
          <th>Broker</th>
          <th>State</th>
          <th>Rack</th>
          <th className="num">Replicas</th>
          <th className="num">Leaders</th>
          <th className="num">Disk usage</th>
          {actions && (
            <th>
              <span className="sr">Actions</span>
            </th>
          )}
        </tr>
      }
    >
      {brokers.map((b) => (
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
      ))}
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
        head={
          <tr>
            <th>Partition</th>
            <th>From</th>
            <th>To</th>
            <th className="num">{progress ? "Copied" : "To copy"}</th>
          </tr>
        }
      >
        {moves.map((m) => (
          <tr key={`${m.topic}/${m.partition}`}>
            <td>
              {m.topic}-{m.partition}
            </td>
            <td>{m.from.join(", ")}</td>
            <td>{m.to.join(", ")}</td>
            <td className="num nowrap">{progress ? `${bytes(m.copied)} of ${bytes(m.bytes)}` : bytes(m.bytes)}</td>
          </tr>
        ))}
      </PlainTable>
      {total > maxRows && <p className="muted">and {count(total - maxRows)} more</p>}
    </>
  );
}
