import { Link } from "wouter";
import { get } from "../../api/client.ts";
import type { Storage, StorageReplica, StorageSizes, StorageTopic } from "../../api/types.ts";
import { api, to, useCluster } from "../../lib/cluster.ts";
import { errorKind, groupBy } from "../../lib/errors.ts";
import { bytes, count, duration, plural } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { amount } from "../../lib/order.ts";
import { Section } from "../../parts/Page.tsx";
import { type PlainColumn, PlainTable } from "../../parts/Plain.tsx";
import { Note, Status } from "../../parts/Status.tsx";

const maxRows = 500;

const sizeColumns: PlainColumn<{ sizes: StorageSizes }>[] = [
  { title: "Local size", num: true, value: ({ sizes }) => amount(sizes.localBytes) },
  { title: "Remote size", num: true, value: ({ sizes }) => amount(sizes.remoteBytes) },
  { title: "Upload lag", num: true, value: ({ sizes }) => (sizes.lagBytes === "0" ? undefined : amount(sizes.lagBytes)) },
];

function SizeCells({ sizes }: { sizes: StorageSizes }) {
  return (
    <>
      <td className="num nowrap">{bytes(sizes.localBytes)}</td>
      <td className="num nowrap">{bytes(sizes.remoteBytes)}</td>
      <td className="num nowrap">{sizes.lagBytes === "0" ? "none" : `${bytes(sizes.lagBytes)}, ${duration(sizes.lagMs)}`}</td>
    </>
  );
}

function Omitted({ total }: { total: number }) {
  return (
    total > maxRows && <p className="muted">{count(total - maxRows)} more are not shown. Use brolga storage status for the full list.</p>
  );
}

/** Lists the sizes of tiered topics, largest remote size first. */
export function TopicTable({ topics }: { topics: StorageTopic[] }) {
  const { id } = useCluster();
  const largest = [...topics].sort((a, b) => Number(b.sizes.remoteBytes) - Number(a.sizes.remoteBytes));

  return (
    <>
      <PlainTable
        label="Tiered topics"
        limit={maxRows}
        rows={largest}
        columns={[{ title: "Topic", value: (t) => t.name }, { title: "Partitions", num: true, value: (t) => t.partitions }, ...sizeColumns]}
      >
        {(topic) => (
          <tr key={topic.name}>
            <td>
              <Link href={to.topic(id, topic.name, "partitions")}>{topic.name}</Link>
            </td>
            <td className="num">{count(topic.partitions)}</td>
            <SizeCells sizes={topic.sizes} />
          </tr>
        )}
      </PlainTable>
      <Omitted total={topics.length} />
    </>
  );
}

/** Returns the value by which a range of offsets is sorted, or undefined if it is empty. */
const rangeStart = (start: string, end: string) => (BigInt(start) >= BigInt(end) ? undefined : BigInt(start));

/** Formats the offsets from start up to, but excluding, end. */
const range = (start: string, end: string) => (BigInt(start) >= BigInt(end) ? "none" : `${count(start)} – ${count(BigInt(end) - 1n)}`);

/** Lists where the records of each replica are stored. */
export function ReplicaTable({ label, replicas }: { label: string; replicas: StorageReplica[] }) {
  // Up to three errors that several replicas have are shown once, above the table. The rows refer to them by number.
  const errors = groupBy(
    replicas.filter((r) => r.problem),
    (r) => errorKind(r.problem),
  );
  const shared = errors.filter((same) => same.length > 1).slice(0, 3);

  const problemOf = (replica: StorageReplica) => {
    const i = shared.findIndex((same) => same.includes(replica));
    return i < 0 ? replica.problem : `error ${i + 1}`;
  };

  return (
    <>
      {shared.map((same, i) => (
        <Note key={i} level="bad">
          <details>
            <summary>
              Error {i + 1}, on {plural(same.length, "replica")}: {errorKind(same[0].problem)}
            </summary>
            {[...new Set(same.map((r) => r.problem))].map((text) => (
              <p key={text}>{text}</p>
            ))}
          </details>
        </Note>
      ))}
      <PlainTable
        label={label}
        limit={maxRows}
        rows={replicas}
        columns={[
          { title: "Partition", value: (r) => `${r.topic}-${r.partition}` },
          { title: "Replica", value: (r) => r.broker },
          { title: "Remote offsets", num: true, value: (r) => rangeStart(r.startOffset, r.remoteEndOffset) },
          { title: "Local offsets", num: true, value: (r) => rangeStart(r.localStartOffset, r.endOffset) },
          ...sizeColumns,
          { title: "State", value: (r) => (r.problem ? problemOf(r) : "OK") },
        ]}
      >
        {(replica) => (
          <tr key={`${replica.topic}-${replica.partition}/${replica.broker}`}>
            <td>
              {replica.topic}-{replica.partition}
            </td>
            <td className="nowrap">
              Broker {replica.broker}
              {replica.leader && " (leader)"}
            </td>
            <td className="num nowrap">{range(replica.startOffset, replica.remoteEndOffset)}</td>
            <td className="num nowrap">{range(replica.localStartOffset, replica.endOffset)}</td>
            <SizeCells sizes={replica.sizes} />
            <td className="wrap">
              {replica.problem ? <Status level="bad">{problemOf(replica)}</Status> : <Status level="good">OK</Status>}
            </td>
          </tr>
        )}
      </PlainTable>
      <Omitted total={replicas.length} />
    </>
  );
}

/** Shows the local and remote parts of a tiered topic's partitions. */
export function TopicStorage({ topic }: { topic: string }) {
  const { id } = useCluster();
  const loaded = useLoad(`storage/${id}/${topic}`, (signal) => get<Storage>(api(id, "/storage"), { topic }, signal), 3000);
  const replicas = loaded.data?.replicas.filter((r) => r.leader || r.problem) ?? [];

  return (
    replicas.length > 0 && (
      <Section title="Tiered storage">
        <ReplicaTable label="Tiered partitions" replicas={replicas} />
      </Section>
    )
  );
}
