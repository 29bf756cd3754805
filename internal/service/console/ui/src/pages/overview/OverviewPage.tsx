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
import { Facts, PlainTable } from "../../parts/Plain.tsx";
import { useBrokerModes } from "../brokers/brokerModes.ts";
import { brokerStateLabel, BrokerStatus, Sampled } from "../../parts/Sampled.tsx";
import { Status } from "../../parts/Status.tsx";
import { Term } from "../../parts/Term.tsx";
import { GroupFinding, Trend } from "../../parts/Trend.tsx";
import { useLiveness } from "../../shell/Health.tsx";
import { ConnectCard } from "./ConnectCard.tsx";
import { EventList } from "./EventList.tsx";
import { TestNotification } from "./TestNotification.tsx";
import css from "./Overview.module.css";
import { Name } from "../../parts/Name.tsx";
import { Address, firstAddress } from "../brokers/Address.tsx";
import { InternalPartitions } from "../brokers/InternalPartitions.tsx";

const Charts = lazy(() => import("./Charts.tsx")); // loaded separately, so that the page renders sooner

/** The cluster's health, totals, charts, brokers and recent events. */
export function OverviewPage() {
  const { id } = useCluster();
  const live = useLive<Overview>({ kind: "overview", cluster: id });
  const [showConnect, setShowConnect] = useState(false);

  const firstRun = live.data?.firstRun ?? false;

  return (
    <Page
      title="Overview"
      aside={live.data && <span className="muted">{live.data.version}</span>}
      actions={
        <>
          <TestNotification />
          <Link className="btn" href={to.cluster(id, "recommendations")}>
            Recommendations
          </Link>
          {!firstRun && (
            <button type="button" className="btn" aria-expanded={showConnect} onClick={() => setShowConnect(!showConnect)}>
              How to connect
            </button>
          )}
        </>
      }
    >
      <Show of={{ ...live, loading: false, reload: () => undefined }}>
        {(overview) => (
          <>
            <Health overview={overview} />
            {firstRun && <FirstSteps />}
            {(firstRun || showConnect) && <ConnectCard />}
            <Counts overview={overview} />
            {!firstRun && <Activity overview={overview} />}
            <Section title="Brokers">
              <Brokers brokers={overview.brokers} />
              <InternalPartitions />
            </Section>
            <div className={css.columns}>
              <div className="stack">
                <Lagging overview={overview} />
                <Busiest overview={overview} />
              </div>
              <Section title="Recent events">
                <EventList events={overview.events} />
              </Section>
            </div>
          </>
        )}
      </Show>
    </Page>
  );
}

/** The health summary, followed by a card for each finding. */
function Health({ overview }: { overview: Overview }) {
  const health = displayedHealth(useLiveness()) ?? overview.verdict;
  const { findings } = overview.verdict;

  // health has findings only if it is the cluster's verdict. Otherwise its sentence says why the verdict is not current.
  const problems = causes(findings).filter((f) => f.status !== "info"); // a notice leaves the cluster healthy
  const showsProblems = problems.length > 0 && "findings" in health;
  const headline = showsProblems ? `${plural(problems.length, "problem needs", "problems need")} attention` : health.sentence;

  return (
    <div className={css.verdict}>
      <p>
        <Status level={health.status}>{headline}</Status>
      </p>
      {findings.length > 0 && <Findings findings={findings} />}
    </div>
  );
}

