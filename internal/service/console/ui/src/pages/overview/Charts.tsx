import { useMemo } from "react";
import { get } from "../../api/client.ts";
import { usePaused } from "../../api/live.ts";
import type { ClusterHistory } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { bytes, compact, duration } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { type Marker, smooth, withGaps } from "../../lib/series.ts";
import { Show } from "../../parts/Page.tsx";
import { Note } from "../../parts/Status.tsx";
import { TimeChart } from "../../parts/TimeChart.tsx";
import css from "./Overview.module.css";

interface Props {
  minutes: number;
  markers: Marker[];
}

/** The cluster's traffic, lag and request latency over the last minutes. */
export default function Charts({ minutes, markers }: Props) {
  const { id } = useCluster();
  const paused = usePaused();
  const intervalMs = minutes <= 60 ? 5000 : 60_000;

  const loaded = useLoad(
    `history/${id}/${minutes}`,
    (signal) => get<ClusterHistory>(api(id, "/history"), { minutes }, signal),
    paused ? undefined : intervalMs,
  );

  return <Show of={loaded}>{(history) => <ChartGrid history={history} minutes={minutes} markers={markers} />}</Show>;
}

function ChartGrid({ history, minutes, markers }: Props & { history: ClusterHistory }) {
  const series = useMemo(() => {
    const line = (name: string, values: number[]) => ({ name, values: withGaps(values) });
    // Commits come in bursts. Both rates are averaged alike, so that they remain comparable.
    const averaged = (name: string, values: number[]) => ({ name, values: smooth(history.times, withGaps(values), 30_000) });

    // The traffic in bytes is known only if all brokers expose their metrics, and the user has the permissions to see it.
    const measured = history.bytesIn.some((v) => v >= 0);
    return {
      records: [averaged("produced", history.recordsIn), averaged("committed by groups", history.recordsOut)],
      bytes: measured ? [line("in", history.bytesIn), line("out", history.bytesOut)] : [line("log growth", history.logGrowth)],
      lag: [line("all groups", history.lag)],
      latency: [line("produce (total time)", history.produceMs), line("fetch (local time)", history.fetchMs)],
    };
  }, [history]);

  // Fetches do not count, because followers and idle consumers send them all the time.
  const { recordsIn, recordsOut, bytesIn, bytesOut, logGrowth, lag, produceMs } = history;
  const active = [recordsIn, recordsOut, bytesIn, bytesOut, logGrowth, lag, produceMs].some((values) => values.some((v) => v > 0));
  if (!active) return <p className="muted">No traffic or lag was recorded in this period.</p>;

  const hasLatency = [...history.produceMs, ...history.fetchMs].some((v) => v >= 0); // an empty chart shows the problem itself

  const unlabeled = markers.map((m) => ({ ...m, label: "" })); // the first chart names them for all
  const common = { times: history.times, minutes, height: 148, markers: unlabeled, empty: "No data for this period." };

  return (
    <div className={css.charts}>
      <TimeChart
        title="Records"
        label="Records per second"
        series={series.records}
        format={(v) => `${compact(v)}/s`}
        {...common}
        markers={markers}
      />
      <TimeChart title="Bytes" label="Bytes per second" series={series.bytes} format={(v) => `${bytes(v)}/s`} binary {...common} />
      <TimeChart title="Lag" label="Consumer lag in records" series={series.lag} format={compact} whole {...common} />
      <TimeChart
        title="p99 latency"
        label="p99 request latency"
        series={series.latency}
        format={duration}
        {...common}
        empty={`No latency data. ${history.latencyProblem ?? "The brokers received no produce or fetch requests."}`}
      />
      {hasLatency && history.latencyProblem && (
        <div className={css.chartsNote}>
          <Note level="info">{history.latencyProblem}</Note>
        </div>
      )}
    </div>
  );
}
