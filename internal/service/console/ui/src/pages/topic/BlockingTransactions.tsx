import { Link } from "wouter";
import { useLive } from "../../api/live.ts";
import type { Transaction, TransactionPage, TransactionPartition } from "../../api/types.ts";
import { to, useCluster } from "../../lib/cluster.ts";
import { count, duration, plural } from "../../lib/format.ts";
import { type Level, Note } from "../../parts/Status.tsx";

/** An open transaction that blocks read_committed consumers of a partition. */
export interface Blocker {
  transaction: Transaction;
  at: TransactionPartition;
}

/** Returns the blocking transaction of each partition of a topic. */
export function useBlockers(topic: string): ReadonlyMap<number, Blocker> {
  const { id, transactions } = useCluster();
  const live = useLive<TransactionPage>(
    transactions ? { kind: "transactions", cluster: id, transactions: { topic, limit: 100 } } : undefined,
  );

  const blockers = new Map<number, Blocker>();
  for (const transaction of live.data?.transactions ?? [])
    for (const at of transaction.partitionList) if (at.holdsUp) blockers.set(at.partition, { transaction, at });
  return blockers;
}

const maxShown = 3;

/** Shows a note for each of the oldest transactions that block a topic's consumers. */
export function BlockingTransactions({ topic, blockers }: { topic: string; blockers: ReadonlyMap<number, Blocker> }) {
  const { id } = useCluster();

  const byProducer = new Map<Transaction, number[]>();
  for (const { transaction, at } of blockers.values()) byProducer.set(transaction, [...(byProducer.get(transaction) ?? []), at.partition]);
  if (byProducer.size === 0) return null;

  const all = [...byProducer];
  return (
    <Note level={severity([...byProducer.keys()])}>
      {all.slice(0, maxShown).map(([transaction, partitions]) => (
        <p key={transaction.producerId}>
          {partitions.length === 1 ? `Partition ${partitions[0]} is` : `${describePartitions(partitions)} are`} blocked by{" "}
          <Link href={to.transaction(id, transaction.producerId)}>{describeTransaction(transaction)}</Link> of producer{" "}
          {transaction.producerId}
          {transaction.began !== undefined && <>, open for {duration(Math.max(0, transaction.asOf - transaction.began))}</>}.{" "}
          <code>read_committed</code> consumers cannot advance until it completes.
        </p>
      ))}
      {all.length > maxShown && (
        <p>
          <Link href={`${to.cluster(id, "transactions")}?topic=${encodeURIComponent(topic)}`}>
            {plural(all.length - maxShown, "more blocking transaction")}
          </Link>
        </p>
      )}
    </Note>
  );
}

function severity(transactions: Transaction[]): Level {
  if (transactions.some((t) => t.hanging)) return "bad";
  return transactions.some((t) => t.groups.length > 0) ? "warning" : "info";
}

function describeTransaction({ id, hanging }: Transaction): string {
  if (id) return `transaction ${id}`;
  return hanging ? "a hanging transaction" : "a transaction";
}

/** Lists a few partitions by number, or returns their count if there are many. */
function describePartitions(partitions: number[]): string {
  const named = 10;
  return partitions.length <= named ? `Partitions ${partitions.join(", ")}` : `${count(partitions.length)} partitions`;
}
