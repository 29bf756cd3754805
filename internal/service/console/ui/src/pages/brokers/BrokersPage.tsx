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
import { useBrokerModes } from "./brokerModes.ts";

/** The Brokers page: brokers, the metadata quorum and reassignments. */
export default function BrokersPage() {
  const { id, denied } = useCluster();
  const [reassigning, setReassigning] = useState(false);
  const live = useLive<BrokerList>({ kind: "brokers", cluster: id });
  const modeOf = useBrokerModes();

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
                { title: "State", value: (b) => (b.online && (b.problem || modeOf(b.id))) || brokerStateLabel(b.state) },
                { title: "Address", value: firstAddress },
                { title: "Rack", value: (b) => b.rack },
                { title: "Leaders", num: true, value: (b) => b.leaders },
                { title: "Replicas", num: true, value: (b) => b.replicas },
                { title: "Out of sync", num: true, value: (b) => b.outOfSync },
                { title: "Follower delay", num: true, value: (b) => amount(b.followerDelay) },
                { title: "Disk usage", num: true, value: (b) => amount(b.bytes) },
                { title: "Free space", num: true, value: (b) => amount(b.freeBytes) },
                { title: "Records in", num: true, value: (b) => amount(b.in) },
              ]}
            >
              {(b) => <Row key={b.id} broker={b} mode={modeOf(b.id)} />}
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

function Row({ broker, mode }: { broker: BrokerRow; mode: string }) {
  const { id } = useCluster();
  return (
    <tr>
      <td className="nowrap">
        <Link href={to.broker(id, broker.id)}>Broker {broker.id}</Link>
        {broker.controller && <span className="muted"> controller</span>}
      </td>
      <td className="wrap">
        {broker.online && broker.problem ? (
          <Status level="warning">{broker.problem}</Status>
        ) : (
          <BrokerStatus state={broker.state} mode={mode} />
        )}
      </td>
      <td className="mono wrap">
        <Address of={broker} />
      </td>
      <td>{broker.rack || "–"}</td>
      <td className="num">
        {count(broker.leaders)} <span className="muted">({Math.round(broker.leaderShare * 100)}%)</span>
      </td>
      <td className="num">{count(broker.replicas)}</td>
      <td className="num">{broker.outOfSync ? <Status level="warning">{count(broker.outOfSync)}</Status> : "0"}</td>
      <td className="num" title="How long records waited for this broker as an in-sync follower in the last minute">
        {broker.followerDelay < 0 ? "–" : `${count(broker.followerDelay)} ms`}
      </td>
      <td className="num">{bytes(broker.bytes)}</td>
      <td className="num">{bytes(broker.freeBytes)}</td>
      <td className="num">{rate(broker.in)}</td>
    </tr>
  );
}

function roleLabel(node: { role: string; lagging?: boolean }): string {
  if (node.role === "leader") return "active";
  return node.lagging ? "follower, down or lagging" : node.role;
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
        {(quorum) => (
          <>
            <PlainTable
              label="Metadata quorum"
              rows={[
                ...quorum.voters.map((n) => ({ ...n, role: n.id === quorum.leader ? "leader" : "follower" })),
                ...quorum.observers.map((n) => ({ ...n, role: "observer" })),
              ]}
              columns={[
                { title: "Node", value: (n) => n.id },
                { title: "Role", value: roleLabel },
                { title: "Log end offset", num: true, value: (n) => amount(n.logEnd) },
                { title: "Lag", num: true, value: (n) => amount(n.lag) },
                { title: "Last fetch", value: (n) => age(n.lastFetch) },
              ]}
            >
              {(node) => (
                <tr key={`${node.role}/${node.id}`}>
                  <td>{node.id}</td>
                  <td>
                    {node.role === "leader" ? (
                      <Status level="good">active, epoch {quorum.leaderEpoch}</Status>
                    ) : node.lagging ? (
                      <Status level="warning">follower, down or lagging</Status>
                    ) : (
                      node.role
                    )}
                  </td>
                  <td className="num">{count(node.logEnd)}</td>
                  <td className="num">{count(node.lag)}</td>
                  <td>{node.lastFetch ? ago(node.lastFetch, now) : "–"}</td>
                </tr>
              )}
            </PlainTable>
            <Command text={quorum.command} />
          </>
        )}
      </Show>
    </Section>
  );
}
