import type { ItemResult } from "../api/types.ts";
import { PlainTable } from "./Plain.tsx";
import { Status } from "./Status.tsx";

/** The maximum number of listed items. Failures are listed first. */
const maxListed = 200;

/** Lists the per-item results of a bulk operation or its dry run. */
export function ItemResults({ label, results, good }: { label: string; results: ItemResult[]; good: string }) {
  const sorted = [...results.filter((r) => !r.ok), ...results.filter((r) => r.ok)];
  return (
    <PlainTable
      label={label}
      fixedOrder={sorted.length > maxListed}
      lastRow={
        sorted.length > maxListed && (
          <tr>
            <td colSpan={2} className="muted">
              and {sorted.length - maxListed} more
            </td>
          </tr>
        )
      }
      rows={sorted.slice(0, maxListed)}
      columns={[
        { title: "Name", value: (r) => r.name },
        { title: "Result", value: (r) => (r.ok ? good : (r.problem ?? "failed")) },
      ]}
    >
      {(r) => (
        <tr key={r.name}>
          <td className="mono">{r.name}</td>
          <td className="wrap">{r.ok ? <Status level="good">{good}</Status> : <Status level="warning">{r.problem ?? "failed"}</Status>}</td>
        </tr>
      )}
    </PlainTable>
  );
}
