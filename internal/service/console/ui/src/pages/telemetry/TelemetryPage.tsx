import { useState } from "react";
import { get } from "../../api/client.ts";
import type { Telemetry, TelemetryClient } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { ago, count, duration } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { age } from "../../lib/order.ts";
import { type Column, DataTable } from "../../parts/DataTable.tsx";
import { Search } from "../../parts/Field.tsx";
import { Page, Section, Show } from "../../parts/Page.tsx";
import { Empty } from "../../parts/Plain.tsx";
import { Note } from "../../parts/Status.tsx";
import { ClientDialog } from "./ClientDialog.tsx";
import { Subscriptions } from "./Subscriptions.tsx";

/** The Client metrics page: subscriptions, and the metrics that clients push (KIP-714). */
export default function TelemetryPage() {
  const { id } = useCluster();
  const [search, setSearch] = useState("");
  const [selected, setSelected] = useState<TelemetryClient>();

  // The search is not part of the key, so that the page and its search field stay visible while it reloads.
  const loaded = useLoad(`telemetry/${id}`, (signal) => get<Telemetry>(api(id, "/telemetry"), { q: search }, signal), 3000);

  return (
    <Page title="Client metrics">
      <Show of={loaded}>
        {(telemetry) => (
          <>
            <Subscriptions telemetry={telemetry} onChange={loaded.reload} />
            <Section title="Clients">
              {telemetry.unsupported && <Note level="info">{telemetry.unsupported}</Note>}
              {telemetry.warnings?.map((w) => (
                <Note key={w} level="warning">
                  {w}
                </Note>
              ))}
              <div className="row">
                <Search
                  label="Search clients"
                  value={search}
                  onChange={(q) => {
                    setSearch(q);
                    loaded.reload();
                  }}
                />
                {telemetry.truncated && (
                  <span className="muted">Only the clients that pushed most recently are listed. Search to find others.</span>
                )}
              </div>
              <DataTable
                label="Clients"
                columns={columns(setSelected)}
                total={telemetry.clients.length}
                partial={telemetry.truncated}
                row={(i) => telemetry.clients[i]}
                rowKey={(c) => `${c.principal} ${c.address} ${c.instanceId}`}
                onRow={setSelected}
                minWidth={960}
                empty={
                  <Empty title="No client metrics" guide="operate/monitoring">
                    {emptyText(telemetry, search)}
                  </Empty>
                }
              />
            </Section>
          </>
        )}
      </Show>
      {selected && <ClientDialog client={selected} onClose={() => setSelected(undefined)} />}
    </Page>
  );
}

function emptyText(telemetry: Telemetry, search: string): string {
  if (search) return "No clients match the search.";
  if (telemetry.subscriptions.length === 0) return "Clients push metrics only if a subscription requests them.";
  return "No clients yet. A running client can take five minutes to notice a subscription, and may need a restart for the first one.";
}

function lastPush(client: TelemetryClient): string {
  if (Number(client.pushed) === 0) return "not yet";
  return `${ago(Number(client.pushed), Date.now())}${client.terminated ? " (closed)" : ""}`;
}

const columns = (select: (c: TelemetryClient) => void): Column<TelemetryClient>[] => [
  {
    id: "client",
    title: "Client ID",
    width: "minmax(160px, 2fr)",
    value: (c) => c.clientId,
    cell: (c) => <span title={c.clientId}>{c.clientId}</span>,
  },
  { id: "software", title: "Software", width: "minmax(160px, 2fr)", value: (c) => `${c.softwareName} ${c.softwareVersion}` },
  {
    id: "principal",
    title: "Principal",
    width: "minmax(130px, 1fr)",
    value: (c) => c.principal,
    cell: (c) => <span title={c.principal}>{c.principal}</span>,
  },
  { id: "address", title: "Address", width: "minmax(110px, 1fr)", value: (c) => c.address },
  { id: "interval", title: "Interval", width: "80px", num: true, value: (c) => c.intervalMs, cell: (c) => duration(c.intervalMs) },
  { id: "pushed", title: "Last push", width: "150px", value: (c) => age(c.pushed), cell: lastPush },
  {
    id: "series",
    title: "Metrics",
    width: "170px",
    value: (c) => c.series,
    cell: (client) => (
      <button type="button" className="btn small" onClick={() => select(client)}>
        {count(client.series)} series{client.dropped > 0 && `, ${count(client.dropped)} dropped`}
      </button>
    ),
  },
];
