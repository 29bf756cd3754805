import { useState } from "react";
import { seg } from "../../api/client.ts";
import type { Group, Reset, ResetResult, ResetTo } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { count, exactTime, plural, type Zone } from "../../lib/format.ts";
import { amount } from "../../lib/order.ts";
import { parseAge, type Parsed, parseId, parseOffset, parseSigned, valid } from "../../lib/parse.ts";
import { parseTime } from "../../lib/parseTime.ts";
import { useSettings } from "../../lib/settings.ts";
import { ChangeDialog, fieldError, type DryRun } from "../../parts/ChangeDialog.tsx";
import { Field } from "../../parts/Field.tsx";
import { PlainTable } from "../../parts/Plain.tsx";
import { Note } from "../../parts/Status.tsx";
import { type Input, TextField, useInput } from "../../parts/TextField.tsx";
import { TimeInput } from "../../parts/TimeInput.tsx";
import { TopicInput } from "../../parts/TopicInput.tsx";
import { parseOffsetList, parsePartitionList } from "./offsetList.ts";

const strategies: [ResetTo, string][] = [
  ["earliest", "Earliest offset"],
  ["latest", "Latest offset (skip all records)"],
  ["offset", "Specific offset"],
  ["shift", "Shift by a number of records"],
  ["time", "Timestamp"],
  ["duration", "Duration before now"],
  ["current", "Current offset"],
  ["group", "Offsets of another group"],
  ["plan", "List of offsets (CSV)"],
];
const hints: Partial<Record<ResetTo, string>> = {
  offset: "The next offset to consume in each selected partition",
  shift: "Negative values rewind; positive values skip records",
  duration: "For example 30s, 15m, 1h30m or 7d",
  group: "Group ID",
  plan: "One topic,partition,offset per line",
};

interface Props {
  /** If omitted, the dialog prompts for a group ID. */
  group?: Group;
  topic?: string;
  onClose: () => void;
  onDone: (result: ResetResult) => void;
}

/** Previews and resets a group's committed offsets. */
export function ResetDialog({ group: existing, topic: initialTopic = "", onClose, onDone }: Props) {
  const { id } = useCluster();
  const groupId = useInput(parseId);
  const [to, setTo] = useState<ResetTo>("earliest");
  const [topic, setTopic] = useState(initialTopic);
  const partitions = useInput(parsePartitionList);
  const { zone } = useSettings();
  const value = useInput((text) => parseTarget(to, text, zone));

  const group = existing?.name ?? groupId.value;
  const topics = [...new Set(existing?.offsets.map((o) => o.topic))];
  const reset = takesValue(to) ? value.value : { to };
  // A list names its own partitions. The fields that do not apply are hidden.
  const scoped = to !== "plan" && topic !== "";
  const scope = scoped ? [{ topic, partitions: partitions.value ?? [] }] : [];
  const body: Reset | undefined = group && reset && (!scoped || valid(partitions)) ? { ...reset, scope } : undefined;

  return (
    <ChangeDialog<ResetResult>
      title={existing ? `Reset offsets of ${existing.name}` : "Set group offsets"}
      action={existing ? "Reset" : "Set"}
      danger
      wide
      live
      onClose={onClose}
      onDone={onDone}
      fields={takesValue(to) && to !== "time" ? valueFields : []}
      change={body && { method: "POST", path: api(id, `/groups/${seg(group!)}/reset`), body }}
      finalBody={(preview) => planOf(preview!)}
    >
      {(dryRun) => (
        <>
          <div className="fields">
            {!existing && <TextField label="Group" hint="The group will be created if it does not exist" input={groupId} data-first />}
            {to !== "plan" && (
              <Field label="Topic" hint="Can be a topic that the group has not consumed yet">
                <TopicInput
                  value={topic}
                  onChange={setTopic}
                  first={topics}
                  placeholder={topics.length > 0 ? "All consumed topics" : "orders"}
                />
              </Field>
            )}
            {scoped && <TextField label="Partitions" hint="Leave empty for all partitions" placeholder="0, 1, 2" input={partitions} />}
            <Field label="Reset to">
              <select
                className="input"
                value={to}
                onChange={(e) => {
                  setTo(e.target.value as ResetTo);
                  value.setText("");
                }}
              >
                {strategies.map(([strategy, text]) => (
                  <option key={strategy} value={strategy}>
                    {text}
                  </option>
                ))}
              </select>
            </Field>
            {takesValue(to) && <Value to={to} input={value} error={valueFields.map((f) => fieldError(dryRun, f)).find(Boolean)} />}
          </div>
          <TargetTime reset={reset} />
          <ResetPreview dryRun={dryRun} />
        </>
      )}
    </ChangeDialog>
  );
}

