import { useState } from "react";
import { Link } from "wouter";
import { get } from "../../api/client.ts";
import type { Mirror, MirrorLag, Mirrors, MirrorTopic } from "../../api/types.ts";
import { useConnectionFlags } from "../../lib/bootstrap.ts";
import { api, to, useCluster } from "../../lib/cluster.ts";
import { groupBy } from "../../lib/errors.ts";
import { bytes, count, duration, plural } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { amount } from "../../lib/order.ts";
import { CommandLine } from "../../parts/Command.tsx";
import { Page, Section, Show } from "../../parts/Page.tsx";
import { Empty, Facts, PlainTable } from "../../parts/Plain.tsx";
import { type Level, Note, Status } from "../../parts/Status.tsx";
import css from "../brokers/ReassignmentList.module.css";
import { Name } from "../../parts/Name.tsx";

/** The Mirrors page: the progress and lag of each mirrored topic, and whether it is ready to be promoted. */
export default function MirrorsPage() {
  const { id } = useCluster();
  const loaded = useLoad(`mirrors/${id}`, (signal) => get<Mirrors>(api(id, "/mirrors"), {}, signal), 3000);
  // After a failed refresh, an earlier lag of zero must not look current.
  const current = loaded.error ? { ...loaded, data: undefined } : loaded;

  return (
    <Page title="Mirrors">
      <Show of={current}>{(state) => <Content state={state} />}</Show>
    </Page>
  );
}

function Content({ state }: { state: Mirrors }) {
  const flags = useConnectionFlags();

  if (state.unsupported)
    return (
      <Empty title="Mirroring is not available" guide="operate/mirroring">
        This cluster runs Apache Kafka or an earlier release of brolga.
      </Empty>
    );
  if (state.mirrors.length === 0)
    return (
      <Empty title="This cluster has no mirrors" guide="operate/mirroring">
        <p>
          A mirror copies topics and group offsets from another Kafka or brolga cluster, for a migration or for disaster recovery. To check
          a cluster first, put its client settings in a file and run:
        </p>
        <CommandLine text={`brolga mirror assess old.properties${flags}`} />
      </Empty>
    );

  return state.mirrors.map((m) => <MirrorSection key={m.name} mirror={m} />);
}

// A topic is STOPPED once it is no longer mirrored, and is then writable.
const levels: Record<string, Level> = { MIRRORING: "info", FAILED: "bad", STOPPED: "none" };

const State = ({ state }: { state: string }) => <Status level={levels[state] ?? "warning"}>{state.toLowerCase()}</Status>;

const seconds = (n: number) => duration(Math.ceil(n) * 1000);

function lagText(lag: MirrorLag): string {
  if (lag.records === null) return "unknown";
  const records = plural(lag.records, "record");
  return lag.records === "0" || lag.seconds === null ? records : `${records}, ${seconds(lag.seconds)}`;
}

const pageSize = 50;

/** Sorts the topics that need attention first. */
const rank = (t: MirrorTopic) => [t.state === "FAILED", t.problems.length > 0, t.state !== "STOPPED", true].indexOf(true);

