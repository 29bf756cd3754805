import type { Transaction } from "../../api/types.ts";
import type { Level } from "../../parts/Status.tsx";

/** Returns the transactional ID, or a name based on the producer ID if it is unknown. */
export const nameOf = (t: Transaction): string => t.id || `Producer ${t.producerId}`;

/** The states of a transaction that has not completed. */
const openStates = ["Ongoing", "PrepareCommit", "PrepareAbort"];

export const isOpen = (t: Transaction): boolean => t.hanging || openStates.includes(t.state);

/** Returns how long a transaction has been open, in milliseconds. */
export const openFor = (t: Transaction): number | undefined =>
  isOpen(t) && t.began !== undefined ? Math.max(0, t.asOf - t.began) : undefined;

const stateLabels: Record<string, string> = {
  Ongoing: "open",
  PrepareCommit: "committing",
  PrepareAbort: "aborting",
  CompleteCommit: "committed",
  CompleteAbort: "aborted",
  Empty: "empty",
};

/** Returns the label and severity of a transaction's state, and Kafka's name for it. */
export function stateOf(transaction: Transaction): { level: Level; label: string; kafka?: string } {
  if (transaction.hanging) return { level: "bad", label: "hanging" };
  return {
    level: isOpen(transaction) ? "info" : "none",
    label: stateLabels[transaction.state] ?? transaction.state,
    kafka: stateLabels[transaction.state] && transaction.state,
  };
}
