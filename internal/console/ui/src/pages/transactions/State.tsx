import type { Transaction } from "../../api/types.ts";
import { Status } from "../../parts/Status.tsx";
import { stateOf } from "./words.ts";

/** A transaction's state in plain words; Kafka's own is in its tip. */
export function State({ transaction }: { transaction: Transaction }) {
  const { level, word, kafka } = stateOf(transaction);
  return (
    <Status level={level}>
      <span title={kafka}>{word}</span>
    </Status>
  );
}
