import { lazy, Suspense } from "react";
import { Link } from "wouter";
import { get } from "../../api/client.ts";
import { useLive } from "../../api/live.ts";
import type { Broker, BrokerPartitions, ConfigList, Finding } from "../../api/types.ts";
import { api, to, useCluster } from "../../lib/cluster.ts";
import { bytes, count } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { amount } from "../../lib/order.ts";
import { useQuery } from "../../lib/url.ts";
import { ConfigTable } from "../../parts/ConfigTable.tsx";
import { Search } from "../../parts/Field.tsx";
import { Findings } from "../../parts/Findings.tsx";
import { Page, Section, Show } from "../../parts/Page.tsx";
import { Pager } from "../../parts/Pager.tsx";
import { Empty, Facts, PlainTable } from "../../parts/Plain.tsx";
import { BrokerStatus } from "../../parts/Sampled.tsx";
import { Note, Status } from "../../parts/Status.tsx";
import { Tabs } from "../../parts/Tabs.tsx";
import { HiddenSizes, useLiveness } from "../../shell/Health.tsx";
import { Address } from "./Address.tsx";
import { useBrokerModes } from "./brokerModes.ts";

const MetricsTab = lazy(() => import("./MetricsTab.tsx"));

/** The page of a broker: health, configs, log directories, partitions and metrics. */
export default function BrokerPage({ broker, tab }: { broker: number; tab: string }) {
  const { id } = useCluster();
  const live = useLive<Broker>({ kind: "broker", cluster: id, broker });
  const details = live.data;
  const mode = useBrokerModes()(broker);

  return (
    <Page
      title={`Broker ${broker}`}
      crumbs={<Link href={to.cluster(id, "brokers")}>Brokers</Link>}
      aside={
        details && (
          <span className="row muted">
            <BrokerStatus state={details.state} mode={mode} pill /> <Address of={details} />
            {details.controller && " · controller"}
          </span>
        )
      }
    >
      {live.error && (
        <Note level="bad">
          {live.error.message} {live.error.hint}
        </Note>
      )}
      <Tabs
        label="Broker tabs"
        tabs={[
          { name: "Health", to: to.broker(id, broker) },
          { name: "Configs", to: to.broker(id, broker, "configs") },
          { name: "Log directories", to: to.broker(id, broker, "logdirs") },
          { name: "Partitions", to: to.broker(id, broker, "partitions") },
          { name: "Metrics", to: to.broker(id, broker, "metrics") },
        ]}
      />
      {tab === "health" && details && <Health broker={details} />}
      {tab === "configs" && <Configs broker={broker} />}
      {tab === "logdirs" && details && <LogDirs broker={details} />}
      {tab === "metrics" && details && (
        <Suspense fallback={null}>
          <MetricsTab broker={details} />
        </Suspense>
      )}
      {tab === "partitions" && <Partitions broker={broker} />}
    </Page>
  );
}

function Health({ broker }: { broker: Broker }) {
  const { verdict } = useLiveness();
  const affectsBroker = (finding: Finding) => finding.affects.some((a) => a.kind === "broker" && a.name === String(broker.id));
  const findings = verdict?.findings.filter(affectsBroker) ?? [];

  return (
    <>
      {findings.length > 0 ? (
        <Findings findings={findings} />
      ) : (
        verdict && <p className="muted">No problems were found with this broker.</p>
      )}
      <Facts
        facts={[
          ["Leaders", count(broker.leaders)],
          ["Replicas", count(broker.replicas)],
          ["Out of sync", count(broker.outOfSync)],
          ["Disk usage", bytes(broker.bytes)],
          ["Free space", bytes(broker.freeBytes)],
        ]}
      />
      <HiddenSizes />
    </>
  );
}

function Configs({ broker }: { broker: number }) {
  const { id } = useCluster();
  const path = api(id, `/brokers/${broker}/configs`);
  const loaded = useLoad(path, (signal) => get<ConfigList>(path, {}, signal), 10_000);
  return <ConfigTable loaded={loaded} path={path} own={["broker", "cluster", "static"]} />;
}

