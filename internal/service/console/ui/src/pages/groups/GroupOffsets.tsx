import { Link } from "wouter";
import type { Group, GroupOffset } from "../../api/types.ts";
import { to, useCluster } from "../../lib/cluster.ts";
import { count, duration, memberHost, rate } from "../../lib/format.ts";
import { amount } from "../../lib/order.ts";
import { type Column, DataTable } from "../../parts/DataTable.tsx";
import { Sampled } from "../../parts/Sampled.tsx";
import { Status } from "../../parts/Status.tsx";
import { Name } from "../../parts/Name.tsx";

/** Lists a group's committed offsets by partition. */
export function GroupOffsets({ group, onSkip }: { group: Group; onSkip: (o: GroupOffset) => void }) {
  const { id } = useCluster();

  // The number of members is negative if they are hidden from the user.
  const noOwner = group.members < 0 ? "hidden" : "unassigned";
  const consumer = (offset: GroupOffset) => {
    if (offset.problem || offset.late) return offset.problem ?? `late: ${offset.clientId ?? noOwner}`;
    return offset.clientId ? `${offset.clientId} ${memberHost(offset.host ?? "")}` : noOwner;
  };
  const consumerCell = (offset: GroupOffset) => {
    if (!offset.problem && !offset.late) return offset.clientId ? consumer(offset) : <span className="muted">{noOwner}</span>;
    return (
      <Status level="warning">
        <span title={offset.problem}>{consumer(offset)}</span>
      </Status>
    );
  };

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
    {
      id: "committed",
      title: "Committed",
      width: "72px",
      num: true,
      value: (o) => amount(o.committed),
      cell: (o) => <Sampled staleSince={o.staleSince}>{o.committed === null ? "no commit" : count(o.committed)}</Sampled>,
    },
    {
      id: "end",
      title: "End offset",
      width: "72px",
      num: true,
      value: (o) => amount(o.end),
      cell: (o) => <Sampled staleSince={o.staleSince}>{o.end === "-1" ? "–" : count(o.end)}</Sampled>,
    },
    {
      id: "lag",
      title: "Lag",
      width: "72px",
      num: true,
      value: (o) => amount(o.lag),
      cell: (o) => <Sampled staleSince={o.staleSince}>{count(o.lag)}</Sampled>,
    },
    { id: "behind", title: "Time lag", width: "72px", num: true, value: (o) => amount(o.timeBehind), cell: (o) => duration(o.timeBehind) },
    { id: "rates", title: "In / out", width: "72px", num: true, value: (o) => amount(o.in), cell: (o) => `${rate(o.in)} / ${rate(o.out)}` },
    {
      id: "client",
      title: "Consumer",
      width: "minmax(120px, 2.3fr)",
      value: consumer,
      cell: consumerCell,
    },
    {
      id: "peek",
      title: "",
      width: "44px",
      cell: (offset) =>
        offset.committed !== null && (
          <Link
            href={to.record(id, offset.topic, offset.partition, offset.committed)}
            title="View the next records that the group will consume"
          >
            view
          </Link>
        ),
    },
    {
      id: "skip",
      title: "",
      width: "60px",
      cell: (offset) =>
        offset.stopped && (
          <button
            type="button"
            className="btn quiet small"
            aria-label={`Skip in ${offset.topic}-${offset.partition}`}
            onClick={() => onSkip(offset)}
          >
            Skip…
          </button>
        ),
    },
  ];

  return (
    <DataTable
      label="Offsets by partition"
      columns={columns}
      total={group.offsets.length}
      row={(i) => group.offsets[i]}
      rowKey={(o) => `${o.topic}/${o.partition}`}
      minWidth={940}
      phoneColumns={["topic", "partition", "lag", "skip"]}
      height="480px"
      empty="No committed offsets in the topics that you may describe."
    />
  );
}
