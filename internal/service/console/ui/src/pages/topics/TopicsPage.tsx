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
import { Download } from "../../parts/Download.tsx";

type Bulk = "delete" | "purge" | "config";

/** The Topics page. Search, sorting and paging run on the server. */
export function TopicsPage() {
  const cluster = useCluster();
  const { showInternal } = useSettings();
  const [query, setQuery] = useQuery();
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

  const rowWindow = useWindow();
  const live = useLive<Rows>({
    kind: "topics",
    cluster: cluster.id,
    topics: { ...filter, offset: rowWindow.offset, limit: rowWindow.limit },
  });
  const row = useWindowRows(key, rowWindow.offset, live.data?.topics);
  // Each window is a new subscription, which has no data at first. The table must keep its height meanwhile.
  const total = useRetained(live.data?.matched ?? 0, live.data !== undefined);

  const selectedNames = [...selected].sort();
  const clearSelection = () => setSelected(new Set());
  const toggle = (name: string) => {
    const next = new Set(selected);
    if (!next.delete(name)) next.add(name);
    setSelected(next);
  };

  const filtered = Boolean(filter.q || filter.health);
  const noTopics = filtered ? (
    "No matching topics. Clear the search to see all topics."
  ) : (
    <Empty title="No topics yet" guide="tutorials/first-steps">
      A topic is a named log of records. Create one, or produce to a new topic if auto.create.topics.enable is true. Topics that you may not
      describe are hidden.
    </Empty>
  );

  return (
    <Page
      title="Topics"
      aside={
        live.data && <span className="muted">{filtered ? `${count(total)} of ${count(live.data.total)}` : count(live.data.total)}</span>
      }
      actions={
        <>
          <Download className="btn" href={address(api(cluster.id, "/topics.csv"), filter)}>
            CSV
          </Download>
          <button type="button" className="btn primary" disabled={cluster.readOnly} onClick={() => setQuery({ create: "1" })}>
            Create topic
          </button>
        </>
      }
    >
      <div className="row">
        <Search label="Search topics by name" value={filter.q} onChange={(q) => setQuery({ q }, true)} />
        <Check label="Internal topics" checked={showInternal} onChange={(on) => change({ showInternal: on })} />
        <Check
          label="Unhealthy only"
          checked={filter.health === "problem"}
          onChange={(on) => setQuery({ health: on ? "problem" : null })}
        />
        {selected.size > 0 && (
          <span className="row" role="group" aria-label="Selected topics">
            <span>{plural(selected.size, "topic")} selected</span>
            <button type="button" className="btn small" disabled={cluster.readOnly} onClick={() => setBulk("config")}>
              Change config
            </button>
            <button type="button" className="btn small" disabled={cluster.readOnly} onClick={() => setBulk("purge")}>
              Purge
            </button>
            <button type="button" className="btn small danger" disabled={cluster.readOnly} onClick={() => setBulk("delete")}>
              Delete
            </button>
            <button type="button" className="btn small quiet" onClick={clearSelection}>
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
        onRange={rowWindow.onRange}
        selected={(t) => selected.has(t.name)}
        sort={{ by: filter.sort, descending: filter.desc }}
        minWidth={980}
        phoneColumns={["select", "name", "lag"]}
        onSort={(s) => setQuery({ sort: s.by === "name" ? null : s.by, desc: s.descending ? "1" : null }, true)}
        empty={live.data ? noTopics : "Loading…"}
      />
      {query.get("create") && <CreateTopic onClose={() => setQuery({ create: null })} />}
      {bulk === "delete" && (
        <BulkDelete
          noun="topic"
          names={selectedNames}
          change={{ method: "POST", path: api(cluster.id, "/topics/bulk"), body: { action: "delete", topics: selectedNames } }}
          warning="These topics will be permanently deleted."
          onClose={() => setBulk(undefined)}
          onDone={clearSelection}
        />
      )}
      {bulk && bulk !== "delete" && (
        <BulkDialog action={bulk} topics={selectedNames} onClose={() => setBulk(undefined)} onDone={clearSelection} />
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
      cell: (topic) => (
        <input type="checkbox" aria-label={`Select ${topic.name}`} checked={selected.has(topic.name)} onChange={() => toggle(topic.name)} />
      ),
    },
    {
      id: "name",
      title: "Name",
      width: "minmax(140px, 3fr)",
      sortable: true,
      cell: (topic) => (
        <>
          <Link href={to.topic(cluster, topic.name)} title={topic.name}>
            <Name of={topic.name} />
          </Link>
          {topic.internal && <span className="muted"> internal</span>}
        </>
      ),
    },
    { id: "health", title: "Health", width: "80px", sortable: true, cell: (topic) => <Health topic={topic} /> },
    { id: "partitions", title: "Partitions", width: "80px", num: true, sortable: true, cell: (topic) => count(topic.partitions) },
    {
      id: "replicationFactor",
      title: "Replicas",
      width: "56px",
      num: true,
      sortable: true,
      cell: (topic) => count(topic.replicationFactor),
    },
    {
      id: "records",
      title: "Records",
      width: "80px",
      num: true,
      sortable: true,
      cell: (topic) => (
        <span
          title={
            topic.exact ? "" : "Upper bound: end offsets minus start offsets, which includes compacted records and transaction markers"
          }
        >
          <Sampled staleSince={topic.staleSince}>
            {topic.records === "-1" ? "–" : `${topic.exact ? "" : "≤ "}${count(topic.records)}`}
          </Sampled>
        </span>
      ),
    },
    {
      id: "bytes",
      title: "Disk usage",
      width: "76px",
      num: true,
      sortable: true,
      cell: (topic) => <Sampled staleSince={topic.staleSince}>{bytes(topic.bytes)}</Sampled>,
    },
    {
      id: "in",
      title: "Records in",
      width: "76px",
      num: true,
      sortable: true,
      cell: (topic) => <span className={topic.in > 0 ? undefined : "muted"}>{rate(topic.in)}</span>,
    },
    { id: "retention", title: "Retention", width: "92px", num: true, cell: retention },
    { id: "groups", title: "Groups", width: "52px", num: true, sortable: true, cell: (topic) => count(topic.groups) },
    {
      id: "lag",
      title: "Lag",
      width: "76px",
      num: true,
      sortable: true,
      cell: (topic) => <Sampled staleSince={topic.staleSince}>{topic.lag === "-1" ? "–" : count(topic.lag)}</Sampled>,
    },
  ];
}

function Health({ topic }: { topic: TopicRow }) {
  if (topic.offline > 0) return <Status level="bad">{topic.offline} offline</Status>;
  if (topic.underReplicated > 0) return <Status level="warning">{topic.underReplicated} under-replicated</Status>;
  if (topic.staleSince !== undefined) return <Status level="unknown">unknown</Status>;
  return <Status level="good">in sync</Status>;
}
