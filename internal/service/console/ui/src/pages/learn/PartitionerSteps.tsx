import type { Partitioner } from "../../api/types.ts";
import { PlainTable } from "../../parts/Plain.tsx";

/** Shows how the default partitioner maps the user's key to a partition. */
export function PartitionerSteps({ math }: { math: Partitioner }) {
  return (
    <div className="stack tight">
      <p>
        <code>{math.formula}</code>
      </p>
      <details>
        <summary>Show the calculation</summary>
        <p className="muted">
          The key <code>{math.key}</code> has {math.length} bytes: <code>{math.bytes}</code>. The initial murmur2 state is {math.seed}.
        </p>
        <PlainTable
          label="murmur2 steps"
          fixedOrder
          rows={math.steps}
          columns={[{ title: "Step" }, { title: "Mixed word" }, { title: "Hash" }]}
        >
          {(step, i) => (
            <tr key={i}>
              <td>{step.what}</td>
              <td className="mono">{step.k ?? ""}</td>
              <td className="mono">{step.h}</td>
            </tr>
          )}
        </PlainTable>
        <p className="muted">
          The hash is {math.hash} as a signed integer, or {math.positive} with the sign bit cleared. Modulo {math.partitions}, that is
          partition {math.partition}.
        </p>
      </details>
    </div>
  );
}
