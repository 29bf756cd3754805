import type { Transaction } from "../../api/types.ts";
import type { Level } from "../../parts/Status.tsx";

/** How a transaction is called: by its transactional id, or where none is known by its producer's. */
export const nameOf = (t: Transaction): string => t.id || `Producer ${t.producerId}`;

/** States of which a coordinator has still to say the end. */
const open = ["Ongoing", "PrepareCommit", "PrepareAbort"];

export const isOpen = (t: Transaction): boolean => t.hanging || open.includes(t.state);

/** How long it has been open, in milliseconds. */
export const openFor = (t: Transaction): number | undefined =>
  isOpen(t) && t.began !== undefined ? Math.max(0, t.asOf - t.began) : undefined;

const words: Record<string, string> = {
  Ongoing: "open",
  PrepareCommit: "committing",
  PrepareAbort: "aborting",
  CompleteCommit: "committed",
  CompleteAbort: "aborted",
  Empty: "none yet",
};

/** A state in plain words, beside Kafka's own where it has one. */
export function stateOf(t: Transaction): { level: Level; word: string; kafka?: string } {
  if (t.hanging) return { level: "bad", word: "hanging" };
  return { level: isOpen(t) ? "info" : "none", word: words[t.state] ?? t.state, kafka: words[t.state] && t.state };
}
