import { useState } from "react";
import { get } from "../../api/client.ts";
import type { Broker, BrokerMetrics, Metric } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { bytes, count, duration, rate } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { type Column, DataTable } from "../../parts/DataTable.tsx";
import { Search } from "../../parts/Field.tsx";
import { Section, Show } from "../../parts/Page.tsx";
import { Facts, PlainTable } from "../../parts/Plain.tsx";
import { Note, Status } from "../../parts/Status.tsx";

/** Shows a broker's request latencies, and all its metrics with their rates. */
export default function MetricsTab({ broker: b }: { broker: Broker }) {
  const { id } = useCluster();
  const path = api(id, `/brokers/${b.id}/metrics`);
  const loaded = useLoad(path, (signal) => get<BrokerMetrics>(path, {}, signal), 5000);
  const perSecond = useRates(loaded.data);

  return (
    <Show of={loaded}>
      {(m) =>
        m.known ? (
          <Known metrics={m} perSecond={perSecond} />
        ) : (
          <>
            <Note level="info">
              No metrics data. Metrics require a brolga broker whose metrics.listener is reachable from the console, and DESCRIBE_CONFIGS on
              the cluster. The values below come from the Kafka protocol.
            </Note>
            <Facts
              facts={[
                ["Records in", rate(b.in, " records")],
                ["Leaders", count(b.leaders)],
                ["Replicas", count(b.replicas)],
                ["Out of sync", count(b.outOfSync)],
                ["Disk usage", bytes(b.bytes)],
                ["Free space", bytes(b.freeBytes)],
              ]}
            />
          </>
        )
      }
    </Show>
  );
}

/** Returns the per-second rate of each counter between the last two samples. */
function useRates(now: BrokerMetrics | undefined): (name: string) => number | undefined {
  const [seen, setSeen] = useState<{ asOf: number; values: Map<string, number>; rates: Map<string, number> }>({
    asOf: 0,
    values: new Map(),
    rates: new Map(),
  });

  // Setting state during a render makes React render again at once, so a new sample is not shown with the previous rates.
  if (now?.known && now.asOf !== seen.asOf) {
    const { asOf, values } = seen;
    const rates = new Map<string, number>();
    const seconds = (now.asOf - asOf) / 1000;
    for (const v of now.values) {
      const before = values.get(v.name);
      if (before !== undefined && /_(total|count|sum)(\{|$)/.test(v.name)) rates.set(v.name, Math.max(0, v.value - before) / seconds);
    }

    setSeen({ asOf: now.asOf, values: new Map(now.values.map((v) => [v.name, v.value])), rates });
  }

  return (name) => seen.rates.get(name);
}

/** Formats a latency in milliseconds. */
const ms = (n: number | undefined) =>
  n === undefined || n >= 10_000 ? duration(n) : n > 0 && n < 0.1 ? "< 0.1 ms" : `${n < 10 ? n.toFixed(1) : Math.round(n)} ms`;

function Known({ metrics: m, perSecond }: { metrics: BrokerMetrics; perSecond: (name: string) => number | undefined }) {
  const [q, setQ] = useState("");

  const value = (name: string) => m.values.find((v) => v.name === name)?.value;
  const flow = (name: string) => {
    const n = perSecond(name);
    return n === undefined ? "–" : n > 0 && n < 0.1 ? "< 0.1 ms" : `${bytes(n)}/s`;
  };
  const cpu = perSecond("process_cpu_seconds_total");

  const words = q.toLowerCase().split(/\s+/).filter(Boolean);
  const shown = m.values.filter((v) => words.every((w) => v.name.toLowerCase().includes(w)));

  const columns: Column<Metric>[] = [
    {
      id: "name",
      title: "Metric",
      width: "minmax(320px, 4fr)",
      value: (v) => v.name,
      cell: (v) => (
        <span className="mono" title={v.name}>
          {v.name}
        </span>
      ),
    },
    {
      id: "value",
      title: "Value",
      width: "160px",
      num: true,
      value: (v) => v.value,
      cell: (v) => (Number.isInteger(v.value) ? count(v.value) : v.value.toPrecision(4)),
    },
    { id: "rate", title: "Per second", width: "112px", num: true, value: (v) => perSecond(v.name), cell: (v) => rate(perSecond(v.name)) },
  ];

  return (
    <>
      <Facts
        facts={[
          ["Bytes in", flow("kafka_server_brokertopicmetrics_bytesin_total")],
          ["Bytes out", flow("kafka_server_brokertopicmetrics_bytesout_total")],
          ["Replication in", flow("kafka_server_brokertopicmetrics_replicationbytesin_total")],
          ["Replication out", flow("kafka_server_brokertopicmetrics_replicationbytesout_total")],
          ["CPU", cpu === undefined ? "–" : `${(cpu * 100).toFixed(1)} %`],
          ["Memory", bytes(value("process_resident_memory_bytes"))],
          ["Open files", count(value("process_open_fds"))],
        ]}
      />
      <Section
        title="Requests"
        aside={<span className="muted">counts since startup; p50 and p99 of recent total time, including fetch wait</span>}
      >
        <PlainTable
          label="Requests"
          rows={m.requests.filter((r) => r.count > 0)}
          columns={[
            { title: "API", value: (r) => r.api },
            { title: "Requests", num: true, value: (r) => r.count },
            { title: "Errors", num: true, value: (r) => r.errors },
            { title: "p50", num: true, value: (r) => r.medianMs },
            { title: "p99", num: true, value: (r) => r.p99Ms },
            { title: "Total time", num: true, value: (r) => r.sumMs },
          ]}
        >
          {(r) => (
            <tr key={r.api}>
              <td>{r.api}</td>
              <td className="num">{count(r.count)}</td>
              <td className="num">{r.errors > 0 ? <Status level="warning">{count(r.errors)}</Status> : "0"}</td>
              <td className="num">{ms(r.medianMs)}</td>
              <td className="num">{ms(r.p99Ms)}</td>
              <td className="num">{ms(r.sumMs)}</td>
            </tr>
          )}
        </PlainTable>
      </Section>
      <Section
        title="All metrics"
        aside={
          <span className="muted">
            {shown.length === m.values.length ? count(shown.length) : `${count(shown.length)} of ${count(m.values.length)}`}
          </span>
        }
      >
        <div className="row">
          <Search label="Search metrics" value={q} onChange={setQ} />
        </div>
        <DataTable
          label="All metrics"
          columns={columns}
          total={shown.length}
          row={(i) => shown[i]}
          rowKey={(v) => v.name}
          minWidth={640}
          height="480px"
          empty="No matching metrics."
        />
      </Section>
    </>
  );
}
