import { useState } from "react";
import { seg } from "../../api/client.ts";
import type { DeletedRecords, DeleteRecords, Topic } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { useDebounced } from "../../lib/debounce.ts";
import { count, minus, plural } from "../../lib/format.ts";
import { amount } from "../../lib/order.ts";
import { parseOffset } from "../../lib/parse.ts";
import { parseTime } from "../../lib/parseTime.ts";
import { useSettings } from "../../lib/settings.ts";
import { ChangeDialog, fieldError } from "../../parts/ChangeDialog.tsx";
import { Field } from "../../parts/Field.tsx";
import { PlainTable } from "../../parts/Plain.tsx";
import { Note } from "../../parts/Status.tsx";
import { TextField, useInput } from "../../parts/TextField.tsx";
import { TimeInput } from "../../parts/TimeInput.tsx";
import { useRecordCount } from "./recordCount.ts";

type Mode = "offset" | "time" | "all";

/** Previews and deletes the records at the start of partitions. */
export function DeleteRecordsDialog({ topic, onClose, onDone }: { topic: Topic; onClose: () => void; onDone: () => void }) {
  const { id } = useCluster();
  const [mode, setMode] = useState<Mode>("offset");
  const { zone } = useSettings();
  const [chosen, setChosen] = useState("");
  const offset = useInput(parseOffset);
  const when = useInput((text) => parseTime(text, zone));
  const [topicId] = useState(topic.id); // not updated, so that the server can tell if the topic is re-created

  const partition = mode === "offset" ? chosen || "0" : chosen; // an offset belongs to one partition
  const body = bodyOf(mode, partition, offset.value, when.value);
  return (
    <ChangeDialog<DeletedRecords>
      title={`Delete records from ${topic.name}`}
      action="Delete"
      danger
      live
      onClose={onClose}
      onDone={onDone}
      fields={["offset"]}
      change={body && { method: "POST", path: api(id, `/topics/${seg(topic.name)}/delete-records`), body: { ...body, topicId } }}
      finalBody={(preview) => ({ topicId, offsets: preview!.partitions.map((p) => ({ partition: p.partition, offset: p.to })) })}
    >
      {(dryRun) => (
        <>
          <div className="fields">
            <Field label="Delete">
              <select
                className="input"
                value={mode}
                onChange={(e) => {
                  setMode(e.target.value as Mode);
                  if (e.target.value === "all") setChosen("");
                }}
              >
                <option value="offset">Before an offset</option>
                <option value="time">Before a time</option>
                <option value="all">All records</option>
              </select>
            </Field>
            <Field label="Partition">
              <select className="input" value={partition} onChange={(e) => setChosen(e.target.value)}>
                {mode !== "offset" && <option value="">All</option>}
                {topic.partitionList.map((p) => (
                  <option key={p.partition}>{p.partition}</option>
                ))}
              </select>
            </Field>
            {mode === "offset" && (
              <TextField label="First offset to keep" input={offset} error={fieldError(dryRun, "offset")} inputMode="numeric" data-first />
            )}
            {mode === "time" && (
              <Field label="Time" error={when.error}>
                <TimeInput input={when} />
              </Field>
            )}
          </div>
          {mode === "time" && when.value && <p>Records before this time will be deleted: {when.meaning}.</p>}
          {mode === "time" && when.value && <OlderRecords topic={topic.name} before={when.value} partitions={body?.partitions} />}
          {dryRun.result?.partitions.some((p) => !p.problem) && (
            <PlainTable
              label="Records to delete"
              limit={64}
              rows={dryRun.result.partitions.filter((p) => !p.problem)}
              columns={[
                { title: "Partition", num: true, value: (p) => p.partition },
                { title: "From", num: true, value: (p) => amount(p.from) },
                { title: "To", num: true, value: (p) => amount(p.to) },
                { title: "Records", value: (p) => minus(p.to, p.from) },
              ]}
            >
              {(p) => (
                <tr key={p.partition}>
                  <td className="num">{p.partition}</td>
                  <td className="num">{count(p.from)}</td>
                  <td className="num">{count(p.to)}</td>
                  <td>{plural(minus(p.to, p.from), "record")}</td>
                </tr>
              )}
            </PlainTable>
          )}
        </>
      )}
    </ChangeDialog>
  );
}

/** Counts the records that stay although they are older than a time, because a newer one precedes them in their partition. */
function OlderRecords({ topic, before, partitions }: { topic: string; before: string; partitions?: number[] }) {
  const settled = useDebounced(before) === before;
  const query = { position: "time" as const, timestamp: before, partitions, filter: `timestamp < ${before}` };
  const { progress, range, error } = useRecordCount(topic, settled ? query : undefined);

  const rule = "Each partition is cut only up to its first record at or after this time.";
  if (progress && progress.matched !== "0") {
    return (
      <Note level="warning">
        {progress.complete ? "" : "At least "}
        {plural(progress.matched, "older record")} will stay, because the timestamps are out of order. {rule}
      </Note>
    );
  }
  if (progress?.complete) return null;
  return <p className="muted">{error || range ? `Older records may stay. ${rule}` : "Checking whether older records will stay…"}</p>;
}

/** Returns the request, or undefined while the form is incomplete. An empty partition stands for all of them. */
function bodyOf(mode: Mode, partition: string, offset?: string, when?: string): DeleteRecords | undefined {
  const partitions = partition === "" ? [] : [Number(partition)];
  switch (mode) {
    case "offset":
      return offset ? { offsets: [{ partition: Number(partition), offset }], partitions: [] } : undefined;
    case "time":
      return when ? { timestamp: when, partitions } : undefined;
    case "all":
      return { all: true, partitions };
  }
}
