import { Link } from "wouter";
import { get, seg } from "../../api/client.ts";
import type { Group, GroupOffset, Queue } from "../../api/types.ts";
import { api, to, useCluster } from "../../lib/cluster.ts";
import { count, duration } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { type Column, DataTable } from "../../parts/DataTable.tsx";
import { Section } from "../../parts/Page.tsx";

const everyMs = 3000;

/** What a share group has of each partition: what waits, what members hold, what came back, what was given up. */
export function ShareQueue({ group: g }: { group: Group }) {
  const { id } = useCluster();
  const loaded = useLoad(`queue/${id}/${g.name}`, (signal) => get<Queue>(api(id, `/groups/${seg(g.name)}/queue`), {}, signal), everyMs);
  const q = loaded.data;
  const at = new Map(q?.partitions.map((p) => [`${p.topic}/${p.partition}`, p]));
  const of = (o: GroupOffset) => at.get(`${o.topic}/${o.partition}`);
  const columns: Column<GroupOffset>[] = [
    {
      id: "topic",
      title: "Topic",
      width: "minmax(140px, 2fr)",
      cell: (o) => (
        <Link href={to.topic(id, o.topic)} title={o.topic}>
          {o.topic}
        </Link>
      ),
    },
    { id: "partition", title: "Partition", width: "68px", num: true, cell: (o) => o.partition },
    { id: "start", title: "Start", width: "96px", num: true, cell: (o) => count(o.committed) },
    { id: "end", title: "End", width: "96px", num: true, cell: (o) => (o.end === "-1" ? "–" : count(o.end)) },
    { id: "held", title: "Locked", width: "88px", num: true, cell: (o) => count(of(o)?.held) },
    { id: "again", title: "Came back", width: "88px", num: true, cell: (o) => count(of(o)?.again) },
    { id: "givenUp", title: "Given up", width: "88px", num: true, cell: (o) => count(of(o)?.givenUp) },
    { id: "behind", title: "Behind", width: "96px", num: true, cell: (o) => duration(o.timeBehind) },
    {
      id: "peek",
      title: "",
      width: "64px",
      cell: (o) =>
        o.committed !== null && (
          <Link
            href={`${to.topic(id, o.topic)}?from=offset&offset=${o.committed}&partitions=${o.partition}`}
            title="The first record that is not done"
          >
            peek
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
        minWidth={880}
        height="480px"
        empty="Nobody has read anything yet."
      />
      <p className="muted">
        Records before the start are done. After it, members hold what is locked; what came back was released, or its lock ended.
        {q?.partitions.some((p) => p.held === null) &&
          " What is locked is not in Kafka's protocol: only brolga's brokers tell, by their metrics."}
        {q && !q.deadLetters && (
          <>
            {" "}
            What is given up is gone: set <code>errors.deadletterqueue.topic.name</code> for the group to keep it.
          </>
        )}{" "}
        {q?.problem}
      </p>
    </Section>
  );
}
