import { useState } from "react";
import { Link } from "wouter";
import { get } from "../../api/client.ts";
import { useLive } from "../../api/live.ts";
import type { BrokerList, BrokerRow, Quorum } from "../../api/types.ts";
import { api, to, useCluster } from "../../lib/cluster.ts";
import { ago, bytes, count, rate } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { age, amount } from "../../lib/order.ts";
import { disabledBy } from "../../lib/permissions.ts";
import { Command } from "../../parts/Command.tsx";
import { Page, Section, Show } from "../../parts/Page.tsx";
import { PlainTable } from "../../parts/Plain.tsx";
import { brokerStateLabel, BrokerStatus } from "../../parts/Sampled.tsx";
import { Status } from "../../parts/Status.tsx";
import { Term } from "../../parts/Term.tsx";
import { HiddenSizes } from "../../shell/Health.tsx";
import { ReassignmentList } from "./ReassignmentList.tsx";
import { ReassignDialog } from "./ReassignDialog.tsx";
import { Address, firstAddress } from "./Address.tsx";
import { InternalPartitions } from "./InternalPartitions.tsx";

/** The Brokers page: brokers, the metadata quorum and reassignments. */
export default function BrokersPage() {
  const { id, denied } = useCluster();
  const [reassigning, setReassigning] = useState(false);
  const live = useLive<BrokerList>({ kind: "brokers", cluster: id });

  return (
    <Page
      title="Brokers"
      actions={
        <button type="button" className="btn" {...disabledBy(denied("cluster", "ALTER"))} onClick={() => setReassigning(true)}>
          Reassign partitions…
        </button>
      }
    >
      <Show of={{ ...live, loading: false, reload: () => undefined }}>
        {(list) => (
          <>
            <PlainTable
              label="Brokers"
              rows={list.brokers}
              columns={[
                { title: "Broker", value: (b) => b.id },
                { title: "State", value: (b) => (b.online && b.problem) || brokerStateLabel(b.state) },
                { title: "Address", value: firstAddress },
                { title: "Rack", value: (b) => b.rack },
                { title: "Leaders", num: true, value: (b) => b.leaders },
                { title: "Leader share", num: true, value: (b) => b.leaderShare },
                { title: "Replicas", num: true, value: (b) => b.replicas },
                { title: "Out of sync", num: true, value: (b) => b.outOfSync },
                { title: "Disk usage", num: true, value: (b) => amount(b.bytes) },
                { title: "Free space", num: true, value: (b) => amount(b.freeBytes) },
                { title: "Records in", num: true, value: (b) => amount(b.in) },
              ]}
            >
              {(b) => <Row key={b.id} broker={b} />}
            </PlainTable>
            <HiddenSizes />
            <InternalPartitions />
            <QuorumSection />
            <ReassignmentList />
          </>
        )}
      </Show>
      {reassigning && <ReassignDialog onClose={() => setReassigning(false)} />}
    </Page>
  );
}

function Row({ broker: b }: { broker: BrokerRow }) {
  const { id } = useCluster();
  return (
    <tr>
      <td className="nowrap">
        <Link href={to.broker(id, b.id)}>Broker {b.id}</Link>
        {b.controller && <span className="muted"> controller</span>}
      </td>
      <td className="wrap">{b.online && b.problem ? <Status level="warning">{b.problem}</Status> : <BrokerStatus state={b.state} />}</td>
      <td className="mono wrap">
        <Address of={b} />
      </td>
      <td>{b.rack || "–"}</td>
      <td className="num">{count(b.leaders)}</td>
      <td className="num">{(b.leaderShare * 100).toFixed(1)} %</td>
      <td className="num">{count(b.replicas)}</td>
      <td className="num">{b.outOfSync ? <Status level="warning">{count(b.outOfSync)}</Status> : "0"}</td>
      <td className="num">{bytes(b.bytes)}</td>
      <td className="num">{bytes(b.freeBytes)}</td>
      <td className="num">{rate(b.in)}</td>
    </tr>
  );
}

function QuorumSection() {
  const { id } = useCluster();
  const loaded = useLoad(`quorum/${id}`, (signal) => get<Quorum>(api(id, "/quorum"), {}, signal), 5000);
  const now = Date.now();

  return (
    <Section
      title="Metadata quorum"
      aside={
        <span className="muted">
          active <Term name="controller">controller</Term>, voters and observers
        </span>
      }
    >
      <Show of={loaded}>
        {(q) => (
          <>
            <PlainTable
              label="Metadata quorum"
              rows={[
                ...q.voters.map((n) => ({ ...n, role: n.id === q.leader ? "leader" : "follower" })),
                ...q.observers.map((n) => ({ ...n, role: "observer" })),
              ]}
              columns={[
                { title: "Node", value: (n) => n.id },
                { title: "Role", value: (n) => (n.role === "leader" ? "active" : n.lagging ? "follower, down or lagging" : n.role) },
                { title: "Log end offset", num: true, value: (n) => amount(n.logEnd) },
                { title: "Lag", num: true, value: (n) => amount(n.lag) },
                { title: "Last fetch", value: (n) => age(n.lastFetch) },
              ]}
            >
              {(n) => (
                <tr key={`${n.role}/${n.id}`}>
                  <td>{n.id}</td>
                  <td>
                    {n.role === "leader" ? (
                      <Status level="good">active, epoch {q.leaderEpoch}</Status>
                    ) : n.lagging ? (
                      <Status level="warning">follower, down or lagging</Status>
                    ) : (
                      n.role
                    )}
                  </td>
                  <td className="num">{count(n.logEnd)}</td>
                  <td className="num">{count(n.lag)}</td>
                  <td>{n.lastFetch ? ago(n.lastFetch, now) : "–"}</td>
                </tr>
              )}
            </PlainTable>
            <Command text={q.command} />
          </>
        )}
      </Show>
    </Section>
  );
}
