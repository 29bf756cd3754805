import { useState } from "react";
import { Link } from "wouter";
import { useLive } from "../../api/live.ts";
import type { Transaction, TransactionPage, TransactionSort } from "../../api/types.ts";
import { to, useCluster } from "../../lib/cluster.ts";
import { count, duration } from "../../lib/format.ts";
import { useRetained } from "../../lib/retained.ts";
import { useQuery } from "../../lib/url.ts";
import { useWindow, useWindowRows } from "../../lib/window.ts";
import { type Column, DataTable, type Sort } from "../../parts/DataTable.tsx";
import { Check, Search } from "../../parts/Field.tsx";
import { Page } from "../../parts/Page.tsx";
import { Empty } from "../../parts/Plain.tsx";
import { Note } from "../../parts/Status.tsx";
import { Term } from "../../parts/Term.tsx";
import { AbortDialog } from "./AbortDialog.tsx";
import { State } from "./State.tsx";
import { isOpen, nameOf, openFor } from "./transactionState.ts";

/** Lists open transactions, oldest first, with their producers and the groups that they block. */
export default function TransactionsPage() {
  const { id, readOnly } = useCluster();
  const [query, set] = useQuery();
  const [aborting, setAborting] = useState<Transaction>();

  const filter = {
    q: query.get("q") ?? "",
    all: query.get("all") === "1",
    topic: query.get("topic") ?? "",
    sort: (query.get("sort") ?? "age") as TransactionSort,
    desc: query.get("sort") ? query.get("desc") === "1" : true,
  };

  const key = JSON.stringify([id, filter]);
  const view = useWindow();
  const live = useLive<TransactionPage>({
    kind: "transactions",
    cluster: id,
    transactions: { ...filter, offset: view.offset, limit: view.limit },
  });
  const row = useWindowRows(key, view.offset, live.data?.transactions);
  // Scrolling starts a new subscription, which has no data at first. The table must keep its length meanwhile.
  const total = useRetained(live.data?.matched ?? 0, live.data !== undefined);
  const filtered = filter.q || filter.topic;

  const onSort = ({ by, descending }: Sort) => {
    const isDefault = by === "age" && descending;
    set(isDefault ? { sort: null, desc: null } : { sort: by, desc: descending ? "1" : null }, true);
  };

  return (
    <Page
      title="Transactions"
      aside={
        live.data && (
          <span className="muted">
            {filtered ? `${count(live.data.matched)} of ` : ""}
            {count(live.data.total)}
            {filter.all ? "" : " open"}
          </span>
        )
      }
    >
      <div className="row">
        <Search
          label="Search transactions by transactional ID or producer ID"
          hint="Search by ID"
          value={filter.q}
          onChange={(q) => set({ q }, true)}
        />
        <Check label="All transactional IDs" checked={filter.all} onChange={(on) => set({ all: on ? "1" : null })} />
        {filter.topic && (
          <button type="button" className="btn small" onClick={() => set({ topic: null })}>
            Clear topic filter: {filter.topic}
          </button>
        )}
      </div>
      {live.error && (
        <Note level="bad">
          {live.error.message} {live.error.hint}
        </Note>
      )}
      {live.data?.problem && <Note level="warning">{live.data.problem}</Note>}
      {live.data?.total === 0 ? (
        <Empty title={filter.all ? "No transactional IDs" : "No open transactions"} guide="use/transactions">
          <p>
            A transaction writes to several partitions atomically. Consumers with <code>isolation.level=read_committed</code> receive all of
            its records or none, and cannot read past it while it is open. Transactional IDs that you may not describe are hidden.
          </p>
        </Empty>
      ) : (
        <DataTable
          label="Transactions"
          columns={columns(id, readOnly, setAborting)}
          total={total}
          row={row}
          rowKey={(t) => `${t.id}/${t.producerId}`}
          onRange={view.onRange}
          minWidth={940}
          sort={{ by: filter.sort, descending: filter.desc }}
          onSort={onSort}
          empty={!live.data ? "Loading…" : "No matching transactions."}
        />
      )}
      {aborting && <AbortDialog transaction={aborting} onClose={() => setAborting(undefined)} />}
    </Page>
  );
}

function columns(cluster: string, readOnly: boolean, abort: (t: Transaction) => void): Column<Transaction>[] {
  return [
    {
      id: "id",
      title: "Transactional ID",
      width: "minmax(144px, 2fr)",
      sortable: true,
      cell: (transaction) => (
        <Link href={to.transaction(cluster, transaction.producerId)} title={nameOf(transaction)}>
          {nameOf(transaction)}
        </Link>
      ),
    },
    { id: "age", title: "Open for", width: "88px", num: true, sortable: true, cell: (t) => duration(openFor(t)) },
    { id: "state", title: "State", width: "104px", sortable: true, cell: (t) => <State transaction={t} /> },
    { id: "partitions", title: "Partitions", width: "minmax(144px, 2fr)", sortable: true, cell: (t) => <PartitionList transaction={t} /> },
    {
      id: "waits",
      title: "",
      head: <Term name="readCommitted">Blocked groups</Term>,
      width: "minmax(128px, 1fr)",
      cell: (t) => <BlockedGroups cluster={cluster} transaction={t} />,
    },
    {
      id: "producerId",
      title: "Producer",
      width: "minmax(120px, 1fr)",
      sortable: true,
      cell: (transaction) => (
        <>
          {transaction.producerId}
          {transaction.epoch >= 0 && <span className="muted"> epoch {transaction.epoch}</span>}
        </>
      ),
    },
    {
      id: "abort",
      title: "",
      width: "76px",
      cell: (transaction) =>
        isOpen(transaction) && (
          <button
            type="button"
            className="btn small danger"
            disabled={readOnly}
            onClick={() => abort(transaction)}
            aria-label={`Abort ${nameOf(transaction)}`}
          >
            Abort…
          </button>
        ),
    },
  ];
}

function PartitionList({ transaction }: { transaction: Transaction }) {
  if (transaction.partitions === 0) return "–";

  const all = transaction.partitionList.map((p) => `${p.topic}-${p.partition}`);
  const few = all.slice(0, 3);
  const more = transaction.partitions - few.length;
  return (
    <span title={all.join(", ")}>
      {few.join(", ")}
      {more > 0 && <span className="muted"> and {count(more)} more</span>}
    </span>
  );
}

function BlockedGroups({ cluster, transaction }: { cluster: string; transaction: Transaction }) {
  if (!isOpen(transaction) && transaction.groups.length === 0) return <span className="muted">–</span>;
  if (transaction.groups.length === 0) return <span className="muted">{transaction.checked ? "none" : "not known yet"}</span>;
  return (
    <span title={transaction.groups.join(", ")}>
      {transaction.groups.map((group, i) => (
        <span key={group}>
          {i > 0 && ", "}
          <Link href={to.group(cluster, group)}>{group}</Link>
        </span>
      ))}
    </span>
  );
}