function LogDirs({ broker }: { broker: Broker }) {
  if (broker.logDirList.length === 0)
    return (
      <Empty title="No log directory data">
        The broker must be online, and you need DESCRIBE on the cluster. Hosted clusters often hide their log directories.
      </Empty>
    );

  return (
    <>
      {broker.logDirList.map((dir) => (
        <Section
          key={dir.path}
          title={dir.path}
          aside={
            <span className="muted">
              {bytes(dir.bytes)} in {count(dir.replicas)} replicas, {bytes(dir.freeBytes)} free of {bytes(dir.totalBytes)}
            </span>
          }
        >
          {dir.problem && <Note level="bad">{dir.problem}</Note>}
          <PlainTable
            label={`Largest replicas in ${dir.path}`}
            rows={dir.largest}
            columns={[
              { title: "Partition", value: (l) => `${l.topic}-${l.partition}` },
              { title: "Size", num: true, value: (l) => amount(l.bytes) },
              { title: "Offset lag", num: true, value: (l) => amount(l.lag) },
            ]}
          >
            {(replica) => (
              <tr key={`${replica.topic}/${replica.partition}/${String(replica.future)}`}>
                <td>
                  {replica.topic}-{replica.partition}
                  {replica.future && <span className="muted"> future replica</span>}
                </td>
                <td className="num">{bytes(replica.bytes)}</td>
                <td className="num">{count(replica.lag)}</td>
              </tr>
            )}
          </PlainTable>
        </Section>
      ))}
    </>
  );
}

const pageSize = 200;

function Partitions({ broker }: { broker: number }) {
  const { id } = useCluster();
  const [query, set] = useQuery();
  const params = { q: query.get("q") ?? "", role: query.get("role") ?? "", offset: Number(query.get("skip")) || 0, limit: pageSize };

  const loaded = useLoad(
    JSON.stringify([id, broker, params]),
    (signal) => get<BrokerPartitions>(api(id, `/brokers/${broker}/partitions`), params, signal),
    5000,
  );

  const roleIn = (partition: { leader: number; isr: number[] }) => {
    if (partition.leader === broker) return "leader";
    return partition.isr.includes(broker) ? "follower" : "out of sync";
  };

  return (
    <div className="stack">
      <div className="row">
        <Search label="Search topics" value={params.q} onChange={(q) => set({ q, skip: null }, true)} />
        <select className="input" aria-label="Role" value={params.role} onChange={(e) => set({ role: e.target.value || null, skip: null })}>
          <option value="">All replicas</option>
          <option value="leader">Leaders</option>
          <option value="follower">Followers</option>
          <option value="out-of-sync">Out of sync</option>
        </select>
      </div>
      <Show of={loaded}>
        {(page) => (
          <>
            <PlainTable
              label="Replicas"
              fixedOrder={page.matched > page.partitions.length}
              rows={page.partitions}
              columns={[
                { title: "Partition", value: (p) => `${p.topic}-${p.partition}` },
                { title: "Role", value: roleIn },
                { title: "Leader", value: (p) => p.leader },
                { title: "Replicas", value: (p) => p.replicas.join(", ") },
                { title: "ISR", value: (p) => p.isr.join(", ") },
              ]}
            >
              {(partition) => (
                <tr key={`${partition.topic}/${partition.partition}`}>
                  <td>
                    <Link href={to.topic(id, partition.topic, "partitions")}>
                      {partition.topic}-{partition.partition}
                    </Link>
                  </td>
                  <td>{roleIn(partition) === "out of sync" ? <Status level="warning">out of sync</Status> : roleIn(partition)}</td>
                  <td>{partition.leader}</td>
                  <td>{partition.replicas.join(", ")}</td>
                  <td>{partition.isr.join(", ")}</td>
                </tr>
              )}
            </PlainTable>
            <Pager offset={params.offset} size={pageSize} total={page.matched} onChange={(skip) => set({ skip })} />
          </>
        )}
      </Show>
    </div>
  );
}
