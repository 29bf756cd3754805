import type { Partitioner } from "../../api/types.ts";
import { PlainTable } from "../../parts/Plain.tsx";

/** Shows how the default partitioner maps the user's key to a partition. */
export function PartitionerSteps({ math: m }: { math: Partitioner }) {
  return (
    <div className="stack tight">
      <p>
        <code>{m.formula}</code>
      </p>
      <details>
        <summary>Show the calculation</summary>
        <p className="muted">
          The key <code>{m.key}</code> has {m.length} bytes: <code>{m.bytes}</code>. The initial murmur2 state is {m.seed}.
        </p>
        <PlainTable
          label="murmur2 steps"
          fixedOrder
          rows={m.steps}
          columns={[{ title: "Step" }, { title: "Mixed word" }, { title: "Hash" }]}
        >
          {(s, i) => (
            <tr key={i}>
              <td>{s.what}</td>
              <td className="mono">{s.k ?? ""}</td>
              <td className="mono">{s.h}</td>
            </tr>
          )}
        </PlainTable>
        <p className="muted">
          The hash is {m.hash} as a signed integer, or {m.positive} with the sign bit cleared. Modulo {m.partitions}, that is partition{" "}
          {m.partition}.
        </p>
      </details>
    </div>
  );
}
