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
export default function MetricsTab({ broker }: { broker: Broker }) {
  const { id } = useCluster();
  const path = api(id, `/brokers/${broker.id}/metrics`);
  const loaded = useLoad(path, (signal) => get<BrokerMetrics>(path, {}, signal), 5000);
  const perSecond = useRates(loaded.data);

  return (
    <Show of={loaded}>
      {(metrics) =>
        metrics.known ? (
          <MetricTables metrics={metrics} perSecond={perSecond} />
        ) : (
          <>
            <Note level="info">
              No metrics data. Metrics require a brolga broker whose metrics.listener is reachable from the console, and DESCRIBE_CONFIGS on
              the cluster. The values below come from the Kafka protocol.
            </Note>
            <Facts
              facts={[
                ["Records in", rate(broker.in, " records")],
                ["Leaders", count(broker.leaders)],
                ["Replicas", count(broker.replicas)],
                ["Out of sync", count(broker.outOfSync)],
                ["Disk usage", bytes(broker.bytes)],
                ["Free space", bytes(broker.freeBytes)],
              ]}
            />
          </>
        )
      }
    </Show>
  );
}

/** Returns the per-second rate of each counter between the last two samples. */
function useRates(sample: BrokerMetrics | undefined): (name: string) => number | undefined {
  const [previous, setPrevious] = useState<{ asOf: number; values: Map<string, number>; rates: Map<string, number> }>({
    asOf: 0,
    values: new Map(),
    rates: new Map(),
  });

  // Setting state during a render makes React render again at once, so a new sample is not shown with the previous rates.
  if (sample?.known && sample.asOf !== previous.asOf) {
    const { asOf, values } = previous;
    const rates = new Map<string, number>();
    const seconds = (sample.asOf - asOf) / 1000;
    for (const metric of sample.values) {
      const before = values.get(metric.name);
      const isCounter = /_(total|count|sum)(\{|$)/.test(metric.name);
      // A counter falls when the broker restarts.
      if (before !== undefined && isCounter) rates.set(metric.name, Math.max(0, metric.value - before) / seconds);
    }

    setPrevious({ asOf: sample.asOf, values: new Map(sample.values.map((v) => [v.name, v.value])), rates });
  }

  return (name) => previous.rates.get(name);
}

/** Formats a latency in milliseconds. */
function latency(ms: number | undefined): string {
  if (ms === undefined || ms >= 10_000) return duration(ms);
  if (ms > 0 && ms < 0.1) return "< 0.1 ms";
  return `${ms < 10 ? ms.toFixed(1) : Math.round(ms)} ms`;
}

function MetricTables({ metrics, perSecond }: { metrics: BrokerMetrics; perSecond: (name: string) => number | undefined }) {
  const [search, setSearch] = useState("");

  const value = (name: string) => metrics.values.find((v) => v.name === name)?.value;
  const byteRate = (name: string) => {
    const n = perSecond(name);
    return n === undefined ? "–" : n > 0 && n < 0.1 ? "< 0.1 B/s" : `${bytes(n)}/s`;
  };
  const cpu = perSecond("process_cpu_seconds_total");

  const words = search.toLowerCase().split(/\s+/).filter(Boolean);
  const shown = metrics.values.filter((v) => words.every((w) => v.name.toLowerCase().includes(w)));

  const columns: Column<Metric>[] = [
    {
      id: "name",
      title: "Metric",
      width: "minmax(320px, 4fr)",
      value: (v) => v.name,
      cell: (metric) => (
        <span className="mono" title={metric.name}>
          {metric.name}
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
          ["Bytes in", byteRate("kafka_server_brokertopicmetrics_bytesin_total")],
          ["Bytes out", byteRate("kafka_server_brokertopicmetrics_bytesout_total")],
          ["Replication in", byteRate("kafka_server_brokertopicmetrics_replicationbytesin_total")],
          ["Replication out", byteRate("kafka_server_brokertopicmetrics_replicationbytesout_total")],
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
          rows={metrics.requests.filter((r) => r.count > 0)}
          columns={[
            { title: "API", value: (r) => r.api },
            { title: "Requests", num: true, value: (r) => r.count },
            { title: "Errors", num: true, value: (r) => r.errors },
            { title: "p50", num: true, value: (r) => r.medianMs },
            { title: "p99", num: true, value: (r) => r.p99Ms },
            { title: "Total time", num: true, value: (r) => r.sumMs },
          ]}
        >
          {(request) => (
            <tr key={request.api}>
              <td>{request.api}</td>
              <td className="num">{count(request.count)}</td>
              <td className="num">{request.errors > 0 ? <Status level="warning">{count(request.errors)}</Status> : "0"}</td>
              <td className="num">{latency(request.medianMs)}</td>
              <td className="num">{latency(request.p99Ms)}</td>
              <td className="num">{latency(request.sumMs)}</td>
            </tr>
          )}
        </PlainTable>
      </Section>
      <Section
        title="All metrics"
        aside={
          <span className="muted">
            {shown.length === metrics.values.length ? count(shown.length) : `${count(shown.length)} of ${count(metrics.values.length)}`}
          </span>
        }
      >
        <div className="row">
          <Search label="Search metrics" value={search} onChange={setSearch} />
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
