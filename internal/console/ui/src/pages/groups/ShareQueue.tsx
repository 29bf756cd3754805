import { Link } from "wouter";
import { get, seg } from "../../api/client.ts";
import type { Group, GroupOffset, Queue } from "../../api/types.ts";
import { api, to, useCluster } from "../../lib/cluster.ts";
import { count, duration } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { type Column, DataTable } from "../../parts/DataTable.tsx";
import { Section } from "../../parts/Page.tsx";
import { Name } from "../../parts/Name.tsx";

const intervalMs = 3000;

/** Shows the delivery state of each partition of a share group: ready, in-flight, waiting and archived records. */
export function ShareQueue({ group: g }: { group: Group }) {
  const { id } = useCluster();
  const loaded = useLoad(`queue/${id}/${g.name}`, (signal) => get<Queue>(api(id, `/groups/${seg(g.name)}/queue`), {}, signal), intervalMs);
  const q = loaded.data;
  const at = new Map(q?.partitions.map((p) => [`${p.topic}/${p.partition}`, p]));
  const of = (o: GroupOffset) => at.get(`${o.topic}/${o.partition}`);
  const estimate = (o: GroupOffset, state: "ready" | "waiting") => (of(o)?.estimated ? "~" : "") + count(of(o)?.[state]);
  const archived = q?.deadLetters ? "Dead-lettered" : "Archived";
  const columns: Column<GroupOffset>[] = [
    {
      id: "topic",
      title: "Topic",
      width: "minmax(140px, 2fr)",
      cell: (o) => (
        <Link href={to.topic(id, o.topic)} title={o.topic}>
          <Name of={o.topic} />
        </Link>
      ),
    },
    { id: "partition", title: "Partition", width: "68px", num: true, cell: (o) => o.partition },
    { id: "start", title: "Start offset", width: "96px", num: true, cell: (o) => count(o.committed) },
    { id: "end", title: "End offset", width: "96px", num: true, cell: (o) => (o.end === "-1" ? "–" : count(o.end)) },
    { id: "ready", title: "Ready", width: "88px", num: true, cell: (o) => estimate(o, "ready") },
    { id: "held", title: "In flight", width: "72px", num: true, cell: (o) => count(of(o)?.held) },
    { id: "waiting", title: "Waiting", width: "88px", num: true, cell: (o) => estimate(o, "waiting") },
    { id: "again", title: "Released", width: "76px", num: true, cell: (o) => count(of(o)?.again) },
    { id: "givenUp", title: archived, width: "108px", num: true, cell: (o) => count(of(o)?.givenUp) },
    { id: "behind", title: "Time lag", width: "96px", num: true, cell: (o) => duration(o.timeBehind) },
    {
      id: "peek",
      title: "",
      width: "64px",
      cell: (o) =>
        o.committed !== null && (
          <Link
            href={`${to.topic(id, o.topic)}?from=offset&offset=${o.committed}&partitions=${o.partition}`}
            title="View the first record that has not been acknowledged"
          >
            view
          </Link>
        ),
    },
  ];
  return (
    <Section
      title="Queue"
      end={q?.deadLetters && <Link href={to.topic(id, q.deadLetters, "dead-letters")}>Dead letters in {q.deadLetters}</Link>}
    >
      <DataTable
        label="Queue by partition"
        columns={columns}
        total={g.offsets.length}
        row={(i) => g.offsets[i]}
        rowKey={(o) => `${o.topic}/${o.partition}`}
        minWidth={1040}
        phoneColumns={["topic", "partition", "behind"]}
        height="480px"
        empty="The group has not consumed any records."
      />
      <p className="muted">
        Records before the start offset are complete. Ready records can be delivered, records in flight are locked by a member, and waiting
        records are held back by the retry backoff or the delivery delay. Released counts those among them that a member has returned.{" "}
        {archived} records were rejected or reached the delivery limit; each leader counts them since it started.{" "}
        {q?.partitions.some((p) => p.estimated) && " A tilde marks an estimate."}{" "}
        {q?.partitions.some((p) => p.held === null) && " Most counts require a brolga broker as the partition's leader."}{" "}
        {q && !q.deadLetters && (
          <>
            {" "}
            Archived records are not redelivered. To keep them, set <code>errors.deadletterqueue.topic.name</code> on the group.{" "}
          </>
        )}{" "}
        {q?.problem}
      </p>
    </Section>
  );
}
