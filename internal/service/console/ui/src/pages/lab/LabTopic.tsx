import { Link } from "wouter";
import { useLive } from "../../api/live.ts";
import type { Topic, TopicPage } from "../../api/types.ts";
import { to, useCluster } from "../../lib/cluster.ts";
import { useQuery } from "../../lib/url.ts";
import { Section } from "../../parts/Page.tsx";
import { Empty } from "../../parts/Plain.tsx";
import { Term } from "../../parts/Term.tsx";
import { Placement } from "../topic/Placement.tsx";

/** The maximum number of topics in the selector. */
const maxTopics = 100;

/** Shows the live replica placement of one topic. */
export function LabTopic() {
  const { id } = useCluster();
  const [query, set] = useQuery();
  const all = useLive<TopicPage>({
    kind: "topics",
    cluster: id,
    topics: { q: "", internal: true, sort: "name", desc: false, health: "", offset: 0, limit: maxTopics },
  }).data;

  const replicated = (all?.topics ?? []).filter((t) => t.replicationFactor > 1);
  const requested = query.get("topic");
  const shown = replicated.find((t) => t.name === requested) ?? replicated.find((t) => !t.internal) ?? replicated[0];

  if (!all) return <div role="status">Loading…</div>;
  if (!shown) {
    return (
      <Empty title="No replicated topics" guide="operate/recovery">
        <p>Failover requires a topic with more than one replica.</p>
        <Link className="btn primary" href={`${to.cluster(id, "topics")}?create=1`}>
          Create a topic with replication factor 3
        </Link>
      </Empty>
    );
  }

  return (
    <Section
      title="Replica placement"
      aside={
        <select className="input" aria-label="Topic to watch" value={shown.name} onChange={(e) => set({ topic: e.target.value }, true)}>
          {replicated.map((t) => (
            <option key={t.name}>{t.name}</option>
          ))}
        </select>
      }
    >
      <LivePlacement key={shown.name} name={shown.name} />
      <p className="muted">
        Each column is a partition. It shows the <Term name="leader">leader</Term>, the <Term name="replica">replicas</Term> in the{" "}
        <Term name="isr">ISR</Term>, and replicas that are out of sync or offline.{" "}
        <Link href={to.topic(id, shown.name, "partitions")}>View partition details</Link>
      </p>
    </Section>
  );
}

function LivePlacement({ name }: { name: string }) {
  const { id } = useCluster();
  const topic = useLive<Topic>({ kind: "topic", cluster: id, topic: name }).data;
  return topic ? <Placement partitions={topic.partitionList} /> : <div role="status">Loading…</div>;
}
