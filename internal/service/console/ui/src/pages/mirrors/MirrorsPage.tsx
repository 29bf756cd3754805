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
        This cluster does not run brolga.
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

function MirrorSection({ mirror }: { mirror: Mirror }) {
  const [shown, setShown] = useState(pageSize);

  const withoutMirrorError = (lines: string[]) =>
    lines.map((line) => (mirror.error ? line.replace(mirror.error, "see the error above") : line));
  const topics = mirror.topics.map((t) => ({ ...t, problems: withoutMirrorError(t.problems) })).sort((a, b) => rank(a) - rank(b));
  const remaining = topics.filter((t) => t.state !== "STOPPED").length;
  const ready = topics.filter((t) => t.ready).length;

  // A problem that several topics have is shown once, above the table. Each group repeats its text once per topic.
  const shared = groupBy(
    topics.flatMap((t) => [...new Set(t.problems)]),
    String,
  ).filter((same) => same.length > 1);

  const facts: [string, string][] = [["Source cluster", mirror.sourceClusterId]];
  if (remaining > 0)
    facts.push(
      ["Lag", lagText(mirror.lag)],
      ["Age of group offsets", mirror.offsetAgeSeconds === null ? "unknown" : seconds(mirror.offsetAgeSeconds)],
      ["Throttle", mirror.throttle === "0" ? "none" : `${bytes(mirror.throttle)}/s`],
      ["Ready to promote", `${count(ready)} of ${plural(remaining, "topic")}`],
    );

  return (
    <Section title={mirror.name} aside={<State state={mirror.state} />}>
      {mirror.error && <Note level="bad">The brokers keep retrying: {mirror.error}</Note>}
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
      {mirror.remarks.length > 0 && (
        <details open={mirror.remarks.length <= 3}>
          <summary>Skipped or delayed ({count(mirror.remarks.length)})</summary>
          <Lines lines={withoutMirrorError(mirror.remarks)} />
        </details>
      )}
      {topics.length === 0 ? (
        <p className="muted">No topics have been copied.</p>
      ) : (
        <Topics name={mirror.name} topics={topics} limit={shown} shared={shared.map((same) => same[0])} />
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
          <CommandLine text={mirror.promoteCommand} />
        </>
      )}
    </Section>
  );
}

const Lines = ({ lines }: { lines: string[] }) => [...new Set(lines)].map((line) => <div key={line}>{line}</div>);

function readinessLabel(topic: MirrorTopic): string {
  if (topic.state === "STOPPED") return "writable";
  return topic.ready ? "ready" : "not ready";
}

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
        { title: "Promotion", value: readinessLabel },
      ]}
    >
      {(topic) => (
        <tr key={topic.name}>
          <td>
            <Link href={to.topic(id, topic.name)}>
              <Name of={topic.name} />
            </Link>
          </td>
          <td className="nowrap">{topic.state === "STOPPED" ? "–" : lagText(topic.lag)}</td>
          <td>
            <State state={topic.state} />
          </td>
          <td>{topic.state === "STOPPED" ? "–" : <Progress percent={topic.percent} />}</td>
          <td className="wrap">
            <Readiness topic={topic} />
            <Lines lines={topic.problems.filter((p) => !shared.includes(p))} />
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

function Readiness({ topic }: { topic: MirrorTopic }) {
  if (topic.state === "STOPPED") return <Status level={topic.problems.length > 0 ? "warning" : "good"}>writable</Status>;
  return topic.ready ? <Status level="good">ready</Status> : <Status level="warning">not ready</Status>;
}
