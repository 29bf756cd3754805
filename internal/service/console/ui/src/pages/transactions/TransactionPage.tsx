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

  const t = live.data;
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
      title={t ? nameOf(t) : `Producer ${producer}`}
      crumbs={crumbs}
      aside={t && <State transaction={t} />}
      actions={
        <button type="button" className="btn danger" disabled={readOnly || !t || !isOpen(t)} onClick={() => setAborting(t)}>
          Abort…
        </button>
      }
    >
      <Show of={{ ...live, loading: false, reload: () => undefined }}>
        {(now) => (
          <>
            {now.hanging && (
              <Note level="bad">
                This transaction is hanging: no coordinator will complete it in the marked partitions. <code>read_committed</code> consumers
                are blocked there until it is aborted.
              </Note>
            )}
            <Summary transaction={now} />
            <Section
              title="Partitions"
              aside={<span className="muted">{now.partitions === 0 ? "no partitions" : count(now.partitions)}</span>}
            >
              {now.partitions > 0 && (
                <DataTable
                  label="Partitions of the transaction"
                  columns={columns(id)}
                  total={now.partitionList.length}
                  partial={now.partitions > now.partitionList.length}
                  row={(i) => now.partitionList[i]}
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

function Summary({ transaction: t }: { transaction: Transaction }) {
  const { zone } = useSettings();
  return (
    <Facts
      facts={[
        ["Open for", duration(openFor(t))],
        [t.hanging || !t.id ? "Last write" : "Start time", time(t.began, zone)],
        ["Timeout", t.timeoutMs > 0 ? duration(t.timeoutMs) : "–"],
        ["Producer ID", t.producerId],
        ["Epoch", t.epoch < 0 ? "–" : t.epoch],
        ["Coordinator", t.coordinator < 0 ? (t.hanging ? "none" : "hidden or none") : `broker ${t.coordinator}`],
      ]}
    />
  );
}

function columns(cluster: string): Column<TransactionPartition>[] {
  return [
    {
      id: "topic",
      title: "Topic",
      width: "minmax(140px, 2fr)",
      value: (p) => p.topic,
      cell: (p) => (
        <Link href={to.topic(cluster, p.topic)} title={p.topic}>
          {p.topic}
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
      cell: (p) =>
        p.from === undefined ? (
          "–"
        ) : (
          <Link href={`${to.topic(cluster, p.topic)}?from=offset&offset=${p.from}&partitions=${p.partition}`} title="View the first record">
            {count(p.from)}
          </Link>
        ),
    },
    {
      id: "holds",
      title: "",
      head: <Term name="readCommitted">Blocked records</Term>,
      width: "minmax(176px, 1fr)",
      cell: (p) =>
        p.hanging ? (
          <Status level="bad">hanging{p.holdsUp && `, ${plural(p.waiting, "record")}`}</Status>
        ) : p.holdsUp ? (
          <Status level={p.groups.length > 0 ? "warning" : "info"}>{plural(p.waiting, "record")}</Status>
        ) : (
          <span className="muted">none</span>
        ),
    },
    {
      id: "groups",
      title: "Blocked groups",
      width: "minmax(160px, 2fr)",
      value: (p) => p.groups.join(", "),
      cell: (p) =>
        p.groups.length === 0 ? (
          <span className="muted">none</span>
        ) : (
          p.groups.map((g, i) => (
            <span key={g}>
              {i > 0 && ", "}
              <Link href={to.group(cluster, g)}>{g}</Link>
            </span>
          ))
        ),
    },
  ];
}
