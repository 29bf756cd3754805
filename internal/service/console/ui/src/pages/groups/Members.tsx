import type { Group, Member, Waiting } from "../../api/types.ts";
import { count, memberHost, plural } from "../../lib/format.ts";
import { amount } from "../../lib/order.ts";
import { PlainTable } from "../../parts/Plain.tsx";
import { Status } from "../../parts/Status.tsx";

/** Lists a group's members with their current assignments and, for KIP-848 groups, their pending partitions. */
export function Members({ group: g }: { group: Group }) {
  if (g.members < 0) return <p className="muted">The members are hidden, because they read a topic that you may not describe.</p>;
  if (g.memberList.length === 0) return null;

  const pending = g.memberList.some((m) => m.waitsFor.length > 0);
  const epochs = g.epoch !== undefined;

  return (
    <>
      {g.type === "consumer" && (
        <p className="muted">
          {pending
            ? "The group is reconciling. Each partition moves to its new member after the current member revokes it."
            : "All members have their target assignment."}
        </p>
      )}
      {g.type === "share" && (
        <p className="muted">
          Members share partitions. Each record is delivered to one member, and is redelivered if it is not acknowledged in time.
        </p>
      )}
      <PlainTable
        label="Members"
        rows={g.memberList}
        columns={[
          { title: "Client ID", value: (m) => m.clientId },
          { title: "Host", wideOnly: true, value: (m) => memberHost(m.host) },
          { title: "Member ID", wideOnly: true, value: (m) => m.id },
          epochs && { title: "Epoch", wideOnly: true, value: (m) => m.epoch },
          { title: "Assignment", value: (m) => m.assignment.map((a) => `${a.topic}: ${a.partitions.join(", ")}`).join(" ") },
          pending && { title: "Pending partitions", value: (m) => m.waitsFor.length || undefined },
          g.type !== "share" && { title: "Lag", num: true, value: (m) => amount(m.lag) },
        ]}
      >
        {(m) => (
          <tr key={m.id}>
            <td>
              {m.clientId}
              {m.instanceId && <span className="muted"> static {m.instanceId}</span>}
            </td>
            <td className="mono wide-only">
              {memberHost(m.host)}
              {m.rack && <span className="muted"> {m.rack}</span>}
            </td>
            <td className="mono wrap wide-only">{m.id}</td>
            {epochs && (
              <td className="wide-only">
                {m.epoch === g.epoch ? (
                  <Status level="good">{m.epoch}</Status>
                ) : (
                  <Status level="info">
                    {m.epoch} of {g.epoch}
                  </Status>
                )}
              </td>
            )}
            <td className="wrap">
              {m.partitions > 0 ? (
                m.assignment.map((a) => (
                  <div key={a.topic}>
                    {a.topic}: {a.partitions.join(", ")}
                  </div>
                ))
              ) : m.waitsFor.length > 0 ? (
                "none yet"
              ) : g.type === "streams" ? (
                <span className="muted">no active tasks</span>
              ) : (
                <Status level="info">idle: more members than partitions</Status>
              )}
            </td>
            {pending && (
              <td className="wrap">
                {m.waitsFor.length === 0
                  ? "–"
                  : countByOwner(m.waitsFor, g.memberList).map(([owner, n]) => (
                      <div key={owner}>
                        {plural(n, "partition")} from {owner}
                      </div>
                    ))}
              </td>
            )}
            {g.type !== "share" && <td className="num">{m.lag === "-1" ? "–" : count(m.lag)}</td>}
          </tr>
        )}
      </PlainTable>
    </>
  );
}

/** Counts a member's pending partitions by their current owner. */
function countByOwner(pending: Waiting[], members: Member[]): [string, number][] {
  const counts = new Map<string, number>();
  for (const w of pending) {
    const owner = members.find((m) => m.id === w.holder);
    const name = owner ? `${owner.clientId} (${memberHost(owner.host)})` : "no owner";
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  return [...counts];
}
