import { useState } from "react";
import { Link } from "wouter";
import { useLive } from "../../api/live.ts";
import type { Transaction, TransactionPartition } from "../../api/types.ts";
import { to, useCluster } from "../../lib/cluster.ts";
import { count, duration, plural, time } from "../../lib/format.ts";
import { useSettings } from "../../lib/settings.ts";
import { type Column, DataTable } from "../../parts/DataTable.tsx";
import { Page, Section, Show } from "../../parts/Page.tsx";
import { Empty, Facts } from "../../parts/Plain.tsx";
import { Note, Status } from "../../parts/Status.tsx";
import { Term } from "../../parts/Term.tsx";
import { AbortDialog } from "./AbortDialog.tsx";
import { State } from "./State.tsx";
import { isOpen, nameOf, openFor } from "./words.ts";

/** One producer's transaction: where it writes, and who waits for its end. */
export default function TransactionPage({ producer }: { producer: string }) {
  const { id, readOnly } = useCluster();
  const [aborting, setAborting] = useState<Transaction>();
  const live = useLive<Transaction>({ kind: "transaction", cluster: id, producer });
  const t = live.data;
  const crumbs = <Link href={to.cluster(id, "transactions")}>Transactions</Link>;
  if (live.error?.code === "TRANSACTIONAL_ID_NOT_FOUND") {
    return (
      <Page title={`Producer ${producer}`} crumbs={crumbs}>
        <Empty title="It has no open transaction">
          <p>It has ended, and no coordinator knows the producer.</p>
        </Empty>
      </Page>
    );
  }
  return (
    <Page
      title={t ? nameOf(t) : `Producer ${producer}`}
      crumbs={crumbs}
      beside={t && <State transaction={t} />}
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
                It hangs: no coordinator is going to end it in the partitions that are marked. Consumers with <code>read_committed</code>{" "}
                stand still there until it is aborted.
              </Note>
            )}
            <Summary transaction={now} />
            <Section
              title="Partitions"
              beside={<span className="muted">{now.partitions === 0 ? "it writes to none now" : count(now.partitions)}</span>}
            >
              {now.partitions > 0 && (
                <DataTable
                  label="Partitions of the transaction"
                  columns={columns(id)}
                  total={now.partitionList.length}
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
        [t.hanging ? "Last written to" : "Began", time(t.began, zone)],
        ["Aborted by itself after", t.timeoutMs > 0 ? duration(t.timeoutMs) : "–"],
        ["Producer id", t.producerId],
        ["Epoch", t.epoch < 0 ? "–" : t.epoch],
        ["Coordinator", t.coordinator < 0 ? "none" : `broker ${t.coordinator}`],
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
      cell: (p) => (
        <Link href={to.topic(cluster, p.topic)} title={p.topic}>
          {p.topic}
        </Link>
      ),
    },
    { id: "partition", title: "Partition", width: "68px", num: true, cell: (p) => p.partition },
    {
      id: "from",
      title: "From offset",
      width: "96px",
      num: true,
      cell: (p) =>
        p.from === undefined ? (
          "–"
        ) : (
          <Link href={`${to.topic(cluster, p.topic)}?from=offset&offset=${p.from}&partitions=${p.partition}`} title="Its first record">
            {count(p.from)}
          </Link>
        ),
    },
    {
      id: "holds",
      title: "",
      head: <Term name="readCommitted">Holds up</Term>,
      width: "minmax(176px, 1fr)",
      cell: (p) =>
        p.hanging ? (
          <Status level="bad">hanging{p.holdsUp && `, ${plural(p.waiting, "record")}`}</Status>
        ) : p.holdsUp ? (
          <Status level="warning">{plural(p.waiting, "record")}</Status>
        ) : (
          <span className="muted">nothing</span>
        ),
    },
    {
      id: "groups",
      title: "Waits for its end",
      width: "minmax(160px, 2fr)",
      cell: (p) =>
        p.groups.length === 0 ? (
          <span className="muted">nobody</span>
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
