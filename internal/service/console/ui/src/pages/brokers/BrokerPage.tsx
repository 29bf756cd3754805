import { lazy, Suspense } from "react";
import { Link } from "wouter";
import { get } from "../../api/client.ts";
import { useLive } from "../../api/live.ts";
import type { Broker, BrokerPartitions, ConfigList } from "../../api/types.ts";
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

const MetricsTab = lazy(() => import("./MetricsTab.tsx"));

/** The page of a broker: health, configs, log directories, partitions and metrics. */
export default function BrokerPage({ broker, tab }: { broker: number; tab: string }) {
  const { id } = useCluster();
  const live = useLive<Broker>({ kind: "broker", cluster: id, broker });
  const b = live.data;

  return (
    <Page
      title={`Broker ${broker}`}
      crumbs={<Link href={to.cluster(id, "brokers")}>Brokers</Link>}
      aside={
        b && (
          <span className="row muted">
            <BrokerStatus state={b.state} pill /> <Address of={b} />
            {b.controller && " · controller"}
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
      {tab === "health" && b && <Health broker={b} />}
      {tab === "configs" && <Configs broker={broker} />}
      {tab === "logdirs" && b && <LogDirs broker={b} />}
      {tab === "metrics" && b && (
        <Suspense fallback={null}>
          <MetricsTab broker={b} />
        </Suspense>
      )}
      {tab === "partitions" && <Partitions broker={broker} />}
    </Page>
  );
}

function Health({ broker: b }: { broker: Broker }) {
  const { verdict } = useLiveness();
  const findings = verdict?.findings.filter((f) => f.affects.some((a) => a.kind === "broker" && a.name === String(b.id))) ?? [];

  return (
    <>
      {findings.length > 0 ? (
        <Findings findings={findings} />
      ) : (
        verdict && <p className="muted">No problems were found with this broker.</p>
      )}
      <Facts
        facts={[
          ["Leaders", count(b.leaders)],
          ["Replicas", count(b.replicas)],
          ["Out of sync", count(b.outOfSync)],
          ["Disk usage", bytes(b.bytes)],
          ["Free space", bytes(b.freeBytes)],
        ]}
      />
      <HiddenSizes />
    </>
  );
}

function Configs({ broker }: { broker: number }) {
  const { id } = useCluster();
  const path = api(id, `/brokers/${broker}/configs`);
  const loaded = useLoad(path, (signal) => get<ConfigList>(path, {}, signal));
  return <ConfigTable loaded={loaded} path={path} own={["broker", "cluster", "static"]} />;
}

function LogDirs({ broker: b }: { broker: Broker }) {
  if (b.logDirList.length === 0)
    return (
      <Empty title="No log directory data">
        The broker must be online, and you need DESCRIBE on the cluster. Hosted clusters often hide their log directories.
      </Empty>
    );

  return (
    <>
      {b.logDirList.map((d) => (
        <Section
          key={d.path}
          title={d.path}
          aside={
            <span className="muted">
              {bytes(d.bytes)} in {count(d.replicas)} replicas, {bytes(d.freeBytes)} free of {bytes(d.totalBytes)}
            </span>
          }
        >
          {d.problem && <Note level="bad">{d.problem}</Note>}
          <PlainTable
            label={`Largest replicas in ${d.path}`}
            rows={d.largest}
            columns={[
              { title: "Partition", value: (l) => `${l.topic}-${l.partition}` },
              { title: "Size", num: true, value: (l) => amount(l.bytes) },
              { title: "Offset lag", num: true, value: (l) => amount(l.lag) },
            ]}
          >
            {(l) => (
              <tr key={`${l.topic}/${l.partition}/${String(l.future)}`}>
                <td>
                  {l.topic}-{l.partition}
                  {l.future && <span className="muted">future replica</span>}
                </td>
                <td className="num">{bytes(l.bytes)}</td>
                <td className="num">{count(l.lag)}</td>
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
                { title: "Role", value: (p) => (p.leader === broker ? "leader" : p.isr.includes(broker) ? "follower" : "out of sync") },
                { title: "Leader", value: (p) => p.leader },
                { title: "Replicas", value: (p) => p.replicas.join(", ") },
                { title: "ISR", value: (p) => p.isr.join(", ") },
              ]}
            >
              {(p) => (
                <tr key={`${p.topic}/${p.partition}`}>
                  <td>
                    <Link href={to.topic(id, p.topic, "partitions")}>
                      {p.topic}-{p.partition}
                    </Link>
                  </td>
                  <td>
                    {p.leader === broker ? "leader" : p.isr.includes(broker) ? "follower" : <Status level="warning">out of sync</Status>}
                  </td>
                  <td>{p.leader}</td>
                  <td>{p.replicas.join(", ")}</td>
                  <td>{p.isr.join(", ")}</td>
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
