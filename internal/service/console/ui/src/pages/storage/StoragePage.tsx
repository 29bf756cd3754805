import { get } from "../../api/client.ts";
import type { Storage, StorageBroker } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { errorKind, groupBy } from "../../lib/errors.ts";
import { ago } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { Page, Section, Show } from "../../parts/Page.tsx";
import { Empty, PlainTable } from "../../parts/Plain.tsx";
import { type Level, Note, Status } from "../../parts/Status.tsx";
import { ReplicaTable, TopicTable } from "./Tables.tsx";

/** The Tiered storage page: the object store, and the sizes and upload lag of tiered topics. */
export default function StoragePage() {
  const { id } = useCluster();
  const loaded = useLoad(`storage/${id}`, (signal) => get<Storage>(api(id, "/storage"), {}, signal), 3000);
  return (
    <Page title="Tiered storage">
      <Show of={loaded}>{(storage) => <Content storage={storage} />}</Show>
    </Page>
  );
}

function Content({ storage }: { storage: Storage }) {
  const incomplete = storage.brokers.some((b) => b.unreachable);

  if (storage.unsupported)
    return (
      <Empty title="Tiered storage is not reported" guide="operate/tiered-storage">
        This cluster does not run brolga.
      </Empty>
    );
  if (!storage.inUse && !incomplete)
    return (
      <Empty title="Tiered storage is not configured" guide="operate/tiered-storage">
        Set <code>storage.url</code> on every broker to keep older records in S3, Azure or a directory instead of on the brokers' disks.
      </Empty>
    );

  return (
    <>
      {incomplete && (
        <Note level="warning">Some brokers did not report, so the partitions that they lead are missing from the totals.</Note>
      )}
      <Section title="Topics" aside="Local sizes count one replica">
        {storage.topics.length > 0 ? (
          <TopicTable topics={storage.topics} />
        ) : incomplete || storage.brokers.some((b) => !b.url) ? (
          <p className="muted">No broker reports a tiered topic.</p>
        ) : (
          <p className="muted">
            No topic is tiered. To tier one, set <code>remote.storage.enable=true</code> in its Config tab.
          </p>
        )}
      </Section>
      {storage.replicas.length > 0 && (
        <Section title="Replicas with problems">
          <ReplicaTable label="Replicas with problems" replicas={storage.replicas} />
        </Section>
      )}
      <Section title="Object store" aside={storage.collected && `Garbage collected ${ago(Number(storage.collected), Date.now())}`}>
        <PlainTable
          label="Object store"
          // Brokers with the same store and the same kind of error share a row.
          rows={groupBy(storage.brokers, (b) => JSON.stringify([b.url, errorKind(b.error), b.unreachable]))}
          columns={[
            { title: "Broker", value: ([b]) => b.id },
            { title: "Store", value: ([b]) => b.url },
            { title: "State", value: ([b]) => (b.unreachable ? undefined : stateOf(b).label) },
          ]}
        >
          {([broker, ...same]) => (
            <tr key={broker.id}>
              <td>
                {same.length > 0 ? "Brokers" : "Broker"} {[broker, ...same].map((each) => each.id).join(", ")}
              </td>
              <td className="wrap">{broker.url ? <code>{broker.url}</code> : "–"}</td>
              <td className="wrap">
                <State broker={broker} />
              </td>
            </tr>
          )}
        </PlainTable>
      </Section>
    </>
  );
}

function stateOf(broker: StorageBroker): { level: Level; label: string } {
  if (broker.unreachable) return { level: "unknown", label: `unknown: ${broker.unreachable}` };
  if (broker.error) return { level: "bad", label: broker.error };
  return broker.url ? { level: "good", label: "available" } : { level: "warning", label: "storage.url is not set" };
}

function State({ broker }: { broker: StorageBroker }) {
  const { level, label } = stateOf(broker);
  return <Status level={level}>{label}</Status>;
}
