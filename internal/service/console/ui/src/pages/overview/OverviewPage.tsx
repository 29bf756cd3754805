import { lazy, Suspense, useState } from "react";
import { Link } from "wouter";
import { useLive } from "../../api/live.ts";
import type { BrokerTile, Overview } from "../../api/types.ts";
import { to, useCluster } from "../../lib/cluster.ts";
import { bytes, count, duration, plural, rate } from "../../lib/format.ts";
import { causes, displayedHealth } from "../../lib/health.ts";
import { amount } from "../../lib/order.ts";
import { markers } from "../../lib/series.ts";
import { useQuery } from "../../lib/url.ts";
import { Findings } from "../../parts/Findings.tsx";
import { Page, Section, Show } from "../../parts/Page.tsx";
import { Empty, Facts, PlainTable } from "../../parts/Plain.tsx";
import { brokerStateLabel, BrokerStatus, Sampled } from "../../parts/Sampled.tsx";
import { Status } from "../../parts/Status.tsx";
import { Term } from "../../parts/Term.tsx";
import { GroupFinding, Trend } from "../../parts/Trend.tsx";
import { useLiveness } from "../../shell/Health.tsx";
import { ConnectCard } from "./ConnectCard.tsx";
import { EventList } from "./EventList.tsx";
import css from "./Overview.module.css";
import { Name } from "../../parts/Name.tsx";
import { Address, firstAddress } from "../brokers/Address.tsx";
import { InternalPartitions } from "../brokers/InternalPartitions.tsx";

const Charts = lazy(() => import("./Charts.tsx")); // loaded separately, so that the page renders sooner

