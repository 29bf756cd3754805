import { seg } from "../../api/client.ts";
import type { AbortedTransaction, Transaction } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { plural } from "../../lib/format.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { Note } from "../../parts/Status.tsx";
import { nameOf } from "./words.ts";

/** Asks before a transaction is aborted, and says what that does. */
export function AbortDialog({ transaction: t, onClose }: { transaction: Transaction; onClose: () => void }) {
  const { id } = useCluster();
  const hangs = t.partitionList.filter((p) => p.hanging).length;
  return (
    <ChangeDialog<AbortedTransaction>
      title={`Abort the transaction ${t.id || `of producer ${t.producerId}`}`}
      action="Abort"
      danger
      onClose={onClose}
      change={{ method: "POST", path: api(id, `/transactions/${seg(t.producerId)}/abort`), body: { epoch: t.epoch, began: t.began } }}
    >
      {(trial) => (
        <>
          {t.hanging ? (
            <p>
              No coordinator is going to end it in {plural(hangs, "partition")}. Its records there are aborted: who reads with{" "}
              <code>read_committed</code> never gets them, and goes on behind them.
            </p>
          ) : (
            <p>
              The records that it wrote to {plural(t.partitions, "partition")} are aborted: who reads with <code>read_committed</code> never
              gets them. The producer that owns <strong>{nameOf(t)}</strong> is fenced: it fails at its next request, and its application
              has to begin anew.
            </p>
          )}
          {trial.result?.blocked && <Note level="warning">{trial.result.blocked}</Note>}
        </>
      )}
    </ChangeDialog>
  );
}
