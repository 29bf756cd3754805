import { useState } from "react";
import { post } from "../../api/client.ts";
import { useLive } from "../../api/live.ts";
import type { BrokerList, Plan, Reassign, Reassigned } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { useDebounced } from "../../lib/debounce.ts";
import { bytes, plural } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { parseCount, valid } from "../../lib/parse.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { CopyButton } from "../../parts/Command.tsx";
import { Check, Field } from "../../parts/Field.tsx";
import { PlainTable } from "../../parts/Plain.tsx";
import { Note } from "../../parts/Status.tsx";
import { TextField, useInput } from "../../parts/TextField.tsx";
import { ThrottleField } from "./Throttle.tsx";
import { parseThrottle } from "./throttleInput.ts";

/** Somebody else may move the replicas while the dialog is open. */
const planIntervalMs = 2000;

/** Previews and executes a plan that distributes topics evenly across brokers. */
export function ReassignDialog({ onClose }: { onClose: () => void }) {
  const { id } = useCluster();
  const brokers = useLive<BrokerList>({ kind: "brokers", cluster: id }).data?.brokers ?? [];
  const [topicsText, setTopicsText] = useState("");
  const [excluded, setExcluded] = useState<ReadonlySet<number>>(new Set());
  const factor = useInput(parseCount);
  const limit = useInput(parseThrottle);

  const topics = topicsText.split(/[\s,]+/).filter(Boolean);
  const query = {
    topics,
    brokers: brokers.filter((b) => b.online && !excluded.has(b.id)).map((b) => b.id),
    replicationFactor: Number(factor.value) || undefined,
  };

  const key = topics.length > 0 && valid(factor) ? JSON.stringify(query) : "";
  // The plan of the previous query must not be submitted while the user types, or while the next one loads.
  const settled = useDebounced(key) === key ? key : "";
  const { data, error } = useLoad(
    settled,
    async (signal) => (settled ? post<Plan>(api(id, "/reassignments/plan"), query, {}, signal) : undefined),
    planIntervalMs,
  );
  const plan = error ? undefined : data;

  const body: Reassign | undefined = plan && {
    partitions: plan.partitions.map((p) => ({ topic: p.topic, partition: p.partition, replicas: p.after })),
    throttle: limit.value,
  };
  const ready = body && body.partitions.length > 0 && valid(limit, factor);

  const setIncluded = (brokerId: number, included: boolean) => {
    const next = new Set(excluded);
    if (included) next.delete(brokerId);
    else next.add(brokerId);
    setExcluded(next);
  };

  return (
    <ChangeDialog<Reassigned>
      title="Reassign partitions"
      action="Reassign"
      wide
      onClose={onClose}
      waiting={topics.length > 0 ? "" : "Enter the topics."}
      change={ready ? { method: "POST", path: api(id, "/reassignments"), body } : undefined}
    >
      <Field label="Topics" hint="Topic names, separated by commas or spaces">
        <input className="input" data-first value={topicsText} onChange={(e) => setTopicsText(e.target.value)} />
      </Field>
      <div className="row" role="group" aria-label="Target brokers">
        {brokers.map((broker) => (
          <Check
            key={broker.id}
            label={`Broker ${broker.id}${broker.rack ? ` (${broker.rack})` : ""}`}
            checked={broker.online && !excluded.has(broker.id)}
            disabled={!broker.online}
            onChange={(on) => setIncluded(broker.id, on)}
          />
        ))}
      </div>
      <div className="row">
        <TextField label="Replication factor" hint="Leave empty to keep the current value" input={factor} inputMode="numeric" />
        <ThrottleField input={limit} />
      </div>
      {error && (
        <Note level="bad">
          {error.message} {error.hint}
        </Note>
      )}
      {plan &&
        (plan.partitions.length === 0 ? (
          <Note level="good">No reassignment is needed.</Note>
        ) : (
          <>
            <p className="row">
              {plural(plan.partitions.length, "partition")} will be reassigned and {bytes(plan.movedBytes)} will be copied.{" "}
              <CopyButton text={plan.json} label="Copy the plan for kafka-reassign-partitions" />
            </p>
            <PlainTable
              label="Plan"
              limit={200}
              rows={plan.partitions}
              columns={[
                { title: "Partition", value: (p) => `${p.topic}-${p.partition}` },
                { title: "Before", value: (p) => p.before.join(", ") },
                { title: "After", value: (p) => p.after.join(", ") },
              ]}
            >
              {(move) => (
                <tr key={`${move.topic}/${move.partition}`}>
                  <td>
                    {move.topic}-{move.partition}
                  </td>
                  <td>{move.before.join(", ")}</td>
                  <td>{move.after.join(", ")}</td>
                </tr>
              )}
            </PlainTable>
          </>
        ))}
    </ChangeDialog>
  );
}
