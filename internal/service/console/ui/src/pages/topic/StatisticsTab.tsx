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
  const r = job?.result;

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
            {r ? "Analyze again" : "Analyze"}
          </button>
        )}
        {job?.running && (
          <progress className={css.progress} aria-label="Progress" max={Math.max(1, Number(r?.total ?? 1))} value={Number(r?.seen ?? 0)} />
        )}
        {r && (
          <span className="muted" role="status">
            {job?.running
              ? `${count(r.seen)} of ${count(r.total)}`
              : `${r.seen === r.total ? "" : "stopped after "}${plural(r.records, "record")} in ${duration(r.millis)}`}
          </span>
        )}
      </div>
      {job?.error && (
        <Note level="bad">
          {job.error.message} {job.error.hint}
        </Note>
      )}
      {r?.warning && <Note level="warning">{r.warning}</Note>}
      {r ? (
        <Result topic={topic} result={r} />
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

function Result({ topic, result: r }: { topic: string; result: Statistics }) {
  const { id } = useCluster();
  const { zone } = useSettings();

  const part = (n: string) => (r.records === "0" ? "" : ` (${percent(Number(n) / Number(r.records))})`);
  const at = r.times.times;
  const edge = Number(r.stepMs); // so that a single bucket is a peak, not a dot
  const times = at.length > 0 ? [at[0]! - edge, ...at, at.at(-1)! + edge] : [];
  const step = { 60_000: "minute", 3_600_000: "hour", 86_400_000: "day" }[Number(r.stepMs)] ?? duration(r.stepMs);

  return (
    <>
      <Facts
        facts={[
          ["Records", count(r.records)],
          ["Null keys", `${count(r.nullKeys)}${part(r.nullKeys)}`],
          ["Tombstones", `${count(r.tombstones)}${part(r.tombstones)}`],
          ["Distinct keys", `${r.estimated ? "about " : ""}${count(r.distinct)}`],
          ["Oldest", time(r.oldest, zone)],
          ["Newest", time(r.newest, zone)],
        ]}
      />
      <Section title={`Records per ${step}`}>
        <TimeChart
          label={`Records per ${step}`}
          times={times}
          series={[{ name: "Records", values: at.length > 0 ? [0, ...r.times.values, 0] : [] }]}
          format={(v) => count(Math.round(v))}
        />
      </Section>
      <div className={css.columns}>
        <Sizes title="Value size" sizes={r.values} />
        <Sizes title="Key size" sizes={r.keys} />
        {r.headers.count !== "0" && <Sizes title="Header size" sizes={r.headers} />}
      </div>
      <div className={css.columns}>
        <Section title="Most frequent keys">
          <PlainTable
            label="Most frequent keys"
            rows={r.topKeys}
            columns={[
              { title: "Key", value: (k) => oneLine(k.key) },
              { title: "Records", num: true, value: (k) => amount(k.count) },
              { title: "Share", num: true, value: (k) => amount(k.count) },
            ]}
          >
            {(k, i) => (
              <tr key={i}>
                <td className="mono">
                  <Link href={`${to.topic(id, topic)}?q=${encodeURIComponent(k.key.text ?? k.key.data)}`}>{oneLine(k.key)}</Link>
                </td>
                <td className="num">
                  {k.over === "0" ? "" : "≤ "}
                  {count(k.count)}
                </td>
                <td className="num">{percent(Number(k.count) / Number(r.records))}</td>
              </tr>
            )}
          </PlainTable>
        </Section>
        <Section title="Partitions">
          <PlainTable
            label="Records by partition"
            rows={r.partitions}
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
                <td className="num">{r.records === "0" ? "–" : percent(Number(p.records) / Number(r.records))}</td>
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

function Sizes({ title, sizes: s }: { title: string; sizes: SizeStatistics }) {
  const max = Math.max(...s.buckets.map((b) => Number(b.count)), 1);
  if (s.count === "0")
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
          p50 ≤ {bytes(s.median)}, p99 ≤ {bytes(s.p99)}, max {bytes(s.max)}
        </span>
      }
    >
      <dl className={css.bars}>
        {s.buckets.map((b) => (
          <div key={b.below} style={{ display: "contents" }}>
            <dt>&lt; {bytes(b.below)}</dt>
            <dd>
              <span className={css.bar} style={{ width: `${(100 * Number(b.count)) / max}%` }} />
              <span className="num">{count(b.count)}</span>
            </dd>
          </div>
        ))}
      </dl>
    </Section>
  );
}
