import { useMemo } from "react";
import { get } from "../../api/client.ts";
import { usePaused } from "../../api/live.ts";
import type { ClusterHistory } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { bytes, compact, duration } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { Show } from "../../parts/Page.tsx";
import { TimeChart } from "../../parts/TimeChart.tsx";
import css from "./Overview.module.css";

/** How the cluster did in the last minutes or hours. */
export default function Charts({ minutes }: { minutes: number }) {
  const { id } = useCluster();
  const paused = usePaused();
  const everyMs = minutes <= 60 ? 5000 : 60_000;
  const loaded = useLoad(
    `history/${id}/${minutes}`,
    (signal) => get<ClusterHistory>(api(id, "/history"), { minutes }, signal),
    paused ? undefined : everyMs,
  );
  return <Show of={loaded}>{(h) => <Four history={h} spanMs={minutes * 60_000} />}</Show>;
}

function Four({ history: h, spanMs }: { history: ClusterHistory; spanMs: number }) {
  const series = useMemo(() => {
    const line = (name: string, values: number[]) => ({ name, values: values.map((v) => (v < 0 ? null : v)) });
    const measured = h.bytesIn.some((v) => v >= 0);
    return {
      records: [line("written", h.recordsIn), line("committed by groups", h.recordsOut)],
      bytes: measured ? [line("in", h.bytesIn), line("out", h.bytesOut)] : [line("growth of the logs", h.logGrowth)],
      lag: [line("all groups", h.lag)],
      latency: [line("produce", h.produceMs), line("fetch", h.fetchMs)],
    };
  }, [h]);
  const common = { times: h.times, spanMs, height: 148 };
  return (
    <div className={css.charts}>
      <TimeChart title="Records" label="Records per second" series={series.records} format={(v) => `${compact(v)}/s`} {...common} />
      <TimeChart title="Bytes" label="Bytes per second" series={series.bytes} format={(v) => `${bytes(v)}/s`} binary {...common} />
      <TimeChart title="Lag" label="Records that groups are behind" series={series.lag} format={compact} {...common} />
      <TimeChart
        title="Request time, 99 %"
        label="Time that 99 of 100 requests stay below"
        series={series.latency}
        format={duration}
        {...common}
        empty="Brokers with metrics.listener tell it, which Apache Kafka's do not have."
      />
    </div>
  );
}