function MirrorSection({ mirror: m }: { mirror: Mirror }) {
  const [shown, setShown] = useState(pageSize);

  const brief = (lines: string[]) => lines.map((line) => (m.error ? line.replace(m.error, "see the error above") : line));
  const topics = m.topics.map((t) => ({ ...t, problems: brief(t.problems) })).sort((a, b) => rank(a) - rank(b));
  const remaining = topics.filter((t) => t.state !== "STOPPED").length;
  const ready = topics.filter((t) => t.ready).length;

  // A problem that several topics have is shown once, above the table. Each group repeats its text once per topic.
  const shared = groupBy(
    topics.flatMap((t) => [...new Set(t.problems)]),
    String,
  ).filter((same) => same.length > 1);

  const facts: [string, string][] = [["Source cluster", m.sourceClusterId]];
  if (remaining > 0)
    facts.push(
      ["Lag", lagText(m.lag)],
      ["Age of group offsets", m.offsetAgeSeconds === null ? "unknown" : seconds(m.offsetAgeSeconds)],
      ["Throttle", m.throttle === "0" ? "none" : `${bytes(m.throttle)}/s`],
      ["Ready to promote", `${count(ready)} of ${plural(remaining, "topic")}`],
    );

  return (
    <Section title={m.name} aside={<State state={m.state} />}>
      {m.error && <Note level="bad">The brokers keep retrying: {m.error}</Note>}
      {shared.map((same) => (
        <Note key={same[0]} level="warning">
          <details>
            <summary>
              {plural(same.length, "topic")}: {same[0]}
            </summary>
            {topics.flatMap((t) => (t.problems.includes(same[0]) ? t.name : [])).join(", ")}
          </details>
        </Note>
      ))}
      <Facts facts={facts} />
      {m.remarks.length > 0 && (
        <details open={m.remarks.length <= 3}>
          <summary>Skipped or delayed ({count(m.remarks.length)})</summary>
          <Lines lines={brief(m.remarks)} />
        </details>
      )}
      {topics.length === 0 ? (
        <p className="muted">No topics have been copied.</p>
      ) : (
        <Topics name={m.name} topics={topics} limit={shown} shared={shared.map((same) => same[0])} />
      )}
      {topics.length > shown && (
        <div>
          <button type="button" className="btn small" onClick={() => setShown(shown * 4)}>
            Show more topics ({count(topics.length - shown)})
          </button>
        </div>
      )}
      {remaining > 0 && ready === remaining && (
        <>
          <p>Once the source's producers have stopped, this command checks again and makes the topics writable:</p>
          <CommandLine text={m.promoteCommand} />
        </>
      )}
    </Section>
  );
}

const Lines = ({ lines }: { lines: string[] }) => [...new Set(lines)].map((line) => <div key={line}>{line}</div>);

function Topics({ name, topics, limit, shared }: { name: string; limit: number; shared: string[]; topics: MirrorTopic[] }) {
  const { id } = useCluster();
  return (
    <PlainTable
      label={`Topics of mirror ${name}`}
      limit={limit}
      rows={topics}
      columns={[
        { title: "Topic", value: (t) => t.name },
        { title: "Lag", value: (t) => (t.state === "STOPPED" ? undefined : amount(t.lag.records)) },
        { title: "State", value: (t) => t.state },
        { title: "Copied", value: (t) => (t.state === "STOPPED" ? undefined : t.percent) },
        { title: "Promotion", value: (t) => (t.state === "STOPPED" ? "writable" : t.ready ? "ready" : "not ready") },
      ]}
    >
      {(t) => (
        <tr key={t.name}>
          <td>
            <Link href={to.topic(id, t.name)}>
              <Name of={t.name} />
            </Link>
          </td>
          <td className="nowrap">{t.state === "STOPPED" ? "–" : lagText(t.lag)}</td>
          <td>
            <State state={t.state} />
          </td>
          <td>{t.state === "STOPPED" ? "–" : <Progress percent={t.percent} />}</td>
          <td className="wrap">
            <Readiness topic={t} />
            <Lines lines={t.problems.filter((p) => !shared.includes(p))} />
          </td>
        </tr>
      )}
    </PlainTable>
  );
}

function Progress({ percent }: { percent: number | null }) {
  if (percent === null) return "unknown";
  return (
    <>
      {Math.floor(percent)}%
      <div className={css.bar} aria-hidden="true">
        <span style={{ width: `${percent}%` }} />
      </div>
    </>
  );
}

function Readiness({ topic: t }: { topic: MirrorTopic }) {
  if (t.state === "STOPPED") return <Status level={t.problems.length > 0 ? "warning" : "good"}>writable</Status>;
  return t.ready ? <Status level="good">ready</Status> : <Status level="warning">not ready</Status>;
}
