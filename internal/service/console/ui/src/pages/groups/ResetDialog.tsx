import { useState } from "react";
import { seg } from "../../api/client.ts";
import type { Group, Reset, ResetResult, ResetTo } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { count, plural } from "../../lib/format.ts";
import { amount } from "../../lib/order.ts";
import { ChangeDialog, fieldError, type DryRun } from "../../parts/ChangeDialog.tsx";
import { Field } from "../../parts/Field.tsx";
import { PlainTable } from "../../parts/Plain.tsx";
import { Note } from "../../parts/Status.tsx";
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
  duration: "For example 30s, 15m, 2h or 7d",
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
  const [groupId, setGroupId] = useState("");
  const [to, setTo] = useState<ResetTo>("earliest");
  const [topic, setTopic] = useState(initialTopic);
  const [partitions, setPartitions] = useState("");
  const [value, setValue] = useState("");

  const group = existing?.name ?? groupId;
  const topics = [...new Set(existing?.offsets.map((o) => o.topic))];
  const reset = resetOf(to, value);
  // The field for partitions is hidden without a topic.
  const selected = parsePartitionList(topic ? partitions : "");
  const scope = topic ? [{ topic, partitions: selected.partitions }] : [];
  const body: Reset | undefined = group === "" || selected.error ? undefined : reset && { ...reset, scope };

  return (
    <ChangeDialog<ResetResult>
      title={existing ? `Reset offsets of ${existing.name}` : "Set group offsets"}
      action={existing ? "Reset" : "Set"}
      danger
      wide
      onClose={onClose}
      onDone={onDone}
      fields={valueFields}
      change={body && { method: "POST", path: api(id, `/groups/${seg(group)}/reset`), body }}
    >
      {(dryRun) => (
        <>
          <div className="fields">
            {!existing && (
              <Field label="Group" hint="The group will be created if it does not exist">
                <input
                  className="input"
                  data-first
                  autoComplete="off"
                  value={groupId}
                  onChange={(e) => setGroupId(e.target.value.trim())}
                />
              </Field>
            )}
            <Field label="Topic" hint="Can be a topic that the group has not consumed yet">
              <TopicInput
                value={topic}
                onChange={setTopic}
                first={topics}
                placeholder={topics.length > 0 ? "All consumed topics" : "orders"}
              />
            </Field>
            {topic && (
              <Field label="Partitions" hint="Leave empty for all partitions" error={selected.error}>
                <input className="input" placeholder="0, 1, 2" value={partitions} onChange={(e) => setPartitions(e.target.value)} />
              </Field>
            )}
            <Field label="Reset to">
              <select
                className="input"
                value={to}
                onChange={(e) => {
                  setTo(e.target.value as ResetTo);
                  setValue("");
                }}
              >
                {strategies.map(([strategy, text]) => (
                  <option key={strategy} value={strategy}>
                    {text}
                  </option>
                ))}
              </select>
            </Field>
            <Value to={to} value={value} error={valueFields.map((f) => fieldError(dryRun, f)).find(Boolean)} onChange={setValue} />
          </div>
          <Preview dryRun={dryRun} />
        </>
      )}
    </ChangeDialog>
  );
}

/** The request fields whose errors are shown on the Value input. */
const valueFields = ["offset", "shift", "durationMs", "fromGroup", "offsets"];

function Value({ to, value, error, onChange }: { to: ResetTo; value: string; error?: string; onChange: (value: string) => void }) {
  if (to === "earliest" || to === "latest" || to === "current") return null;
  if (to === "time")
    return (
      <Field label="Time">
        <TimeInput value={value} onChange={onChange} />
      </Field>
    );
  if (to === "plan")
    return (
      <Field label="List" error={parseOffsetList(value).error ?? error} hint={hints.plan}>
        <textarea className="input" rows={4} value={value} onChange={(e) => onChange(e.target.value)} />
      </Field>
    );
  return (
    <Field label="Value" error={error} hint={hints[to]}>
      <input className="input" data-first value={value} onChange={(e) => onChange(e.target.value)} />
    </Field>
  );
}

const unitMs: Record<string, number> = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/** Builds the request for a reset strategy and its input. Returns undefined if the input is invalid. */
function resetOf(to: ResetTo, value: string): Reset | undefined {
  const text = value.trim();
  switch (to) {
    case "offset":
      return /^\d+$/.test(text) ? { to, offset: text } : undefined;
    case "shift":
      return /^[+-]?\d+$/.test(text) ? { to, shift: text.replace("+", "") } : undefined;
    case "time":
      return text ? { to, timestamp: text } : undefined;
    case "duration": {
      const [, n, unit] = /^(\d+)\s*([smhd])$/.exec(text) ?? [];
      return n && unit ? { to, durationMs: String(Number(n) * unitMs[unit]!) } : undefined;
    }
    case "group":
      return text ? { to, fromGroup: text } : undefined;
    case "plan": {
      const { offsets } = parseOffsetList(text);
      return offsets.length > 0 ? { to, offsets } : undefined;
    }
    default:
      return { to };
  }
}

const signed = (change: string) => (change.startsWith("-") || change === "0" ? count(change) : `+${count(change)}`);

function Preview({ dryRun }: { dryRun: DryRun<ResetResult> }) {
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
