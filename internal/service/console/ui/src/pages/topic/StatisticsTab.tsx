import { useState } from "react";
import { Link } from "wouter";
import type { SizeStatistics, Statistics } from "../../api/types.ts";
import { to, useCluster } from "../../lib/cluster.ts";
import { bytes, count, duration, plural, time } from "../../lib/format.ts";
import { oneLine } from "../../lib/message.ts";
import { amount } from "../../lib/order.ts";
import { useSettings } from "../../lib/settings.ts";
import { Section } from "../../parts/Page.tsx";
import { Empty, Facts, PlainTable } from "../../parts/Plain.tsx";
import { Note } from "../../parts/Status.tsx";
import { TimeChart } from "../../parts/TimeChart.tsx";
import { readDeserializers } from "./deserializers.ts";
import css from "./Statistics.module.css";
import { start, useJob } from "./statisticsJob.ts";

const sampleSizes: [string, string][] = [
  ["", "All records"],
  ["1000000", "Newest 1,000,000"],
  ["100000", "Newest 100,000"],
];

/** Scans a topic and shows its statistics, updating them during the scan. */
export default function StatisticsTab({ topic }: { topic: string }) {
  const { id } = useCluster();
  const [newest, setNewest] = useState("");
  const job = useJob(id, topic);
  const result = job?.result;

  return (
    <div className="stack">
      <div className="row">
        <select
          className="input"
          aria-label="Records to analyze"
          value={newest}
          disabled={job?.running}
          onChange={(e) => setNewest(e.target.value)}
        >
          {sampleSizes.map(([value, name]) => (
            <option key={value} value={value}>
              {name}
            </option>
          ))}
        </select>
        {job?.running ? (
          <button type="button" className="btn" onClick={job.stop}>
            Stop
          </button>
        ) : (
          <button
            type="button"
            className="btn primary"
            onClick={() => void start(id, topic, { newest: newest || undefined, ...readDeserializers(id, topic) })}
          >
            {result ? "Analyze again" : "Analyze"}
          </button>
        )}
        {job?.running && (
          <progress
            className={css.progress}
            aria-label="Progress"
            max={Math.max(1, Number(result?.total ?? 1))}
            value={Number(result?.seen ?? 0)}
          />
        )}
        {result && (
          <span className="muted" role="status">
            {job?.running
              ? `${count(result.seen)} of ${count(result.total)}`
              : `${result.seen === result.total ? "" : "stopped after "}${plural(result.records, "record")} in ${duration(result.millis)}`}
          </span>
        )}
      </div>
      {job?.error && (
        <Note level="bad">
          {job.error.message} {job.error.hint}
        </Note>
      )}
      {result?.warning && <Note level="warning">{result.warning}</Note>}
      {result ? (
        <Result topic={topic} result={result} />
      ) : (
        !job && (
          <Empty title="No statistics yet" guide="use/console">
            The analysis reads the topic once, without throttling. It continues while you view other pages.
          </Empty>
        )
      )}
    </div>
  );
}

function Result({ topic, result }: { topic: string; result: Statistics }) {
  const { id } = useCluster();
  const { zone } = useSettings();

  const share = (n: string) => (result.records === "0" ? "" : ` (${percent(Number(n) / Number(result.records))})`);
  const buckets = result.times.times;
  const edge = Number(result.stepMs); // so that a single bucket is a peak, not a dot
  const times = buckets.length > 0 ? [buckets[0]! - edge, ...buckets, buckets.at(-1)! + edge] : [];
  const step = { 60_000: "minute", 3_600_000: "hour", 86_400_000: "day" }[Number(result.stepMs)] ?? duration(result.stepMs);

  return (
    <>
      <Facts
        facts={[
          ["Records", count(result.records)],
          ["Null keys", `${count(result.nullKeys)}${share(result.nullKeys)}`],
          ["Tombstones", `${count(result.tombstones)}${share(result.tombstones)}`],
          ["Distinct keys", `${result.estimated ? "about " : ""}${count(result.distinct)}`],
          ["Oldest", time(result.oldest, zone)],
          ["Newest", time(result.newest, zone)],
        ]}
      />
      <Section title={`Records per ${step}`}>
        <TimeChart
          label={`Records per ${step}`}
          times={times}
          series={[{ name: "Records", values: buckets.length > 0 ? [0, ...result.times.values, 0] : [] }]}
          format={(v) => count(Math.round(v))}
        />
      </Section>
      <div className={css.columns}>
        <Sizes title="Value size" sizes={result.values} />
        <Sizes title="Key size" sizes={result.keys} />
        {result.headers.count !== "0" && <Sizes title="Header size" sizes={result.headers} />}
      </div>
      <div className={css.columns}>
        <Section title="Most frequent keys">
          <PlainTable
            label="Most frequent keys"
            rows={result.topKeys}
            columns={[
              { title: "Key", value: (top) => oneLine(top.key) },
              { title: "Records", num: true, value: (top) => amount(top.count) },
              { title: "Share", num: true, value: (top) => amount(top.count) },
            ]}
          >
            {(top, i) => (
              <tr key={i}>
                <td className="mono">
                  <Link href={`${to.topic(id, topic)}?q=${encodeURIComponent(top.key.text ?? top.key.data)}`}>{oneLine(top.key)}</Link>
                </td>
                <td className="num">
                  {top.over === "0" ? "" : "≤ "}
                  {count(top.count)}
                </td>
                <td className="num">{percent(Number(top.count) / Number(result.records))}</td>
              </tr>
            )}
          </PlainTable>
        </Section>
        <Section title="Partitions">
          <PlainTable
            label="Records by partition"
            rows={result.partitions}
            columns={[
              { title: "Partition", num: true, value: (p) => p.partition },
              { title: "Records", num: true, value: (p) => amount(p.records) },
              { title: "Share", num: true, value: (p) => amount(p.records) },
              { title: "Uncompressed", num: true, value: (p) => amount(p.bytes) },
            ]}
          >
            {(p) => (
              <tr key={p.partition}>
                <td className="num">{p.partition}</td>
                <td className="num">{count(p.records)}</td>
                <td className="num">{result.records === "0" ? "–" : percent(Number(p.records) / Number(result.records))}</td>
                <td className="num">{bytes(p.bytes)}</td>
              </tr>
            )}
          </PlainTable>
        </Section>
      </div>
    </>
  );
}

const percent = (part: number) => `${part > 0 && part < 0.1 ? (part * 100).toFixed(1) : Math.round(part * 100)}%`;

function Sizes({ title, sizes }: { title: string; sizes: SizeStatistics }) {
  const max = Math.max(...sizes.buckets.map((bucket) => Number(bucket.count)), 1);
  if (sizes.count === "0")
    return (
      <Section title={title}>
        <p className="muted">none</p>
      </Section>
    );

  return (
    <Section
      title={title}
      aside={
        <span className="muted">
          p50 ≤ {bytes(sizes.median)}, p99 ≤ {bytes(sizes.p99)}, max {bytes(sizes.max)}
        </span>
      }
    >
      <dl className={css.bars}>
        {sizes.buckets.map((bucket) => (
          <div key={bucket.below} style={{ display: "contents" }}>
            <dt>&lt; {bytes(bucket.below)}</dt>
            <dd>
              <span className={css.bar} style={{ width: `${(100 * Number(bucket.count)) / max}%` }} />
              <span className="num">{count(bucket.count)}</span>
            </dd>
          </div>
        ))}
      </dl>
    </Section>
  );
}
