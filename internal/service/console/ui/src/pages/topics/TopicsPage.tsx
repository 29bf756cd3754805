import { useState } from "react";
import { Link } from "wouter";
import { address } from "../../api/client.ts";
import { useLive } from "../../api/live.ts";
import type { TopicPage as Rows, TopicRow, TopicSort } from "../../api/types.ts";
import { api, to, useCluster } from "../../lib/cluster.ts";
import { bytes, count, plural, rate, retention } from "../../lib/format.ts";
import { useRetained } from "../../lib/retained.ts";
import { change, useSettings } from "../../lib/settings.ts";
import { useQuery } from "../../lib/url.ts";
import { useWindow, useWindowRows } from "../../lib/window.ts";
import { BulkDelete } from "../../parts/BulkDelete.tsx";
import { type Column, DataTable } from "../../parts/DataTable.tsx";
import { Check, Search } from "../../parts/Field.tsx";
import { Page } from "../../parts/Page.tsx";
import { Empty } from "../../parts/Plain.tsx";
import { Sampled } from "../../parts/Sampled.tsx";
import { Note, Status } from "../../parts/Status.tsx";
import { HiddenSizes } from "../../shell/Health.tsx";
import { BulkDialog } from "./BulkDialog.tsx";
import { CreateTopic } from "./CreateTopic.tsx";
import { Name } from "../../parts/Name.tsx";

type Bulk = "delete" | "purge" | "config";

/** The Topics page. Search, sorting and paging run on the server. */
export function TopicsPage() {
  const cluster = useCluster();
  const { showInternal } = useSettings();
  const [query, set] = useQuery();
  const [selected, setSelected] = useState<ReadonlySet<string>>(new Set());
  const [bulk, setBulk] = useState<Bulk>();

  const filter = {
    q: query.get("q") ?? "",
    internal: showInternal,
    sort: (query.get("sort") ?? "name") as TopicSort,
    desc: query.get("desc") === "1",
    health: query.get("health") ?? "",
  };
  const key = JSON.stringify([cluster.id, filter]);

  const view = useWindow();
  const live = useLive<Rows>({ kind: "topics", cluster: cluster.id, topics: { ...filter, offset: view.offset, limit: view.limit } });
  const row = useWindowRows(key, view.offset, live.data?.topics);
  // Each window is a new subscription, which has no data at first. The table must keep its height meanwhile.
  const total = useRetained(live.data?.matched ?? 0, live.data !== undefined);

  const toggle = (name: string) => {
    const next = new Set(selected);
    if (!next.delete(name)) next.add(name);
    setSelected(next);
  };

  return (
    <Page
      title="Topics"
      aside={
        live.data && (
          <span className="muted">
            {filter.q || filter.health ? `${count(total)} of ${count(live.data.total)}` : count(live.data.total)}
          </span>
        )
      }
      actions={
        <>
          <a
            className="btn"
            href={address(api(cluster.id, "/topics.csv"), { q: filter.q, internal: filter.internal, sort: filter.sort, desc: filter.desc })}
            download
          >
            CSV
          </a>
          <button type="button" className="btn primary" disabled={cluster.readOnly} onClick={() => set({ create: "1" })}>
            Create topic
          </button>
        </>
      }
    >
      <div className="row">
        <Search label="Search topics by name" value={filter.q} onChange={(q) => set({ q }, true)} />
        <Check label="Internal topics" checked={showInternal} onChange={(on) => change({ showInternal: on })} />
        <Check label="Unhealthy only" checked={filter.health === "problem"} onChange={(on) => set({ health: on ? "problem" : null })} />
        {selected.size > 0 && (
          <span className="row" role="group" aria-label="Selected topics">
            <span>{plural(selected.size, "topic")} selected</span>
            <button type="button" className="btn small" onClick={() => setBulk("config")}>
              Change config
            </button>
            <button type="button" className="btn small" onClick={() => setBulk("purge")}>
              Purge
            </button>
            <button type="button" className="btn small danger" onClick={() => setBulk("delete")}>
              Delete
            </button>
            <button type="button" className="btn small quiet" onClick={() => setSelected(new Set())}>
              Clear selection
            </button>
          </span>
        )}
      </div>
      {live.error && (
        <Note level="bad">
          {live.error.message} {live.error.hint}
        </Note>
      )}
      <DataTable
        label="Topics"
        columns={columns(cluster.id, selected, toggle)}
        total={total}
        row={row}
        rowKey={(t) => t.name}
        onRange={view.onRange}
        selected={(t) => selected.has(t.name)}
        sort={{ by: filter.sort, descending: filter.desc }}
        minWidth={980}
        phoneColumns={["select", "name", "lag"]}
        onSort={(s) => set({ sort: s.by === "name" ? null : s.by, desc: s.descending ? "1" : null }, true)}
        empty={
          !live.data ? (
            "Loading…"
          ) : filter.q || filter.health ? (
            "No matching topics. Clear the search to see all topics."
          ) : (
            <Empty title="No topics yet" guide="tutorials/first-steps">
              A topic is a named log of records. Create one, or produce to a new topic if auto.create.topics.enable is true. Topics that you
              may not describe are hidden.
            </Empty>
          )
        }
      />
      {query.get("create") && <CreateTopic onClose={() => set({ create: null })} />}
      {bulk === "delete" && (
        <BulkDelete
          noun="topic"
          names={[...selected].sort()}
          change={{ method: "POST", path: api(cluster.id, "/topics/bulk"), body: { action: "delete", topics: [...selected].sort() } }}
          warning="These topics will be permanently deleted."
          onClose={() => setBulk(undefined)}
          onDone={() => setSelected(new Set())}
        />
      )}
      {bulk && bulk !== "delete" && (
        <BulkDialog action={bulk} topics={[...selected].sort()} onClose={() => setBulk(undefined)} onDone={() => setSelected(new Set())} />
      )}
      <HiddenSizes />
    </Page>
  );
}

