import { lazy, Suspense, useState } from "react";
import { Link } from "wouter";
import { useLive } from "../../api/live.ts";
import type { BrokerTile, Overview } from "../../api/types.ts";
import { to, useCluster } from "../../lib/cluster.ts";
import { bytes, count, duration, rate } from "../../lib/format.ts";
import { useQuery } from "../../lib/url.ts";
import { Command } from "../../parts/Command.tsx";
import { Page, Section, Show } from "../../parts/Page.tsx";
import { Empty, Facts, PlainTable } from "../../parts/Plain.tsx";
import { Status } from "../../parts/Status.tsx";
import { Term } from "../../parts/Term.tsx";
import { Trend } from "../../parts/Trend.tsx";
import { ConnectCard } from "./ConnectCard.tsx";
import { EventList } from "./EventList.tsx";
import css from "./Overview.module.css";

const Charts = lazy(() => import("./Charts.tsx")); // the page can be used before they are there

/** How the cluster is: a verdict first, then what it rests on. */
export function OverviewPage() {
  const { id } = useCluster();
  const live = useLive<Overview>({ kind: "overview", cluster: id });
  const [connect, setConnect] = useState(false);
  const firstRun = live.data?.firstRun ?? false;
  return (
    <Page
      title="Overview"
      beside={live.data && <span className="muted">{live.data.version}</span>}
      actions={
        !firstRun && (
          <button type="button" className="btn" aria-expanded={connect} onClick={() => setConnect(!connect)}>
            How to connect
          </button>
        )
      }
    >
      <Show of={{ ...live, loading: false, reload: () => undefined }}>
        {(o) => (
          <>
            <Verdict overview={o} />
            {(firstRun || connect) && <ConnectCard firstRun={firstRun} />}
            <Counts overview={o} />
            <Lately />
            <Section title="Brokers">
              <Brokers brokers={o.brokers} />
            </Section>
            <div className={css.columns}>
              <div className="stack">
                <Lagging overview={o} />
                <Busiest overview={o} />
              </div>
              <Section title="Recent events">
                <EventList events={o.events} />
              </Section>
            </div>
          </>
        )}
      </Show>
    </Page>
  );
}

/** The verdict with all of it; what to do about it is behind it. */
function Verdict({ overview: o }: { overview: Overview }) {
  const { findings } = o.verdict;
  return (
    <div className={css.verdict}>
      <p>
        <Status level={o.verdict.status}>{o.verdict.sentence}</Status>
      </p>
      {findings.length > 0 && (
        <details>
          <summary>What to do</summary>
          <ul className={css.findings}>
            {findings.map((f) => (
              <li key={f.code}>
                <p>
                  {f.sentence} {f.fix}
                </p>
                {f.command && <Command text={f.command} />}
              </li>
            ))}
          </ul>
        </details>
      )}
    </div>
  );
}

const ranges: [number, string][] = [
  [15, "15 min"],
  [60, "1 h"],
  [360, "6 h"],
  [1440, "24 h"],
];

function Lately() {
  const [query, set] = useQuery();
  const minutes = ranges.find(([m]) => String(m) === query.get("minutes"))?.[0] ?? 60;
  return (
    <Section
      title="Lately"
      end={
        <div className="choices" role="group" aria-label="Time range">
          {ranges.map(([m, name]) => (
            <button
              key={m}
              type="button"
              className="btn small"
              aria-pressed={m === minutes}
              onClick={() => set({ minutes: m === 60 ? null : String(m) }, true)}
            >
              {name}
            </button>
          ))}
        </div>
      }
    >
      <div className={css.chartsPlace}>
        <Suspense fallback={null}>
          <Charts minutes={minutes} />
        </Suspense>
      </div>
    </Section>
  );
}

function Counts({ overview: o }: { overview: Overview }) {
  const { id } = useCluster();
  return (
    <Facts
      facts={[
        ["Topics", <Link href={to.cluster(id, "topics")}>{count(o.topics)}</Link>],
        ["Partitions", count(o.partitions)],
        ["Groups", <Link href={to.cluster(id, "groups")}>{count(o.groups)}</Link>],
        ["Records", count(o.records)],
        ["On disk", bytes(o.bytes)],
        [<Term name="controller">Controller</Term>, o.controller < 0 ? "unknown" : `node ${o.controller}`, "controller"],
      ]}
    />
  );
}

function Brokers({ brokers }: { brokers: BrokerTile[] }) {
  const { id } = useCluster();
  return (
    <PlainTable
      label="Brokers"
      head={
        <tr>
          <th>Broker</th>
          <th>State</th>
          <th>Address</th>
          <th className="num">Leaders</th>
          <th className="num">Replicas</th>
          <th className="num">Out of sync</th>
          <th className="num">On disk</th>
        </tr>
      }
    >
      {brokers.map((b) => (
        <tr key={b.id}>
          <td className="nowrap">
            <Link href={to.broker(id, b.id)}>Broker {b.id}</Link>
            {b.controller && <span className="muted"> controller</span>}
          </td>
          <td>{b.online ? <Status level="good">online</Status> : <Status level="bad">offline</Status>}</td>
          <td className="mono">
            {b.host}:{b.port}
          </td>
          <td className="num">{count(b.leaders)}</td>
          <td className="num">{count(b.replicas)}</td>
          <td className="num">{b.outOfSync ? <Status level="warning">{count(b.outOfSync)}</Status> : "0"}</td>
          <td className="num">{bytes(b.bytes)}</td>
        </tr>
      ))}
    </PlainTable>
  );
}

function Lagging({ overview: o }: { overview: Overview }) {
  const { id } = useCluster();
  if (o.laggingGroups.length === 0) return null;
  return (
    <Section title="Groups that are behind">
      <PlainTable
        label="Groups that are behind"
        head={
          <tr>
            <th>Group</th>
            <th>State</th>
            <th className="num">
              <Term name="lag">Lag</Term>
            </th>
            <th className="num">
              <Term name="timeBehind">Behind</Term>
            </th>
            <th>Trend</th>
          </tr>
        }
      >
        {o.laggingGroups.map((g) => (
          <tr key={g.group}>
            <td>
              <Link href={to.group(id, g.group)}>{g.group}</Link>
            </td>
            <td>{g.state}</td>
            <td className="num">{count(g.lag)}</td>
            <td className="num">{duration(g.timeBehind)}</td>
            <td>
              <Trend trend={g.trend} />
            </td>
          </tr>
        ))}
      </PlainTable>
    </Section>
  );
}

function Busiest({ overview: o }: { overview: Overview }) {
  const { id } = useCluster();
  const busy = o.topTopics.filter((t) => t.in > 0);
  if (o.topics === 0)
    return (
      <Empty title="No topics yet">
        <Link className="btn primary" href={`${to.cluster(id, "topics")}?create=1`}>
          Create a topic
        </Link>
      </Empty>
    );
  if (busy.length === 0) return null;
  return (
    <Section title="Busiest topics">
      <PlainTable
        label="Busiest topics"
        head={
          <tr>
            <th>Topic</th>
            <th className="num">Written</th>
          </tr>
        }
      >
        {busy.map((t) => (
          <tr key={t.topic}>
            <td>
              <Link href={to.topic(id, t.topic)}>{t.topic}</Link>
            </td>
            <td className="num">{rate(t.in)}</td>
          </tr>
        ))}
      </PlainTable>
    </Section>
  );
}