/** The cluster's health, totals, charts, brokers and recent events. */
export function OverviewPage() {
  const { id } = useCluster();
  const live = useLive<Overview>({ kind: "overview", cluster: id });
  const [connect, setConnect] = useState(false);

  const firstRun = live.data?.firstRun ?? false;

  return (
    <Page
      title="Overview"
      aside={live.data && <span className="muted">{live.data.version}</span>}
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
            <Health overview={o} />
            {(firstRun || connect) && <ConnectCard firstRun={firstRun} />}
            <Counts overview={o} />
            <Activity overview={o} />
            <Section title="Brokers">
              <Brokers brokers={o.brokers} />
              <InternalPartitions />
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

/** The health summary, followed by a card for each finding. */
function Health({ overview: o }: { overview: Overview }) {
  const health = displayedHealth(useLiveness()) ?? o.verdict;
  const { findings } = o.verdict;

  // health has findings only if it is the cluster's verdict. Otherwise its sentence says why the verdict is not current.
  const headline =
    findings.length > 0 && "findings" in health
      ? `${plural(causes(findings).length, "problem needs", "problems need")} attention`
      : health.sentence;

  return (
    <div className={css.verdict}>
      <p>
        <Status level={health.status}>{headline}</Status>
      </p>
      {findings.length > 0 && <Findings findings={findings} />}
    </div>
  );
}

/** The time ranges of the charts, in minutes, with their labels. */
const ranges: [number, string][] = [
  [15, "15 min"],
  [60, "1 h"],
  [360, "6 h"],
  [1440, "24 h"],
];

function Activity({ overview: o }: { overview: Overview }) {
  const [query, set] = useQuery();
  const minutes = ranges.find(([m]) => String(m) === query.get("minutes"))?.[0] ?? 15;

  return (
    <Section
      title="Activity"
      end={
        <div className="choices" role="group" aria-label="Time range">
          {ranges.map(([m, name]) => (
            <button
              key={m}
              type="button"
              className="btn small"
              aria-pressed={m === minutes}
              onClick={() => set({ minutes: m === 15 ? null : String(m) }, true)}
            >
              {name}
            </button>
          ))}
        </div>
      }
    >
      <div className={css.chartsPlace}>
        <Suspense fallback={null}>
          <Charts minutes={minutes} markers={markers(o.verdict.findings, o.events)} />
        </Suspense>
      </div>
    </Section>
  );
}

function Counts({ overview: o }: { overview: Overview }) {
  const { id } = useCluster();
  const failing = <Link href={to.cluster(id, "client-errors")}>{o.failingClients}</Link>;

  return (
    <Facts
      facts={[
        ["Topics", <Link href={to.cluster(id, "topics")}>{count(o.topics)}</Link>],
        [
          "Partitions",
          <>
            {count(o.partitions)}
            {o.internalPartitions > 0 && <span className="muted"> + {count(o.internalPartitions)} internal</span>}
          </>,
        ],
        [
          "Groups",
          <Link href={to.cluster(id, "groups")}>
            <Sampled staleSince={o.stale.groups}>{o.groups < 0 ? "–" : count(o.groups)}</Sampled>
          </Link>,
        ],
        o.failingClients !== undefined && ["Failing clients", o.failingClients ? <Status level="warning">{failing}</Status> : failing],
        [
          "Records",
          <Sampled staleSince={o.stale.records}>{o.records === "-1" ? "–" : `${o.recordsExact ? "" : "≤ "}${count(o.records)}`}</Sampled>,
        ],
        ["Disk usage", <Sampled staleSince={o.bytesIncomplete ? 0 : undefined}>{bytes(o.bytes)}</Sampled>],
        [
          <Term name="controller">Controller</Term>,
          o.controller < 0 ? (o.verdict.findings.some((f) => f.code === "no_quorum") ? "none" : "unknown") : `node ${o.controller}`,
          "controller",
        ],
      ]}
    />
  );
}

function Brokers({ brokers }: { brokers: BrokerTile[] }) {
  const { id } = useCluster();
  return (
    <PlainTable
      label="Brokers"
      rows={brokers}
      columns={[
        { title: "Broker", value: (b) => b.id },
        { title: "State", value: (b) => brokerStateLabel(b.state) },
        { title: "Address", value: firstAddress },
        { title: "Leaders", num: true, value: (b) => b.leaders },
        { title: "Replicas", num: true, value: (b) => b.replicas },
        { title: "Out of sync", num: true, value: (b) => b.outOfSync },
        { title: "Disk usage", num: true, value: (b) => amount(b.bytes) },
      ]}
    >
      {(b) => (
        <tr key={b.id}>
          <td className="nowrap">
            <Link href={to.broker(id, b.id)}>Broker {b.id}</Link>
            {b.controller && <span className="muted"> controller</span>}
          </td>
          <td>
            <BrokerStatus state={b.state} />
          </td>
          <td className="mono">
            <Address of={b} />
          </td>
          <td className="num">{count(b.leaders)}</td>
          <td className="num">{count(b.replicas)}</td>
          <td className="num">{b.outOfSync ? <Status level="warning">{count(b.outOfSync)}</Status> : "0"}</td>
          <td className="num">{bytes(b.bytes)}</td>
        </tr>
      )}
    </PlainTable>
  );
}

function Lagging({ overview: o }: { overview: Overview }) {
  const { id } = useCluster();
  if (o.laggingGroups.length === 0) return null;
  return (
    <Section title="Groups with lag">
      <PlainTable
        label="Groups with lag"
        rows={o.laggingGroups}
        columns={[
          { title: "Group", value: (g) => g.group },
          { title: "State", wideOnly: true, value: (g) => g.finding || g.state },
          { title: "Lag", head: <Term name="lag">Lag</Term>, num: true, value: (g) => amount(g.lag) },
          { title: "Time lag", head: <Term name="timeBehind">Time lag</Term>, num: true, value: (g) => amount(g.timeBehind) },
          { title: "Trend", wideOnly: true, value: (g) => (g.trend === "unknown" ? undefined : g.trend) },
        ]}
      >
        {(g) => (
          <tr key={g.group}>
            <td>
              <Link href={to.group(id, g.group)}>
                <Name of={g.group} />
              </Link>
            </td>
            <td className="wide-only wrap">{g.finding ? <GroupFinding finding={g.finding} /> : g.state}</td>
            <td className="num">
              <Sampled staleSince={g.staleSince}>{count(g.lag)}</Sampled>
            </td>
            <td className="num">{duration(g.timeBehind)}</td>
            <td className="wide-only">
              <Trend trend={g.trend} />
            </td>
          </tr>
        )}
      </PlainTable>
    </Section>
  );
}

/** Lists the topics that receive the most records, or invites the user to create the first topic. */
function Busiest({ overview: o }: { overview: Overview }) {
  const { id } = useCluster();
  const busy = o.topTopics.filter((t) => t.in > 0);

  if (o.topics === 0)
    return (
      <Empty title="No topics yet" guide="tutorials/first-steps">
        <p>A topic is a named log that producers write records to and consumers read from.</p>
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
        rows={busy}
        columns={[
          { title: "Topic", value: (t) => t.topic },
          { title: "Records in", num: true, value: (t) => amount(t.in) },
        ]}
      >
        {(t) => (
          <tr key={t.topic}>
            <td>
              <Link href={to.topic(id, t.topic)}>{t.topic}</Link>
            </td>
            <td className="num">{rate(t.in)}</td>
          </tr>
        )}
      </PlainTable>
    </Section>
  );
}
