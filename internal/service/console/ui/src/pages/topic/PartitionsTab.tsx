import { useState } from "react";
import { Link } from "wouter";
import { seg } from "../../api/client.ts";
import type { Elected, Partition, Topic } from "../../api/types.ts";
import { api, to, useCluster } from "../../lib/cluster.ts";
import { bytes, count, plural, rate } from "../../lib/format.ts";
import { amount } from "../../lib/order.ts";
import { disabledBy } from "../../lib/permissions.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { type Column, DataTable } from "../../parts/DataTable.tsx";
import { Check } from "../../parts/Field.tsx";
import { Sampled } from "../../parts/Sampled.tsx";
import { type Level, Status } from "../../parts/Status.tsx";
import { Term } from "../../parts/Term.tsx";
import { TopicStorage } from "../storage/Tables.tsx";
import { type Blocker, BlockingTransactions, useBlockers } from "./BlockingTransactions.tsx";
import { Cleanup } from "./Cleanup.tsx";
import { possibleElections } from "./elections.ts";
import { Placement } from "./Placement.tsx";

/** Shows the leader, replicas, ISR and offsets of each partition, with live updates. */
export function PartitionsTab({ topic }: { topic: Topic }) {
  const { denied } = useCluster();
  const [electing, setElecting] = useState(false);
  const blockers = useBlockers(topic.name);

  const { preferred, unclean } = possibleElections(topic.partitionList);
  return (
    <div className="stack">
      <div className="row">
        <span className="muted">
          <Term name="leader">Leaders</Term>, <Term name="replica">replicas</Term> and <Term name="isr">ISR</Term>
          {topic.minIsr > 0 && <>; min.insync.replicas is {topic.minIsr}</>}
        </span>
        {preferred.length > 0 && <Status level="info">{plural(preferred.length, "partition")} can return to the preferred leader</Status>}
        {preferred.length + unclean.length > 0 && (
          <button type="button" className="btn small" {...disabledBy(denied("cluster", "ALTER"))} onClick={() => setElecting(true)}>
            Elect leaders…
          </button>
        )}
      </div>
      <BlockingTransactions topic={topic.name} blockers={blockers} />
      <Placement partitions={topic.partitionList} />
      <DataTable
        label="Partitions"
        columns={columns(blockers, topic.exact)}
        total={topic.partitionList.length}
        row={(i) => topic.partitionList[i]}
        rowKey={(p) => String(p.partition)}
        minWidth={900}
      />
      <Cleanup topic={topic.name} />
      {topic.tiered && <TopicStorage topic={topic.name} />}
      {electing && <Elect topic={topic} onClose={() => setElecting(false)} />}
    </div>
  );
}

const columns = (blockers: ReadonlyMap<number, Blocker>, exact: boolean): Column<Partition>[] => [
  { id: "partition", title: "Partition", width: "64px", num: true, value: (p) => p.partition },
  {
    id: "state",
    title: "State",
    width: "minmax(112px, 1fr)",
    value: (p) => {
      const { level, label } = stateOf(p, blockers.get(p.partition));
      return level === "unknown" ? undefined : label;
    },
    cell: (p) => <State partition={p} blocker={blockers.get(p.partition)} />,
  },
  {
    id: "leader",
    title: "Leader",
    width: "104px",
    value: (p) => amount(p.leader),
    cell: (p) => (p.leader < 0 ? "–" : `${p.leader} (epoch ${p.leaderEpoch})`),
  },
  { id: "replicas", title: "Replicas", width: "80px", value: (p) => p.replicas.map((r) => r.broker).join(", ") },
  {
    id: "isr",
    title: "ISR",
    width: "80px",
    value: (p) =>
      p.replicas
        .filter((r) => r.inSync)
        .map((r) => r.broker)
        .join(", "),
  },
  {
    id: "start",
    title: "Start offset",
    width: "88px",
    num: true,
    value: (p) => amount(p.start),
    cell: (p) => <Sampled staleSince={p.staleSince}>{p.start === "-1" ? "–" : count(p.start)}</Sampled>,
  },
  {
    id: "end",
    title: "End offset",
    width: "88px",
    num: true,
    value: (p) => amount(p.end),
    cell: (p) => <Sampled staleSince={p.staleSince}>{p.end === "-1" ? "–" : count(p.end)}</Sampled>,
  },
  {
    id: "records",
    title: "Records",
    width: "80px",
    num: true,
    value: (p) => amount(p.records),
    cell: (p) => (
      <Sampled staleSince={p.staleSince}>
        {p.records === "-1" ? "–" : `${exact || p.records === "0" ? "" : "≤ "}${count(p.records)}`}
      </Sampled>
    ),
  },
  {
    id: "bytes",
    title: "Size",
    width: "72px",
    num: true,
    value: (p) => amount(p.bytes),
    cell: (p) => <Sampled staleSince={p.staleSince}>{bytes(p.bytes)}</Sampled>,
  },
  { id: "in", title: "Records in", width: "80px", num: true, value: (p) => amount(p.in), cell: (p) => rate(p.in) },
];

function stateOf(partition: Partition, blocker?: Blocker): { level: Level; label: string; blockedBy?: string } {
  if (partition.leader < 0) return { level: "bad", label: "no leader" };
  if (partition.replicas.some((r) => r.adding || r.removing)) return { level: "info", label: "reassigning" };

  const outOfSync = partition.replicas.filter((r) => !r.inSync).length;
  if (outOfSync > 0) return { level: "warning", label: `${outOfSync} out of sync` };
  if (blocker && (blocker.at.hanging || blocker.at.groups.length > 0)) {
    return { level: "warning", label: "blocked", blockedBy: blocker.transaction.producerId };
  }
  return partition.staleSince === undefined ? { level: "good", label: "in sync" } : { level: "unknown", label: "unknown" };
}

function State({ partition, blocker }: { partition: Partition; blocker?: Blocker }) {
  const { id } = useCluster();
  const { level, label, blockedBy } = stateOf(partition, blocker);
  return <Status level={level}>{blockedBy ? <Link href={to.transaction(id, blockedBy)}>{label}</Link> : label}</Status>;
}

function Elect({ topic, onClose }: { topic: Topic; onClose: () => void }) {
  const { id } = useCluster();
  const [unclean, setUnclean] = useState(false);
  // The dialog keeps the partitions that it opened with, so that a live update does not alter the change.
  const [possible] = useState(() => possibleElections(topic.partitionList));
  const partitions = unclean ? possible.unclean : possible.preferred;
  const path = api(id, `/topics/${seg(topic.name)}/elect-leaders`);
  return (
    <ChangeDialog<Elected>
      title="Elect leaders"
      action="Elect"
      danger={unclean}
      onClose={onClose}
      change={partitions.length > 0 ? { method: "POST", path, body: { unclean, partitions } } : undefined}
    >
      {/* With a function, an unclean election waits for its dry run, which has the warning about lost records. */}
      {() => (
        <>
          {unclean || possible.preferred.length === 0 ? (
            <p>
              No in-sync replica is available for {plural(possible.unclean.length, "partition")}. Only an unclean election can choose a
              leader.
            </p>
          ) : (
            <p>
              Leadership of each partition will move to its <Term name="preferredLeader">preferred leader</Term> if that replica is in sync.
            </p>
          )}
          {possible.unclean.length > 0 && (
            <Check
              label="Unclean election: allow an out-of-sync replica to lead if no in-sync replica is available"
              checked={unclean}
              onChange={setUnclean}
            />
          )}
        </>
      )}
    </ChangeDialog>
  );
}