function columns(cluster: string, selected: ReadonlySet<string>, toggle: (name: string) => void): Column<TopicRow>[] {
  return [
    {
      id: "select",
      title: "",
      head: <span className="sr">Select</span>,
      width: "20px",
      cell: (t) => <input type="checkbox" aria-label={`Select ${t.name}`} checked={selected.has(t.name)} onChange={() => toggle(t.name)} />,
    },
    {
      id: "name",
      title: "Name",
      width: "minmax(140px, 3fr)",
      sortable: true,
      cell: (t) => (
        <>
          <Link href={to.topic(cluster, t.name)} title={t.name}>
            <Name of={t.name} />
          </Link>
          {t.internal && <span className="muted"> internal</span>}
        </>
      ),
    },
    { id: "health", title: "Health", width: "80px", sortable: true, cell: (t) => <Health topic={t} /> },
    { id: "partitions", title: "Partitions", width: "80px", num: true, sortable: true, cell: (t) => count(t.partitions) },
    { id: "replicationFactor", title: "Replicas", width: "56px", num: true, sortable: true, cell: (t) => count(t.replicationFactor) },
    {
      id: "records",
      title: "Records",
      width: "80px",
      num: true,
      sortable: true,
      cell: (t) => (
        <span
          title={t.exact ? "" : "Upper bound: end offsets minus start offsets, which includes compacted records and transaction markers"}
        >
          <Sampled staleSince={t.staleSince}>{t.records === "-1" ? "–" : `${t.exact ? "" : "≤ "}${count(t.records)}`}</Sampled>
        </span>
      ),
    },
    {
      id: "bytes",
      title: "Disk usage",
      width: "76px",
      num: true,
      sortable: true,
      cell: (t) => <Sampled staleSince={t.staleSince}>{bytes(t.bytes)}</Sampled>,
    },
    {
      id: "in",
      title: "Records in",
      width: "76px",
      num: true,
      sortable: true,
      cell: (t) => <span className={t.in > 0 ? undefined : "muted"}>{rate(t.in)}</span>,
    },
    { id: "retention", title: "Retention", width: "92px", num: true, cell: retention },
    { id: "groups", title: "Groups", width: "52px", num: true, sortable: true, cell: (t) => count(t.groups) },
    {
      id: "lag",
      title: "Lag",
      width: "76px",
      num: true,
      sortable: true,
      cell: (t) => <Sampled staleSince={t.staleSince}>{t.lag === "-1" ? "–" : count(t.lag)}</Sampled>,
    },
  ];
}

function Health({ topic: t }: { topic: TopicRow }) {
  if (t.offline > 0) return <Status level="bad">{t.offline} offline</Status>;
  if (t.underReplicated > 0) return <Status level="warning">{t.underReplicated} under-replicated</Status>;
  if (t.staleSince !== undefined) return <Status level="unknown">unknown</Status>;
  return <Status level="good">in sync</Status>;
}
