import { useMemo, useState } from "react";
import { get, seg } from "../../api/client.ts";
import type { StreamsTask, Subtopology, Topology } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { count, memberHost, plural } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { amount } from "../../lib/order.ts";
import { type Column, DataTable } from "../../parts/DataTable.tsx";
import { Search } from "../../parts/Field.tsx";
import { Section, Show } from "../../parts/Page.tsx";
import { Sampled } from "../../parts/Sampled.tsx";
import { Note, Status } from "../../parts/Status.tsx";
import { TopologyDiagram, taskId } from "./TopologyDiagram.tsx";
import { memberName } from "./topologyLayout.ts";

const intervalMs = 3000;

interface TaskRow {
  subtopology: Subtopology;
  task: StreamsTask;
}

/** Shows the topology of a streams group as a diagram, followed by a table of all tasks. */
export function StreamsTopology({ group }: { group: string }) {
  const { id } = useCluster();
  const [filter, setFilter] = useState("");
  const path = api(id, `/groups/${seg(group)}/topology`);
  const loaded = useLoad(path, (signal) => get<Topology>(path, {}, signal), intervalMs);

  return (
    <Section
      title="Topology"
      aside={loaded.data && <span className="muted">{summary(loaded.data)}</span>}
      end={<Search label="Filter the topology by topic, task or member" hint="Topic, task or member" value={filter} onChange={setFilter} />}
    >
      <Show of={loaded}>{(topology) => <Tasks topology={topology} filter={filter.trim().toLowerCase()} />}</Show>
    </Section>
  );
}

function summary(topology: Topology): string {
  const tasks = topology.subtopologies.reduce((sum, s) => sum + s.taskCount, 0);
  const instances = new Set(topology.members.map((m) => m.process)).size;
  const subtopologies = `${count(topology.subtopologies.length)} ${topology.subtopologies.length === 1 ? "subtopology" : "subtopologies"}`;
  return [subtopologies, plural(tasks, "task"), plural(instances, "instance")].join(" · ");
}

function Tasks({ topology, filter }: { topology: Topology; filter: string }) {
  const names = useMemo(() => topology.members.map(memberName), [topology]);
  const { subtopologies, rows } = useMemo(() => matching(topology, filter), [topology, filter]);

  if (topology.subtopologies.length === 0) return <p className="muted">The coordinator has not reported a topology for this group.</p>;
  if (subtopologies.length === 0) return <p className="muted">No topic, task or member matches the filter.</p>;

  // Tasks refer to members by their index in topology.members, which is also their index in names.
  const owner = (t: StreamsTask) => (t.owner === null ? undefined : topology.members[t.owner]);
  const columns: Column<TaskRow>[] = [
    {
      id: "task",
      title: "Task",
      width: "72px",
      value: (r) => taskId(r.subtopology, r.task),
      cell: (r) => <span className="mono">{taskId(r.subtopology, r.task)}</span>,
    },
    {
      id: "owner",
      title: "Owner",
      width: "minmax(200px, 2fr)",
      value: (r) => (r.task.owner === null ? "unassigned" : names[r.task.owner]),
      cell: ({ task }) => (
        <span title={owner(task)?.clientId}>
          {task.owner === null ? <Status level="warning">unassigned</Status> : names[task.owner]}
          {task.nextOwner !== undefined && <span className="muted"> moving to {names[task.nextOwner]}</span>}
        </span>
      ),
    },
    {
      id: "host",
      title: "Host",
      width: "minmax(112px, 1fr)",
      value: (r) => memberHost(owner(r.task)?.host ?? ""),
      cell: (r) => <span className="mono">{memberHost(owner(r.task)?.host ?? "–")}</span>,
    },
    {
      id: "standbys",
      title: "Standbys",
      width: "minmax(200px, 2fr)",
      value: (r) => standbys(r.task, names),
      cell: (r) => <span title={standbys(r.task, names)}>{standbys(r.task, names) || "–"}</span>,
    },
    {
      id: "lag",
      title: "Lag",
      width: "96px",
      num: true,
      value: (r) => amount(r.task.lag),
      cell: (r) => <Sampled staleSince={topology.staleSince}>{count(r.task.lag)}</Sampled>,
    },
  ];

  return (
    <>
      {topology.staleSince !== undefined && (
        <Note level="unknown">Owners and lag may be outdated, because the coordinator or a partition leader is not responding.</Note>
      )}
      <TopologyDiagram subtopologies={subtopologies} names={names} />
      <DataTable
        label="Tasks"
        columns={columns}
        total={rows.length}
        partial={topology.omittedTasks > 0}
        row={(i) => rows[i]}
        rowKey={(r) => taskId(r.subtopology, r.task)}
        minWidth={760}
        height="360px"
        empty="No tasks."
      />
      {topology.omittedTasks > 0 && (
        <p className="muted">
          The table omits {plural(topology.omittedTasks, "task")}. Use <code>kafka-streams-groups --describe --members</code> to list all.
        </p>
      )}
    </>
  );
}

function standbys(task: StreamsTask, names: string[]): string {
  return task.standbys
    .map((standby) => {
      const notes = [standby.warmup && "warming up", standby.lag !== undefined && `lag ${count(standby.lag)}`].filter(Boolean).join(", ");
      return names[standby.member] + (notes && ` (${notes})`);
    })
    .join(", ");
}

/** Returns the tasks that match a lowercase filter by topic, ID or member, and their subtopologies. */
function matching(topology: Topology, filter: string): { subtopologies: Subtopology[]; rows: TaskRow[] } {
  const memberMatches = topology.members.map((m) =>
    [m.clientId, memberName(m), m.host].some((text) => text.toLowerCase().includes(filter)),
  );

  const subtopologies: Subtopology[] = [];
  const rows: TaskRow[] = [];

  for (const subtopology of topology.subtopologies) {
    const includesAll = !filter || [...subtopology.inputs, ...subtopology.changelogs].some((t) => t.name.toLowerCase().includes(filter));
    const taskMatches = (task: StreamsTask) =>
      taskId(subtopology, task).startsWith(filter) ||
      (task.owner !== null && memberMatches[task.owner]) ||
      task.standbys.some((s) => memberMatches[s.member]);
    const tasks = subtopology.tasks.filter((task) => includesAll || taskMatches(task));

    if (includesAll || tasks.length > 0) subtopologies.push({ ...subtopology, tasks });
    for (const task of tasks) rows.push({ subtopology, task });
  }
  return { subtopologies, rows };
}
