import { seg } from "../../api/client.ts";
import type { AbortedTransaction, Transaction } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { plural } from "../../lib/format.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { Note } from "../../parts/Status.tsx";
import { nameOf } from "./transactionState.ts";

/** Confirms aborting a transaction and explains the effects. */
export function AbortDialog({ transaction, onClose }: { transaction: Transaction; onClose: () => void }) {
  const { id } = useCluster();

  return (
    <ChangeDialog<AbortedTransaction>
      title={`Abort transaction ${transaction.id || `of producer ${transaction.producerId}`}`}
      action="Abort"
      danger
      onClose={onClose}
      // The epoch and start time identify the transaction that was shown, because the producer may have begun another since.
      change={{
        method: "POST",
        path: api(id, `/transactions/${seg(transaction.producerId)}/abort`),
        body: { epoch: transaction.epoch, began: transaction.began },
      }}
    >
      {(dryRun) => (
        <>
          <Effects transaction={transaction} />
          {dryRun.result?.blocked && <Note level="warning">{dryRun.result.blocked}</Note>}
        </>
      )}
    </ChangeDialog>
  );
}
function Effects({ transaction }: { transaction: Transaction }) {
  if (transaction.hanging) {
    const hanging = transaction.partitionList.filter((p) => p.hanging).length;
    return (
      <p>
        The transaction is hanging in {plural(hanging, "partition")}. Its records there will be aborted, and <code>read_committed</code>{" "}
        consumers will skip them.
      </p>
    );
  }

  if (!transaction.id) {
    return (
      <p>
        No coordinator lists this transaction: either it is hanging, or ACLs hide its ID from you. Abort it only if a super user cannot see
        its ID either, because aborting part of an active transaction breaks its atomicity.
      </p>
    );
  }

  return (
    <p>
      The transaction's records in {plural(transaction.partitions, "partition")} will be aborted, and <code>read_committed</code> consumers
      will skip them. The producer that owns <strong>{nameOf(transaction)}</strong> will be fenced: its next request will fail, and the
      application must create a new producer.
    </p>
  );
}
