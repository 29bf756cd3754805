import type { Group, Member, Waiting } from "../../api/types.ts";
import { count, plural } from "../../lib/format.ts";
import { PlainTable } from "../../parts/Plain.tsx";
import { Status } from "../../parts/Status.tsx";

const nobody: Record<string, string> = {
  share: "Records wait in the queue until a consumer comes back under this group id.",
  streams: "Who is in a group of Kafka Streams, kafka-streams-groups tells.",
};

/** Who is in a group, what each holds, and in groups of the newer protocols what each waits for. */
export function Members({ group: g }: { group: Group }) {
  if (g.memberList.length === 0)
    return <p className="muted">{nobody[g.type] ?? "Lag grows until a consumer comes back under this group id."}</p>;
  const waits = g.memberList.some((m) => m.waitsFor.length > 0);
  const epochs = g.epoch !== undefined;
  return (
    <>
      {g.type === "consumer" && (
        <p className="muted">
          {waits
            ? "Partitions are changing hands: each is handed over when its member has committed what it read."
            : "Everybody has what is meant for him."}
        </p>
      )}
      {g.type === "share" && (
        <p className="muted">
          Members share partitions: each record goes to one of them, and again to another if it is not accepted in time.
        </p>
      )}
      <PlainTable
        label="Members"
        head={
          <tr>
            <th>Client</th>
            <th>Host</th>
            <th>Member</th>
            {epochs && <th>Epoch</th>}
            <th>{g.type === "share" ? "Takes records of" : "Holds"}</th>
            {waits && <th>Waits for</th>}
            {g.type !== "share" && <th className="num">Lag</th>}
          </tr>
        }
      >
        {g.memberList.map((m) => (
          <tr key={m.id}>
            <td>
              {m.clientId}
              {m.instanceId && <span className="muted"> static {m.instanceId}</span>}
            </td>
            <td className="mono">
              {m.host}
              {m.rack && <span className="muted"> {m.rack}</span>}
            </td>
            <td className="mono">{m.id}</td>
            {epochs && (
              <td>
                {m.epoch === g.epoch ? (
                  <Status level="good">{m.epoch}</Status>
                ) : (
                  <Status level="info">
                    {m.epoch} of {g.epoch}
                  </Status>
                )}
              </td>
            )}
            <td>
              {m.partitions > 0 ? (
                m.assignment.map((a) => (
                  <div key={a.topic}>
                    {a.topic}: {a.partitions.join(", ")}
                  </div>
                ))
              ) : m.waitsFor.length > 0 ? (
                "nothing yet"
              ) : (
                <Status level="info">idle: more members than partitions</Status>
              )}
            </td>
            {waits && (
              <td>
                {m.waitsFor.length === 0
                  ? "–"
                  : held(m.waitsFor, g.memberList).map(([holder, n]) => (
                      <div key={holder}>
                        {plural(n, "partition")} of {holder}
                      </div>
                    ))}
              </td>
            )}
            {g.type !== "share" && <td className="num">{m.lag === "-1" ? "–" : count(m.lag)}</td>}
          </tr>
        ))}
      </PlainTable>
    </>
  );
}

/** How many partitions a member waits for, by who still holds them. */
function held(waits: Waiting[], members: Member[]): [string, number][] {
  const counts = new Map<string, number>();
  for (const w of waits) {
    const holder = members.find((m) => m.id === w.holder);
    const name = holder ? `${holder.clientId} (${holder.host})` : "nobody";
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  return [...counts];
}
