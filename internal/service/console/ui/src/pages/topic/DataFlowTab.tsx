import { get, seg } from "../../api/client.ts";
import type { ProducerList } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { time } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { amount } from "../../lib/order.ts";
import { useSettings } from "../../lib/settings.ts";
import { Section, Show } from "../../parts/Page.tsx";
import { PlainTable } from "../../parts/Plain.tsx";
import { Flows, useDataFlow } from "../flow/Flows.tsx";

/** Shows the clients that write and read a topic. */
export function DataFlowTab({ topic }: { topic: string }) {
  const { denied, readOnly } = useCluster();
  const loaded = useDataFlow({ topic });
  return (
    <>
      <Show of={loaded}>{(flow) => <Flows flow={flow} rows={10} />}</Show>
      {/* In a read-only console, denied() gives a reason even for READ, so it is left to the brokers. */}
      {(readOnly || !denied("topic", "READ")) && <ProducerState topic={topic} />}
    </>
  );
}

/** Lists the state that the partitions keep for idempotent and transactional producers. */
function ProducerState({ topic }: { topic: string }) {
  const { id } = useCluster();
  const { zone } = useSettings();
  const loaded = useLoad(
    `producers/${id}/${topic}`,
    (signal) => get<ProducerList>(api(id, `/topics/${seg(topic)}/producers`), {}, signal),
    5000,
  );
  return (
    <Show of={loaded}>
      {({ producers }) =>
        producers.length > 0 && (
          <Section
            title="Producer IDs"
            aside={<span className="muted">Idempotent and transactional producers whose state has not expired</span>}
          >
            <PlainTable
              label="Producer IDs"
              rows={producers}
              columns={[
                { title: "Partition", num: true, value: (p) => p.partition },
                { title: "Producer ID", num: true, value: (p) => amount(p.producerId) },
                { title: "Epoch", num: true, value: (p) => p.epoch },
                { title: "Last sequence", num: true, value: (p) => p.lastSequence },
                { title: "Last write", value: (p) => amount(p.lastWrite) },
                { title: "Transaction start offset", value: (p) => amount(p.openTxnFrom) },
              ]}
            >
              {(p) => (
                <tr key={`${p.partition}/${p.producerId}`}>
                  <td className="num">{p.partition}</td>
                  <td className="num">{p.producerId}</td>
                  <td className="num">{p.epoch}</td>
                  <td className="num">{p.lastSequence}</td>
                  <td>{time(p.lastWrite, zone)}</td>
                  <td>{p.openTxnFrom ?? "–"}</td>
                </tr>
              )}
            </PlainTable>
          </Section>
        )
      }
    </Show>
  );
}
