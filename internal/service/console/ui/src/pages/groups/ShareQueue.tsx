import { useState } from "react";
import { Link } from "wouter";
import { get, seg } from "../../api/client.ts";
import type { Group, GroupOffset, Queue } from "../../api/types.ts";
import { api, to, useCluster } from "../../lib/cluster.ts";
import { count, duration, plural } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { amount } from "../../lib/order.ts";
import { disabledBy } from "../../lib/permissions.ts";
import { type Column, DataTable } from "../../parts/DataTable.tsx";
import { Section } from "../../parts/Page.tsx";
import { Name } from "../../parts/Name.tsx";
import { Note } from "../../parts/Status.tsx";
import { QueueSettings, QueueSettingsDialog } from "./QueueSettings.tsx";

const intervalMs = 3000;
const checkIntervalMs = 300_000; // brokers log each request for configs that they deny

/** Shows a share group's settings and the delivery state of each of its partitions. */
export function ShareQueue({ group }: { group: Group }) {
  const { id, denied } = useCluster();
  const [editing, setEditing] = useState(false);

  const path = api(id, `/groups/${seg(group.name)}/queue`);
  const { data: queue, reload } = useLoad(`queue/${id}/${group.name}`, (signal) => get<Queue>(path, {}, signal), intervalMs);
  // The dead-letter topic is checked in a separate, rarer request. Its name is in the key, so that a new one is checked at once.
  const checked = useLoad(`${path}/${queue?.deadLetters}`, (signal) => get<Queue>(path, { check: true }, signal), checkIntervalMs);
  const warning = checked.data?.warning;
  const total = (field: "archiving" | "expired" | "deleted") => queue?.partitions.reduce((sum, p) => sum + Number(p[field]), 0) ?? 0;
  const archiving = total("archiving");
  const expired = total("expired");
  const deleted = total("deleted");

  const byPartition = new Map(queue?.partitions.map((p) => [`${p.topic}/${p.partition}`, p]));
  const queueOf = (o: GroupOffset) => byPartition.get(`${o.topic}/${o.partition}`);
  const estimate = (o: GroupOffset, state: "ready" | "waiting") => (queueOf(o)?.estimated ? "~" : "") + count(queueOf(o)?.[state]);

  const columns: Column<GroupOffset>[] = [
    {
      id: "topic",
      title: "Topic",
      width: "minmax(140px, 2fr)",
      value: (o) => o.topic,
      cell: (offset) => (
        <Link href={to.topic(id, offset.topic)} title={offset.topic}>
          <Name of={offset.topic} />
        </Link>
      ),
    },
    { id: "partition", title: "Partition", width: "68px", num: true, value: (o) => o.partition },
    { id: "start", title: "Start offset", width: "96px", num: true, value: (o) => amount(o.committed), cell: (o) => count(o.committed) },
    {
      id: "end",
      title: "End offset",
      width: "96px",
      num: true,
      value: (o) => amount(o.end),
      cell: (o) => (o.end === "-1" ? "–" : count(o.end)),
    },
    { id: "ready", title: "Ready", width: "88px", num: true, value: (o) => amount(queueOf(o)?.ready), cell: (o) => estimate(o, "ready") },
    {
      id: "held",
      title: "In flight",
      width: "72px",
      num: true,
      value: (o) => amount(queueOf(o)?.held),
      cell: (o) => count(queueOf(o)?.held),
    },
    {
      id: "waiting",
      title: "Waiting",
      width: "88px",
      num: true,
      value: (o) => amount(queueOf(o)?.waiting),
      cell: (o) => estimate(o, "waiting"),
    },
    {
      id: "blocked",
      title: "Blocked",
      width: "80px",
      num: true,
      value: (o) => amount(queueOf(o)?.blocked),
      cell: (o) => {
        const blocking = queueOf(o)?.blockingOffset;
        return blocking ? (
          <Link
            href={`${to.record(id, o.topic, o.partition, blocking)}&message=${o.partition}-${blocking}`}
            title={`View offset ${blocking}, which blocks the most records`}
          >
            {count(queueOf(o)?.blocked)}
          </Link>
        ) : (
          count(queueOf(o)?.blocked)
        );
      },
    },
    {
      id: "again",
      title: "Released",
      width: "76px",
      num: true,
      value: (o) => amount(queueOf(o)?.again),
      cell: (o) => count(queueOf(o)?.again),
    },
    {
      id: "deadLettered",
      title: "Dead-lettered",
      width: "108px",
      num: true,
      value: (o) => amount(queueOf(o)?.deadLettered),
      cell: (o) => count(queueOf(o)?.deadLettered),
    },
    {
      id: "dropped",
      title: "Dropped",
      width: expired + deleted > 0 ? "120px" : "76px",
      num: true,
      value: (o) => amount(queueOf(o)?.dropped),
      cell: (o) => (Number(queueOf(o)?.expired) + Number(queueOf(o)?.deleted) > 0 ? "up to " : "") + count(queueOf(o)?.dropped),
    },
    { id: "behind", title: "Time lag", width: "96px", num: true, value: (o) => amount(o.timeBehind), cell: (o) => duration(o.timeBehind) },
    {
      id: "peek",
      title: "",
      width: "64px",
      cell: (offset) =>
        offset.committed !== null && (
          <Link
            href={`${to.topic(id, offset.topic)}?from=offset&offset=${offset.committed}&partitions=${offset.partition}`}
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
      end={
        <span className="row">
          {queue?.deadLetters && queue.deadLettersExist && (
            <Link href={to.topic(id, queue.deadLetters, "dead-letters")}>Dead letters in {queue.deadLetters}</Link>
          )}
          <button type="button" className="btn small" {...disabledBy(denied("group", "ALTER_CONFIGS"))} onClick={() => setEditing(true)}>
            Settings…
          </button>
        </span>
      }
    >
      {queue && <QueueSettings queue={queue} />}
      {warning && <Note level="warning">{warning}</Note>}
      {archiving > 0 && (
        <Note level="info">
          Waiting for the dead-letter topic: {plural(archiving, "failed record")}. If this persists, the{" "}
          <Link href={to.cluster(id, "overview")}>overview</Link> says how to repair the topic.
        </Note>
      )}
      {expired > 0 && <Note level="info">Retention removed up to {plural(expired, "record")} that the group had not completed.</Note>}
      {deleted > 0 && <Note level="info">A deletion removed up to {plural(deleted, "record")} that the group had not completed.</Note>}
      <DataTable
        label="Queue by partition"
        columns={columns}
        total={group.offsets.length}
        row={(i) => group.offsets[i]}
        rowKey={(o) => `${o.topic}/${o.partition}`}
        phoneColumns={["topic", "partition", "behind"]}
        height="480px"
        empty="The group has not consumed any records."
      />
      <p className="muted">
        Records before the start offset are complete. Ready records can be delivered, records in flight are locked by a member, and waiting
        records are held back by the retry backoff, the delivery delay or an open transaction. Released counts those among them that a
        member has returned. Key order makes blocked records wait for an earlier record with the same key; their count links to the record
        that blocks the most. A record that was rejected or ran out of attempts is dead-lettered once it is in the dead-letter topic, and
        dropped if it never will be. Records that are deleted before they are complete are dropped too. Each leader counts them since it
        started. {queue?.partitions.some((p) => p.estimated) && "A tilde marks an estimate."}{" "}
        {queue?.partitions.some((p) => p.dropped === null) &&
          "A dash means unknown: most counts require a current brolga broker as the leader."}{" "}
        {queue?.problem}
      </p>
      {editing && queue && <QueueSettingsDialog group={group.name} queue={queue} onClose={() => setEditing(false)} onDone={reload} />}
    </Section>
  );
}
