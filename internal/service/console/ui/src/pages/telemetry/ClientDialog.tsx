import { useState } from "react";
import { get } from "../../api/client.ts";
import type { ClientSeries, ClientValue, TelemetryClient } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { useLoad } from "../../lib/load.ts";
import { type Column, DataTable } from "../../parts/DataTable.tsx";
import { Dialog } from "../../parts/Dialog.tsx";
import { Search } from "../../parts/Field.tsx";
import { Show } from "../../parts/Page.tsx";
import { Facts } from "../../parts/Plain.tsx";

/** Shows the latest values that a client has pushed. */
export function ClientDialog({ client, onClose }: { client: TelemetryClient; onClose: () => void }) {
  const { id } = useCluster();
  const [search, setSearch] = useState("");

  const { broker, principal, address, instanceId } = client;
  const loaded = useLoad(
    `telemetry/${id}/${broker}/${instanceId}`,
    (signal) => get<ClientSeries>(api(id, "/telemetry/series"), { broker, principal, address, instanceId }, signal),
    3000,
  );

  return (
    <Dialog title={`Metrics of ${client.clientId || instanceId}`} onClose={onClose} wide>
      <Facts
        facts={[
          ["Instance ID", instanceId],
          ["Principal", principal],
          ["Pushes to", `Broker ${broker}`],
        ]}
      />
      <Search label="Search metrics" value={search} onChange={setSearch} />
      <Show of={loaded}>
        {({ series }) => {
          const rows = series.filter((s) => `${s.metric} ${labelText(s)}`.toLowerCase().includes(search.toLowerCase()));
          return (
            <DataTable
              label="Metrics"
              columns={columns}
              total={rows.length}
              row={(i) => rows[i]}
              rowKey={(s) => `${s.name} ${JSON.stringify(s.labels)}`}
              minWidth={640}
              height="50vh"
              empty={search ? "No metrics match the search." : "The client has not pushed any metrics recently."}
            />
          );
        }}
      </Show>
    </Dialog>
  );
}

const labelText = (series: ClientValue) =>
  Object.entries(series.labels ?? {})
    .map(([name, value]) => `${name}=${value}`)
    .join(", ");

/** Omits the common prefix, and shows which part of a histogram a series is. */
function shortName(series: ClientValue): string {
  const part = /_(count|sum)_total$/.exec(series.name)?.[1];
  const name = series.metric.replace(/^org\.apache\.kafka\./, "");
  return part && !name.includes(part) ? `${name} (${part})` : name;
}

const columns: Column<ClientValue>[] = [
  { id: "metric", title: "Metric", width: "minmax(300px, 3fr)", value: shortName, cell: (s) => <span title={s.name}>{shortName(s)}</span> },
  {
    id: "labels",
    title: "Labels",
    width: "minmax(180px, 2fr)",
    value: labelText,
    cell: (s) => <span title={labelText(s)}>{labelText(s)}</span>,
  },
  {
    id: "value",
    title: "Value",
    width: "140px",
    num: true,
    value: (s) => s.value,
    cell: (s) => s.value.toLocaleString("en-US", { maximumFractionDigits: 3 }),
  },
];