/** What to do in a cluster without topics. */
function FirstSteps() {
  const { id, readOnly } = useCluster();
  if (readOnly) return null;
  return (
    <div className="row">
      <Link className="btn primary" href={`${to.cluster(id, "topics")}?create=1`}>
        Create a topic
      </Link>
      <Link className="btn" href={to.cluster(id, "learn")}>
        Open the tutorial
      </Link>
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

const defaultMinutes = 15;

function Activity({ overview }: { overview: Overview }) {
  const [query, set] = useQuery();
  const minutes = ranges.find(([m]) => String(m) === query.get("minutes"))?.[0] ?? defaultMinutes;

  return (
    <Section
      title="Activity"
      end={
        <div className="choices" role="group" aria-label="Time range">
          {ranges.map(([range, name]) => (
            <button
              key={range}
              type="button"
              className="btn small"
              aria-pressed={range === minutes}
              onClick={() => set({ minutes: range === defaultMinutes ? null : String(range) }, true)}
            >
              {name}
            </button>
          ))}
        </div>
      }
    >
      <div className={`${css.chartsPlace} ${overview.records === "0" ? "" : css.chartsExpected}`}>
        <Suspense fallback={null}>
          <Charts minutes={minutes} markers={markers(overview.verdict.findings, overview.events)} />
        </Suspense>
      </div>
    </Section>
  );
}

function controllerLabel({ controller, verdict }: Overview): string {
  if (controller >= 0) return `node ${controller}`;
  return verdict.findings.some((f) => f.code === "no_quorum") ? "none" : "unknown";
}

function Counts({ overview }: { overview: Overview }) {
  const { id } = useCluster();
  const failing = <Link href={to.cluster(id, "client-errors")}>{overview.failingClients}</Link>;
  const records = overview.records === "-1" ? "–" : `${overview.recordsExact ? "" : "≤ "}${count(overview.records)}`;

  return (
    <Facts
      facts={[
        ["Topics", <Link href={to.cluster(id, "topics")}>{count(overview.topics)}</Link>],
        [
          "Partitions",
          <>
            {count(overview.partitions)}
            {overview.internalPartitions > 0 && <span className="muted"> + {count(overview.internalPartitions)} internal</span>}
          </>,
        ],
        [
          "Groups",
          <Link href={to.cluster(id, "groups")}>
            <Sampled staleSince={overview.stale.groups}>{overview.groups < 0 ? "–" : count(overview.groups)}</Sampled>
          </Link>,
        ],
        overview.failingClients !== undefined && [
          "Failing clients",
          overview.failingClients ? <Status level="warning">{failing}</Status> : failing,
        ],
        ["Records", <Sampled staleSince={overview.stale.records}>{records}</Sampled>],
        ["Disk usage", <Sampled staleSince={overview.bytesIncomplete ? 0 : undefined}>{bytes(overview.bytes)}</Sampled>],
        [<Term name="controller">Controller</Term>, controllerLabel(overview), "controller"],
      ]}
    />
  );
}

function Brokers({ brokers }: { brokers: BrokerTile[] }) {
  const { id } = useCluster();
  const modeOf = useBrokerModes(brokers.length > 1);
  return (
    <PlainTable
      label="Brokers"
      rows={brokers}
      columns={[
        { title: "Broker", value: (b) => b.id },
        { title: "State", value: (b) => (b.state === "online" && modeOf(b.id)) || brokerStateLabel(b.state) },
        { title: "Address", value: firstAddress },
        { title: "Leaders", num: true, value: (b) => b.leaders },
        { title: "Replicas", num: true, value: (b) => b.replicas },
        { title: "Out of sync", num: true, value: (b) => b.outOfSync },
        { title: "Disk usage", num: true, value: (b) => amount(b.bytes) },
      ]}
    >
      {(broker) => (
        <tr key={broker.id}>
          <td className="nowrap">
            <Link href={to.broker(id, broker.id)}>Broker {broker.id}</Link>
            {broker.controller && <span className="muted"> controller</span>}
          </td>
          <td>
            <BrokerStatus state={broker.state} mode={modeOf(broker.id)} />
          </td>
          <td className="mono">
            <Address of={broker} />
          </td>
          <td className="num">{count(broker.leaders)}</td>
          <td className="num">{count(broker.replicas)}</td>
          <td className="num">{broker.outOfSync ? <Status level="warning">{count(broker.outOfSync)}</Status> : "0"}</td>
          <td className="num">{bytes(broker.bytes)}</td>
        </tr>
      )}
    </PlainTable>
  );
}

function Lagging({ overview }: { overview: Overview }) {
  const { id } = useCluster();
  if (overview.laggingGroups.length === 0) return null;
  return (
    <Section title="Groups with lag">
      <PlainTable
        label="Groups with lag"
        rows={overview.laggingGroups}
        columns={[
          { title: "Group", value: (g) => g.group },
          { title: "State", wideOnly: true, value: (g) => g.finding || g.state },
          { title: "Lag", head: <Term name="lag">Lag</Term>, num: true, value: (g) => amount(g.lag) },
          { title: "Time lag", head: <Term name="timeBehind">Time lag</Term>, num: true, value: (g) => amount(g.timeBehind) },
          { title: "Trend", wideOnly: true, value: (g) => (g.trend === "unknown" ? undefined : g.trend) },
        ]}
      >
        {(group) => (
          <tr key={group.group}>
            <td>
              <Link href={to.group(id, group.group)}>
                <Name of={group.group} />
              </Link>
            </td>
            <td className="wide-only wrap">{group.finding ? <GroupFinding finding={group.finding} /> : group.state}</td>
            <td className="num">
              <Sampled staleSince={group.staleSince}>{count(group.lag)}</Sampled>
            </td>
            <td className="num">{duration(group.timeBehind)}</td>
            <td className="wide-only">
              <Trend trend={group.trend} />
            </td>
          </tr>
        )}
      </PlainTable>
    </Section>
  );
}

/** Lists the topics that receive the most records. */
function Busiest({ overview }: { overview: Overview }) {
  const { id } = useCluster();
  const busy = overview.topTopics.filter((t) => t.in > 0);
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
        {(topic) => (
          <tr key={topic.topic}>
            <td>
              <Link href={to.topic(id, topic.topic)}>{topic.topic}</Link>
            </td>
            <td className="num">{rate(topic.in)}</td>
          </tr>
        )}
      </PlainTable>
    </Section>
  );
}
