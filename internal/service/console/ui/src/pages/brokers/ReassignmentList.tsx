import { useState } from "react";
import { useLive } from "../../api/live.ts";
import type { Move, Reassigned, Reassignments } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { bytes } from "../../lib/format.ts";
import { amount } from "../../lib/order.ts";
import { disabledBy } from "../../lib/permissions.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { Section } from "../../parts/Page.tsx";
import { PlainTable } from "../../parts/Plain.tsx";
import css from "./ReassignmentList.module.css";
import { ThrottleNote } from "./Throttle.tsx";

/** Lists the partition reassignments in progress. */
export function ReassignmentList() {
  const { id, denied } = useCluster();
  const live = useLive<Reassignments>({ kind: "reassignments", cluster: id });
  const [canceling, setCanceling] = useState<Move>();
  const moves = live.data?.moves ?? [];

  return (
    <Section title="Reassignments in progress">
      <ThrottleNote reassigning={moves.length > 0} />
      {live.error ? (
        <p className="muted">{live.error.message}</p>
      ) : moves.length === 0 ? (
        <p className="muted">No reassignments are in progress. This covers the topics that you may describe.</p>
      ) : (
        <PlainTable
          label="Reassignments in progress"
          rows={moves}
          columns={[
            { title: "Partition", value: (m) => `${m.topic}-${m.partition}` },
            { title: "Replicas", value: (m) => m.replicas.join(", ") },
            { title: "Adding", value: (m) => m.adding.join(", ") },
            { title: "Removing", value: (m) => m.removing.join(", ") },
            { title: "Copied", value: (m) => amount(m.copied) },
            { title: "Progress", value: (m) => m.done },
            { title: "" },
          ]}
        >
          {(move) => (
            <tr key={`${move.topic}/${move.partition}`}>
              <td>
                {move.topic}-{move.partition}
              </td>
              <td>{move.replicas.join(", ")}</td>
              <td>{move.adding.join(", ") || "–"}</td>
              <td>{move.removing.join(", ") || "–"}</td>
              <td className="nowrap">
                {bytes(move.copied)} of {bytes(move.bytes)}
              </td>
              <td>
                <div
                  className={css.bar}
                  role="progressbar"
                  aria-label={`Reassignment of ${move.topic}-${move.partition}`}
                  aria-valuemin={0}
                  aria-valuemax={100}
                  aria-valuenow={Math.round(move.done * 100)}
                >
                  <span style={{ width: `${move.done * 100}%` }} />
                </div>
              </td>
              <td className="num">
                <button type="button" className="btn small" {...disabledBy(denied("cluster", "ALTER"))} onClick={() => setCanceling(move)}>
                  Cancel…
                </button>
              </td>
            </tr>
          )}
        </PlainTable>
      )}
      {canceling && (
        <ChangeDialog<Reassigned>
          title={`Cancel reassignment of ${canceling.topic}-${canceling.partition}`}
          action="Cancel reassignment"
          onClose={() => setCanceling(undefined)}
          change={{
            method: "POST",
            path: api(id, "/reassignments"),
            body: { partitions: [{ topic: canceling.topic, partition: canceling.partition, replicas: [] }] },
          }}
        >
          <p>The partition will revert to its original replicas.</p>
        </ChangeDialog>
      )}
    </Section>
  );
}
