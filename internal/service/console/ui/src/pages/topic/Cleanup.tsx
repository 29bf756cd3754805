import { get, seg } from "../../api/client.ts";
import type { TopicCleanup } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { useLoad } from "../../lib/load.ts";
import { Note } from "../../parts/Status.tsx";

const refreshMs = 30_000;

/**
 * Says when the oldest records of a topic will be deleted or compacted, or what prevents that. It shows nothing if the brokers do not
 * say, and asks again when version changes.
 */
export function Cleanup({ topic, version = "" }: { topic: string; version?: string }) {
  const { id } = useCluster();
  const path = api(id, `/topics/${seg(topic)}/cleanup`);
  const reasons = useLoad(path + version, (signal) => get<TopicCleanup>(path, {}, signal), refreshMs).data?.reasons;
  if (!reasons?.length) return null;

  return (
    <Note level="info">
      <p>
        <strong>When old records are removed</strong>
      </p>
      {reasons.map((reason) => (
        <p key={reason}>{reason}</p>
      ))}
    </Note>
  );
}
