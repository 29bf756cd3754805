import { useState } from "react";
import { seg } from "../../api/client.ts";
import type { GroupOffset, Reset, ResetResult } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { oneLine } from "../../lib/message.ts";
import { amount } from "../../lib/order.ts";
import { parseOffset, valid } from "../../lib/parse.ts";
import { ChangeDialog, fieldError } from "../../parts/ChangeDialog.tsx";
import { Field } from "../../parts/Field.tsx";
import { PlainTable } from "../../parts/Plain.tsx";
import { Note, Status } from "../../parts/Status.tsx";
import { TextField, useInput } from "../../parts/TextField.tsx";
import { TopicInput } from "../../parts/TopicInput.tsx";

interface Props {
  group: string;
  at: GroupOffset;
  onClose: () => void;
  onDone: (result: ResetResult) => void;
}

/** Shows the records after a committed offset, and skips those that the user selects. */
export function SkipDialog({ group, at: { topic, partition, committed }, onClose, onDone }: Props) {
  const { id } = useCluster();
  const [from] = useState(committed!); // not updated, so that the server can tell if the group has moved on
  const through = useInput(parseOffset);
  const [deadLetterTopic, setDeadLetterTopic] = useState("");
  const body: Reset = { to: "skip", skip: { topic, partition, from, through: through.value, deadLetterTopic } };

  return (
    <ChangeDialog<ResetResult>
      title={`Skip records of ${topic}-${partition}`}
      action="Skip"
      danger
      wide
      onClose={onClose}
      onDone={onDone}
      fields={["through"]}
      change={valid(through) ? { method: "POST", path: api(id, `/groups/${seg(group)}/reset`), body } : undefined}
    >
      {(dryRun) => (
        <>
          <p>
            Group {group} has committed offset {from}. The record that it fails on may be a later one, because consumers commit only from
            time to time. The consumer's log usually names it.
          </p>
          <div className="fields">
            <TextField
              label="Skip through offset"
              hint="Leave empty to skip one record"
              input={through}
              error={fieldError(dryRun, "through")}
              data-first
            />
            <Field label="Dead-letter topic" hint="Optional. An existing topic that gets a copy, which can be redriven.">
              <TopicInput value={deadLetterTopic} onChange={setDeadLetterTopic} />
            </Field>
          </div>
          {dryRun.result && <Preview result={dryRun.result} />}
        </>
      )}
    </ChangeDialog>
  );
}

function Preview({ result }: { result: ResetResult }) {
  return (
    <>
      <Note level="info">{result.message}</Note>
      {result.blocked && <Note level="warning">{result.blocked} You can keep this dialog open meanwhile.</Note>}
      <PlainTable
        label="Next records"
        rows={result.records ?? []}
        columns={[
          { title: "Offset", value: (r) => amount(r.offset) },
          { title: "Effect", value: (r) => (r.skipped ? "skipped" : "kept") },
          { title: "Key", value: (r) => oneLine(r.key) },
          { title: "Value", value: (r) => oneLine(r.value) },
        ]}
      >
        {(record) => (
          <tr key={record.offset}>
            <td>{record.offset}</td>
            <td>{record.skipped ? <Status level="warning">skipped</Status> : <span className="muted">kept</span>}</td>
            <td className="mono wrap">{oneLine(record.key)}</td>
            <td className="mono clip" data-preview title={oneLine(record.value)}>
              {oneLine(record.value)}
            </td>
          </tr>
        )}
      </PlainTable>
    </>
  );
}
