import type { Group, Member, Waiting } from "../../api/types.ts";
import { count, memberHost, plural } from "../../lib/format.ts";
import { amount } from "../../lib/order.ts";
import { PlainTable } from "../../parts/Plain.tsx";
import { Status } from "../../parts/Status.tsx";

/** Lists a group's members with their current assignments and, for KIP-848 groups, their pending partitions. */
export function Members({ group }: { group: Group }) {
  if (group.members < 0) return <p className="muted">The members are hidden, because they read a topic that you may not describe.</p>;
  if (group.memberList.length === 0) return null;

  const hasPending = group.memberList.some((m) => m.waitsFor.length > 0);
  const hasEpochs = group.epoch !== undefined;

  return (
    <>
      {group.type === "consumer" && (
        <p className="muted">
          {hasPending
            ? "The group is reconciling. Each partition moves to its new member after the current member revokes it."
            : "All members have their target assignment."}
        </p>
      )}
      {group.type === "share" && (
        <p className="muted">
          Members share partitions. Each record is delivered to one member, and is redelivered if it is not acknowledged in time.
        </p>
      )}
      <PlainTable
        label="Members"
        rows={group.memberList}
        columns={[
          { title: "Client ID", value: (m) => m.clientId },
          { title: "Host", wideOnly: true, value: (m) => memberHost(m.host) },
          { title: "Member ID", wideOnly: true, value: (m) => m.id },
          hasEpochs && { title: "Epoch", wideOnly: true, value: (m) => m.epoch },
          { title: "Assignment", value: (m) => m.assignment.map((a) => `${a.topic}: ${a.partitions.join(", ")}`).join(" ") },
          hasPending && { title: "Pending partitions", value: (m) => m.waitsFor.length || undefined },
          group.type !== "share" && { title: "Lag", num: true, value: (m) => amount(m.lag) },
        ]}
      >
        {(member) => (
          <tr key={member.id}>
            <td>
              {member.clientId}
              {member.instanceId && <span className="muted"> static {member.instanceId}</span>}
            </td>
            <td className="mono wide-only">
              {memberHost(member.host)}
              {member.rack && <span className="muted"> {member.rack}</span>}
            </td>
            <td className="mono wrap wide-only">{member.id}</td>
            {hasEpochs && (
              <td className="wide-only">
                {member.epoch === group.epoch ? (
                  <Status level="good">{member.epoch}</Status>
                ) : (
                  <Status level="info">
                    {member.epoch} of {group.epoch}
                  </Status>
                )}
              </td>
            )}
            <td className="wrap">
              <Assignment member={member} groupType={group.type} />
            </td>
            {hasPending && (
              <td className="wrap">
                {member.waitsFor.length === 0
                  ? "–"
                  : countByOwner(member.waitsFor, group.memberList).map(([owner, n]) => (
                      <div key={owner}>
                        {plural(n, "partition")} from {owner}
                      </div>
                    ))}
              </td>
            )}
            {group.type !== "share" && <td className="num">{member.lag === "-1" ? "–" : count(member.lag)}</td>}
          </tr>
        )}
      </PlainTable>
    </>
  );
}

/** Lists a member's partitions by topic, or says why it has none. */
function Assignment({ member, groupType }: { member: Member; groupType: Group["type"] }) {
  if (member.partitions > 0) {
    return member.assignment.map(({ topic, partitions }) => (
      <div key={topic}>
        {topic}: {partitions.length === 1 ? "partition" : "partitions"} {partitions.join(", ")}
      </div>
    ));
  }

  if (member.waitsFor.length > 0) return "none yet";
  if (groupType === "streams") return <span className="muted">no active tasks</span>;
  return <Status level="info">idle: more members than partitions</Status>;
}

/** Counts a member's pending partitions by their current owner. */
function countByOwner(pending: Waiting[], members: Member[]): [string, number][] {
  const counts = new Map<string, number>();
  for (const waiting of pending) {
    const owner = members.find((m) => m.id === waiting.holder);
    const name = owner ? `${owner.clientId} (${memberHost(owner.host)})` : "no owner";
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  return [...counts];
}
