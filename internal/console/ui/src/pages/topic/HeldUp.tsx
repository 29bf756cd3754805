import { Link } from "wouter";
import { useLive } from "../../api/live.ts";
import type { Transaction, TransactionPage, TransactionPartition } from "../../api/types.ts";
import { to, useCluster } from "../../lib/cluster.ts";
import { count, duration } from "../../lib/format.ts";
import { Note } from "../../parts/Status.tsx";

/** A partition whose readers with read_committed wait for the end of a transaction. */
export interface Hold {
  transaction: Transaction;
  at: TransactionPartition;
}

/** What holds readers up in a topic, by partition. */
export function useHolds(topic: string): ReadonlyMap<number, Hold> {
  const { id, transactions } = useCluster();
  const live = useLive<TransactionPage>(
    transactions ? { kind: "transactions", cluster: id, transactions: { topic, limit: 100 } } : undefined,
  );
  const holds = new Map<number, Hold>();
  for (const transaction of live.data?.transactions ?? [])
    for (const at of transaction.partitionList) if (at.holdsUp) holds.set(at.partition, { transaction, at });
  return holds;
}

const most = 3;

/** A line for each of the oldest transactions that hold readers up in a topic. */
export function HeldUp({ topic, holds }: { topic: string; holds: ReadonlyMap<number, Hold> }) {
  const { id } = useCluster();
  const places = new Map<Transaction, number[]>();
  for (const { transaction, at } of holds.values()) places.set(transaction, [...(places.get(transaction) ?? []), at.partition]);
  if (places.size === 0) return null;
  const all = [...places];
  return (
    <Note level={all.some(([t]) => t.hanging) ? "bad" : "warning"}>
      {all.slice(0, most).map(([t, partitions]) => (
        <p key={t.producerId}>
          {partitions.length === 1 ? `Partition ${partitions[0]} is` : `${few(partitions)} are`} held up by{" "}
          <Link href={to.transaction(id, t.producerId)}>{t.id ? `transaction ${t.id}` : "a hanging transaction"}</Link> of producer{" "}
          {t.producerId}
          {t.began !== undefined && <> for {duration(Math.max(0, t.asOf - t.began))}</>}: consumers with <code>read_committed</code> wait
          there for its end.
        </p>
      ))}
      {all.length > most && (
        <p>
          <Link href={`${to.cluster(id, "transactions")}?topic=${encodeURIComponent(topic)}`}>
            {count(all.length - most)} more hold readers up
          </Link>
        </p>
      )}
    </Note>
  );
}

/** Names the first of many partitions. */
function few(partitions: number[]): string {
  const named = 10;
  return partitions.length <= named ? `Partitions ${partitions.join(", ")}` : `${count(partitions.length)} partitions`;
}
