import type { Transaction } from "../../api/types.ts";
import { Status } from "../../parts/Status.tsx";
import { stateOf } from "./transactionState.ts";

/** Shows a transaction's state, with Kafka's state name in the tooltip. */
export function State({ transaction }: { transaction: Transaction }) {
  const { level, label, kafka } = stateOf(transaction);
  return (
    <Status level={level}>
      <span title={kafka}>{label}</span>
    </Status>
  );
}
