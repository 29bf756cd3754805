import { useEffect, useMemo, useState } from "react";
import { address, get, seg } from "../../api/client.ts";
import type { Compression, Message, PayloadPart, Produce, Produced, TopicSubjects } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { plural } from "../../lib/format.ts";
import { parseJson } from "../../lib/json.ts";
import { useLoad } from "../../lib/load.ts";
import { ChangeDialog, fieldError } from "../../parts/ChangeDialog.tsx";
import { Check, Field } from "../../parts/Field.tsx";
import { Term } from "../../parts/Term.tsx";
import { readDeserializers } from "./deserializers.ts";
import { HeaderFields } from "./HeaderFields.tsx";
import { emptyPart, noPart, type Part, partOf, withSchema } from "./part.ts";
import { PartField } from "./PartField.tsx";
import { type Draft, draftOf, saveDraft, messagesOf } from "./produceDraft.ts";

interface Props {
  topic: string;
  partitions: number;
  /** An existing record that provides the initial contents of the form. */
  template?: Message;
  onClose: () => void;
  onDone?: (result: Produced) => void;
}

/** Produces one or more records. The form's contents are kept for the next use. */
export function ProduceDialog({ topic, partitions, template, onClose, onDone }: Props) {
  const { id, limits, schemaRegistry } = useCluster();
  const [draft, setDraft] = useState<Draft>(() => draftOf(topic, template));
  const patch = (p: Partial<Draft>) => setDraft((d) => saveDraft(topic, { ...d, ...p }));

  const subjects = useLoad(`topic-subjects/${id}/${topic}/${schemaRegistry}`, async (signal) =>
    schemaRegistry ? get<TopicSubjects>(api(id, `/topics/${seg(topic)}/subjects`), {}, signal) : undefined,
  ).data;
  const { protoSubject, valueMessage } = readDeserializers(id, topic, new URLSearchParams(location.search));
  // The subjects arrive after the form has opened. A template keeps the schemas of its record.
  useEffect(() => {
    if (subjects && !template) setDraft((d) => withDefaultSchemas(d, subjects, Boolean(valueMessage)));
  }, [subjects, template, valueMessage]);

  const toggleSchema = (part: PayloadPart) =>
    schemaRegistry ? () => patch({ [part]: toggled(draft[part], part, subjects?.[`${part}Subject`] ?? "", template) }) : undefined;

  const messages = useMemo(() => messagesOf(draft), [draft]);
  const copies = Math.max(1, Math.floor(Number(draft.copies) || 1));
  const total = (messages?.length ?? 0) * copies;
  const problem = total > limits.produceMessages ? `At most ${limits.produceMessages} records per request.` : undefined;
  const body: Produce = { messages: messages ?? [], copies, compression: draft.compression as Compression, protoSubject, valueMessage };
  const path = api(id, `/topics/${seg(topic)}/messages`);
  const source = (part: string) => draft.from && address(`${path}/${draft.from.partition}/${draft.from.offset}/${part}`);

  return (
    <ChangeDialog<Produced>
      title={template ? `Edit and send to ${topic}` : `Produce to ${topic}`}
      action={`Send ${plural(total, "record")}`}
      onClose={onClose}
      onDone={onDone}
      wide
      fields={["messages.0.key", "messages.0.value", "partition", "copies"]}
      change={problem || total === 0 ? undefined : { method: "POST", path, body }}
    >
      {(dryRun) => (
        <>
          {template && (
            <p className="muted">Unedited fields will be sent byte for byte. Binary data without a schema is shown and edited in hex.</p>
          )}
          <PartField
            label="Key"
            part={draft.key}
            onChange={(key) => patch({ key })}
            nullMeaning="no key"
            error={fieldError(dryRun, "messages.0.key")}
            onToggleSchema={toggleSchema("key")}
            source={source("key")}
            hint="Records with the same key go to the same partition, in order"
          />
          <PartField
            label="Value"
            part={draft.value}
            onChange={(value) => patch({ value })}
            nullMeaning="tombstone"
            rows={8}
            first
            source={source("value")}
            hint={valueHint(draft, valueMessage)}
            error={fieldError(dryRun, "messages.0.value")}
            onToggleSchema={toggleSchema("value")}
          />
          {!template && <Check label="One record per line" checked={draft.eachLine} onChange={(eachLine) => patch({ eachLine })} />}
          <HeaderFields headers={draft.headers} onChange={(headers) => patch({ headers })} />
          <div className="fields">
            <Field label="Partition" error={fieldError(dryRun, "partition")}>
              <select className="input" value={draft.partition} onChange={(e) => patch({ partition: e.target.value })}>
                <option value="">Automatic</option>
                {Array.from({ length: partitions }, (_, p) => (
                  <option key={p}>{p}</option>
                ))}
              </select>
            </Field>
            <Field label="Compression">
              <select className="input" value={draft.compression} onChange={(e) => patch({ compression: e.target.value })}>
                {["none", "gzip", "snappy", "lz4", "zstd"].map((c) => (
                  <option key={c}>{c}</option>
                ))}
              </select>
            </Field>
            <Field label="Copies" error={problem ?? fieldError(dryRun, "copies")}>
              <input
                className="input"
                inputMode="numeric"
                size={6}
                value={draft.copies}
                onChange={(e) => patch({ copies: e.target.value })}
              />
            </Field>
          </div>
          <p className="muted">
            The <Term name="key">key</Term> determines the <Term name="partition">partition</Term> unless you select one.
          </p>
        </>
      )}
    </ChangeDialog>
  );
}

/** Says how the value will be sent, if it is serialized or looks like JSON. */
function valueHint({ value, eachLine }: Draft, valueMessage: string | undefined): string | undefined {
  if (value.schema) return "JSON, which is validated and serialized with the schema";
  if (valueMessage) return `JSON, which is serialized as ${valueMessage} without a schema ID`;
  if (value.hex || eachLine || !/^\s*[[{]/.test(value.text)) return undefined;
  return parseJson(value.text) ? "Valid JSON" : "Invalid JSON; it will be sent as text, unless the topic has a Protobuf type";
}

/** Selects the topic's subjects for the parts that the user has not filled in yet, unless they are Protobuf without a schema ID. */
function withDefaultSchemas(draft: Draft, subjects: TopicSubjects, hasProtobufType: boolean): Draft {
  const choose = (part: Part, subject: string) => {
    const untouched = part.schema === undefined && part.text === "";
    const usable = subjects.subjects.some((s) => s.name === subject && !s.problem);
    return untouched && usable ? withSchema(part, subject) : part;
  };

  return {
    ...draft,
    key: choose(draft.key, subjects.keySubject),
    value: hasProtobufType || subjects.valueNamed ? { ...draft.value, schema: undefined } : choose(draft.value, subjects.valueSubject),
  };
}

/** Turns a part's schema on or off. A part of an existing record switches between its decoded form and its bytes. */
function toggled(part: Part, name: PayloadPart, subject: string, template?: Message): Part {
  const original = template?.[name];
  if (original?.editable) return partOf(part.schema ? { ...original, editable: undefined } : original, name === "value");
  if (!part.schema) return withSchema(part, subject);
  return { ...(name === "key" ? noPart : emptyPart), text: part.example ? "" : part.text, schema: null };
}