/** Returns the reset that a preview shows. The server refuses it if the group has committed other offsets since. */
const planOf = ({ partitions }: ResetResult): Reset => ({
  to: "plan",
  offsets: partitions
    .filter((row) => !row.kept)
    .map(({ topic, partition, before, after }) => ({ topic, partition, offset: after, from: before ?? undefined })),
});

/** The request fields whose errors are shown on the Value input. */
const valueFields = ["offset", "shift", "durationMs", "fromGroup", "offsets"];

const takesValue = (to: ResetTo) => to !== "earliest" && to !== "latest" && to !== "current";

function Value({ to, input, error }: { to: ResetTo; input: Input<Reset>; error?: string }) {
  if (to === "time")
    return (
      <Field label="Time" error={input.error}>
        <TimeInput input={input} />
      </Field>
    );
  if (to === "plan")
    return (
      <Field label="List" error={input.error ?? error} hint={hints.plan}>
        <textarea className="input" rows={4} value={input.text} onChange={(e) => input.setText(e.target.value)} />
      </Field>
    );
  return <TextField label="Value" input={input} error={error} hint={hints[to]} data-first />;
}

/** Parses the value of a reset strategy into its request. */
function parseTarget(to: ResetTo, text: string, zone: Zone): Parsed<Reset> {
  const as = (field: keyof Reset, { value, error }: Parsed<unknown>) => (error ? { error } : { value: { to, [field]: value } });
  switch (to) {
    case "offset":
      return as("offset", parseOffset(text));
    case "shift":
      return as("shift", parseSigned(text));
    case "time":
      return as("timestamp", parseTime(text, zone));
    case "duration":
      return as("durationMs", parseAge(text));
    case "plan":
      return as("offsets", parseOffsetList(text));
    default:
      return as("fromGroup", { value: text });
  }
}

/** States the time that a reset goes to, if it goes to one. */
function TargetTime({ reset }: { reset?: Reset }) {
  if (reset?.timestamp) return <p>The group will start at {exactTime(Number(reset.timestamp))}.</p>;
  if (!reset?.durationMs) return null;
  const seconds = Math.floor(Math.max(0, Date.now() - Number(reset.durationMs)) / 1000);
  return <p>If you reset now, the group will start at {exactTime(seconds * 1000)}.</p>;
}

const signed = (change: string) => (change.startsWith("-") || change === "0" ? count(change) : `+${count(change)}`);

/** Shows the offsets before and after a reset, and why it is not possible now. */
export function ResetPreview({ dryRun }: { dryRun: DryRun<ResetResult> }) {
  const result = dryRun.result;
  if (!result) return null;

  return (
    <>
      {result.blocked && <Note level="warning">{result.blocked}</Note>}
      <p>
        {plural(result.reread, "record")} will be consumed again and {count(result.skip)} will be skipped.
      </p>
      <PlainTable
        label="Offset changes"
        limit={200}
        rows={result.partitions}
        columns={[
          { title: "Topic", value: (p) => p.topic },
          { title: "Partition", num: true, value: (p) => p.partition },
          { title: "Current offset", num: true, value: (p) => amount(p.before) },
          { title: "New offset", num: true, value: (p) => amount(p.after) },
          { title: "Change", num: true, value: (p) => BigInt(p.change) },
          { title: "New lag", num: true, value: (p) => amount(p.lag) },
          { title: "Note", value: (p) => p.problem ?? p.note },
        ]}
      >
        {(partition) => (
          <tr key={`${partition.topic}/${partition.partition}`}>
            <td>{partition.topic}</td>
            <td className="num">{partition.partition}</td>
            <td className="num">{count(partition.before)}</td>
            <td className="num">{count(partition.after)}</td>
            <td className="num">{signed(partition.change)}</td>
            <td className="num">{count(partition.lag)}</td>
            <td>{partition.problem ?? partition.note ?? ""}</td>
          </tr>
        )}
      </PlainTable>
    </>
  );
}
