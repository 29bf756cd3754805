import { useState } from "react";
import { Link } from "wouter";
import { useLive } from "../../api/live.ts";
import type { Transaction, TransactionPartition } from "../../api/types.ts";
import { to, useCluster } from "../../lib/cluster.ts";
import { count, duration, plural, time } from "../../lib/format.ts";
import { amount } from "../../lib/order.ts";
import { useSettings } from "../../lib/settings.ts";
import { type Column, DataTable } from "../../parts/DataTable.tsx";
import { Page, Section, Show } from "../../parts/Page.tsx";
import { Empty, Facts } from "../../parts/Plain.tsx";
import { Note, Status } from "../../parts/Status.tsx";
import { Term } from "../../parts/Term.tsx";
import { AbortDialog } from "./AbortDialog.tsx";
import { State } from "./State.tsx";
import { isOpen, nameOf, openFor } from "./transactionState.ts";

/** The page of a producer's transaction: its partitions and the groups that it blocks. */
export default function TransactionPage({ producer }: { producer: string }) {
  const { id, readOnly } = useCluster();
  // A copy from when the dialog opened, so that live updates do not change which transaction it aborts.
  const [aborting, setAborting] = useState<Transaction>();
  const live = useLive<Transaction>({ kind: "transaction", cluster: id, producer });

  const transaction = live.data;
  const crumbs = <Link href={to.cluster(id, "transactions")}>Transactions</Link>;
  if (live.error?.code === "TRANSACTIONAL_ID_NOT_FOUND") {
    return (
      <Page title={`Producer ${producer}`} crumbs={crumbs}>
        <Empty title="No open transaction">
          <p>The transaction has completed, or no coordinator knows this producer.</p>
        </Empty>
      </Page>
    );
  }

  return (
    <Page
      title={transaction ? nameOf(transaction) : `Producer ${producer}`}
      crumbs={crumbs}
      aside={transaction && <State transaction={transaction} />}
      actions={
        <button
          type="button"
          className="btn danger"
          disabled={readOnly || !transaction || !isOpen(transaction)}
          onClick={() => setAborting(transaction)}
        >
          Abort…
        </button>
      }
    >
      <Show of={{ ...live, loading: false, reload: () => undefined }}>
        {(current) => (
          <>
            {current.hanging && (
              <Note level="bad">
                This transaction is hanging: no coordinator will complete it in the marked partitions. <code>read_committed</code> consumers
                are blocked there until it is aborted.
              </Note>
            )}
            <Summary transaction={current} />
            <Section
              title="Partitions"
              aside={<span className="muted">{current.partitions === 0 ? "no partitions" : count(current.partitions)}</span>}
            >
              {current.partitions > 0 && (
                <DataTable
                  label="Partitions of the transaction"
                  columns={columns(id, current.checked || !isOpen(current) ? "none" : "not known yet")}
                  total={current.partitionList.length}
                  partial={current.partitions > current.partitionList.length}
                  row={(i) => current.partitionList[i]}
                  rowKey={(p) => `${p.topic}/${p.partition}`}
                  minWidth={720}
                />
              )}
            </Section>
          </>
        )}
      </Show>
      {aborting && <AbortDialog transaction={aborting} onClose={() => setAborting(undefined)} />}
    </Page>
  );
}

function coordinatorLabel({ coordinator, hanging }: Transaction): string {
  if (coordinator >= 0) return `broker ${coordinator}`;
  return hanging ? "none" : "hidden or none";
}

function Summary({ transaction }: { transaction: Transaction }) {
  const { zone } = useSettings();
  return (
    <Facts
      facts={[
        ["Open for", duration(openFor(transaction))],
        [transaction.hanging || !transaction.id ? "Last write" : "Start time", time(transaction.began, zone)],
        ["Timeout", transaction.timeoutMs > 0 ? duration(transaction.timeoutMs) : "–"],
        ["Producer ID", transaction.producerId],
        ["Epoch", transaction.epoch < 0 ? "–" : transaction.epoch],
        ["Coordinator", coordinatorLabel(transaction)],
      ]}
    />
  );
}

function BlockedRecords({ partition, none }: { partition: TransactionPartition; none: string }) {
  const { hanging, holdsUp, waiting, groups } = partition;
  if (hanging) return <Status level="bad">hanging{holdsUp && `, ${plural(waiting, "record")}`}</Status>;
  if (!holdsUp) return <span className="muted">{none}</span>;
  return <Status level={groups.length > 0 ? "warning" : "info"}>{plural(waiting, "record")}</Status>;
}

/** none is the text for a partition in which the transaction is not known to block anything. */
function columns(cluster: string, none: string): Column<TransactionPartition>[] {
  return [
    {
      id: "topic",
      title: "Topic",
      width: "minmax(140px, 2fr)",
      value: (p) => p.topic,
      cell: (partition) => (
        <Link href={to.topic(cluster, partition.topic)} title={partition.topic}>
          {partition.topic}
        </Link>
      ),
    },
    { id: "partition", title: "Partition", width: "68px", num: true, value: (p) => p.partition },
    {
      id: "from",
      title: "First offset",
      width: "96px",
      num: true,
      value: (p) => amount(p.from),
      cell: (partition) =>
        partition.from === undefined ? (
          "–"
        ) : (
          <Link
            href={`${to.topic(cluster, partition.topic)}?from=offset&offset=${partition.from}&partitions=${partition.partition}`}
            title="View the first record"
          >
            {count(partition.from)}
          </Link>
        ),
    },
    {
      id: "holds",
      title: "",
      head: <Term name="readCommitted">Blocked records</Term>,
      width: "minmax(176px, 1fr)",
      cell: (p) => <BlockedRecords partition={p} none={none} />,
    },
    {
      id: "groups",
      title: "Blocked groups",
      width: "minmax(160px, 2fr)",
      value: (p) => p.groups.join(", "),
      cell: (partition) =>
        partition.groups.length === 0 ? (
          <span className="muted">{none}</span>
        ) : (
          partition.groups.map((group, i) => (
            <span key={group}>
              {i > 0 && ", "}
              <Link href={to.group(cluster, group)}>{group}</Link>
            </span>
          ))
        ),
    },
  ];
}
