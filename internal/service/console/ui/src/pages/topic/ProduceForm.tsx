import { type FormEvent, type KeyboardEvent, useEffect, useMemo, useRef, useState } from "react";
import { address, ApiError, get, post, seg } from "../../api/client.ts";
import type { Compression, Message, PayloadPart, Produce, Produced, TopicSubjects } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { plural } from "../../lib/format.ts";
import { parseJson } from "../../lib/json.ts";
import { useLoad } from "../../lib/load.ts";
import { parseCount } from "../../lib/parse.ts";
import { describeFailures, itemsOf } from "../../lib/results.ts";
import { toast } from "../../lib/toast.ts";
import { type Change, fieldError, rejected, useDryRun } from "../../parts/ChangeDialog.tsx";
import { Command } from "../../parts/Command.tsx";
import { Check, Field } from "../../parts/Field.tsx";
import { Note } from "../../parts/Status.tsx";
import { inputOf, TextField } from "../../parts/TextField.tsx";
import { readDeserializers } from "./deserializers.ts";
import { HeaderFields } from "./HeaderFields.tsx";
import css from "./Messages.module.css";
import { emptyPart, noPart, type Part, partOf, withSchema } from "./part.ts";
import { PartField } from "./PartField.tsx";
import { type Draft, draftOf, saveDraft, messagesOf } from "./produceDraft.ts";

interface Props {
  topic: string;
  partitions: number;
  /** An existing record that provides the initial contents of the form. */
  template?: Message;
  /** Receives the result of each request, or undefined if nothing is known to have been written. */
  onSent: (result: Produced | undefined) => void;
}

/** The request fields whose errors are shown next to their inputs. */
const inlineFields = ["messages.0.key", "messages.0.value", "copies"];

const subjectsIntervalMs = 5000;

/** Produces one or more records. The form keeps its contents after sending, and for the next use. */
export function ProduceForm({ topic, partitions, template, onSent }: Props) {
  const { id, limits, schemaRegistry, denied } = useCluster();
  const [draft, setDraft] = useState<Draft>(() => draftOf(id, topic, template));
  const patch = (p: Partial<Draft>) => setDraft((d) => saveDraft(id, topic, { ...d, ...p }));

  // A schema may be registered while the form is open.
  const getSubjects = (signal?: AbortSignal) => get<TopicSubjects>(api(id, `/topics/${seg(topic)}/subjects`), {}, signal);
  const loadedSubjects = useLoad(
    `topic-subjects/${id}/${topic}/${schemaRegistry}`,
    async (signal) => (schemaRegistry ? getSubjects(signal) : undefined),
    schemaRegistry && !template ? subjectsIntervalMs : undefined,
  );
  const subjects = loadedSubjects.data;
  const awaitsSubjects = schemaRegistry && !template && !subjects && !loadedSubjects.error;
  const { protoSubject, valueMessage } = readDeserializers(id, topic, new URLSearchParams(location.search));
  // The subjects arrive after the form has opened. A template keeps the schemas of its record.
  // Each poll returns a new object, so the effect depends on its JSON.
  const subjectsJson = JSON.stringify(subjects);
  useEffect(() => {
    if (subjectsJson && !template) setDraft((d) => withDefaultSchemas(d, JSON.parse(subjectsJson) as TopicSubjects, Boolean(valueMessage)));
  }, [subjectsJson, template, valueMessage]);
  // The topic may have been re-created with fewer partitions since the draft was saved.
  if (partitions > 0 && Number(draft.partition) >= partitions) patch({ partition: "" });

  const toggleSchema = (part: PayloadPart) =>
    schemaRegistry ? () => patch({ [part]: toggled(draft[part], part, subjects, template) }) : undefined;

  const messages = useMemo(() => messagesOf(draft), [draft]);
  const copiesInput = inputOf(draft.copies, (copies) => patch({ copies }), parseCount);
  const copies = Number(copiesInput.value ?? 0);
  const total = (messages?.length ?? 0) * copies;
  const problem = total > limits.produceMessages ? `At most ${limits.produceMessages} records per request.` : undefined;
  const body: Produce = { messages: messages ?? [], copies, compression: draft.compression as Compression, protoSubject, valueMessage };
  const path = api(id, `/topics/${seg(topic)}/messages`);
  const source = (part: string) => draft.from && address(`${path}/${draft.from.partition}/${draft.from.offset}/${part}`);

  const forbidden = denied("topic", "WRITE");
  const change: Change | undefined = forbidden || problem || total === 0 ? undefined : { method: "POST", path, body };
  const dryRun = useDryRun<Produced>(change);
  // The rejection of earlier contents must not hold up a user who corrects them and sends at once.
  const sendable = change !== undefined && !awaitsSubjects && !(rejected(dryRun) && dryRun.of === JSON.stringify(change));
  const { send, sending, failure } = useSender(path, onSent);
  // A transient failure of the dry run is not shown, because it would remain after a successful send.
  const refusal = rejected(dryRun) && !inlineFields.includes(dryRun.error?.field ?? "") ? dryRun.error : undefined;
  const error = failure ?? (refusal && `${refusal.message} ${refusal.hint}`);

  // The poll may have missed a new schema. A registry that is failing does not hold up the record.
  const checkedBody = async () => {
    const current = subjects && !template && !loadedSubjects.error ? await getSubjects().catch(() => undefined) : undefined;
    if (!current || JSON.stringify(current) === subjectsJson) return body;

    loadedSubjects.reload();
    const updated = messagesOf(withDefaultSchemas(draft, current, Boolean(valueMessage)));
    if (JSON.stringify(updated) === JSON.stringify(messages)) return body;
    throw new ApiError("INVALID_REQUEST", "Nothing was sent, because the topic has a new schema.", "Check the record and send it again.");
  };

  const submit = (e: FormEvent) => {
    e.preventDefault();
    const isRepeatedEdit = template !== undefined && sending; // an edited record is sent once
    if (sendable && !isRepeatedEdit) send(checkedBody);
  };
  const onKeyDown = (e: KeyboardEvent<HTMLFormElement>) => {
    if (e.key !== "Enter") return;
    const isNewline = e.target instanceof HTMLTextAreaElement && !e.ctrlKey && !e.metaKey;
    if (e.repeat && !isNewline)
      e.preventDefault(); // a key that is held down sends only once
    else if (e.ctrlKey || e.metaKey) submit(e);
  };

  return (
    <form className={css.form} onSubmit={submit} onKeyDown={onKeyDown}>
      {template && (
        <p className="muted">Unedited fields will be sent byte for byte. Binary data without a schema is shown and edited in hex.</p>
      )}
      <PartField
        label="Key"
        part={draft.key}
        onChange={(key) => patch({ key })}
        error={fieldError(dryRun, "messages.0.key")}
        onToggleSchema={toggleSchema("key")}
        source={source("key")}
        hint={draft.partition === "" ? "Records with the same key go to the same partition" : "The key does not choose the partition"}
      />
      <PartField
        label="Value"
        part={draft.value}
        onChange={(value) => patch({ value })}
        rows={template || draft.value.schema ? 8 : 3}
        source={source("value")}
        hint={valueHint(draft, valueMessage)}
        error={fieldError(dryRun, "messages.0.value")}
        onToggleSchema={toggleSchema("value")}
      />
      <HeaderFields headers={draft.headers} onChange={(headers) => patch({ headers })}>
        {!template && <Check label="One record per line" checked={draft.eachLine} onChange={(eachLine) => patch({ eachLine })} />}
      </HeaderFields>
      <div className={css.options}>
        <Field label="Partition">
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
        <TextField
          label="Copies"
          input={copiesInput}
          error={copies === 0 ? "Enter at least 1." : (problem ?? fieldError(dryRun, "copies"))}
          inputMode="numeric"
        />
      </div>
      <div className={css.formFoot}>
        {forbidden && <Note level="info">{forbidden}</Note>}
        {error && <Note level="bad">{error}</Note>}
        {dryRun.result?.warnings.map((warning) => (
          <Note key={warning} level="warning">
            {warning}
          </Note>
        ))}
        <div className={css.send}>
          <button type="submit" className="btn primary" disabled={!sendable} aria-keyshortcuts="Control+Enter Meta+Enter">
            Send {plural(total, "record")}
          </button>
          <span className="muted nowrap">{sending ? "Sending…" : <span className="wide-only">Ctrl+Enter</span>}</span>
          <span>
            <Command text={dryRun.result?.command ?? ""} />
          </span>
        </div>
      </div>
    </form>
  );
}

/** Resolves when the requests for a path have ended. It is outside the form, which may be closed and opened again before that. */
const allSent = new Map<string, Promise<void>>();

/** Sends requests one after the other, so that a fast typist neither loses records nor reorders them. A failure cancels those that wait. */
function useSender(path: string, onSent: Props["onSent"]) {
  const queue = useRef<(() => Promise<Produce>)[]>([]).current;
  const [sending, setSending] = useState(false);
  const [failure, setFailure] = useState<string>();
  const mounted = useRef(true);
  useEffect(() => {
    mounted.current = true;
    return () => {
      mounted.current = false;
    };
  }, []);

  const sendQueue = async () => {
    let problem = "";
    while (queue.length > 0 && !problem) {
      try {
        const result = await post<Produced>(path, await queue[0]!());
        const reasons = describeFailures(itemsOf({ partitions: result.records })) || result.problem; // only the first records are listed
        if (result.failed > 0) problem = `${plural(result.failed, "record")} failed: ${reasons}`;
        onSent(result);
      } catch (thrown) {
        const { code, message, hint } = ApiError.of(thrown);
        problem = `${message} ${code === "UNREACHABLE" ? "The records may or may not have been written." : hint}`;
        onSent(undefined);
      }
      queue.shift();
    }

    const canceled = queue.splice(0).length;
    if (canceled > 0) problem += ` Canceled ${plural(canceled, "later request")}.`;
    if (problem && !mounted.current) toast("bad", problem); // the user has closed the form meanwhile
    setFailure(problem || undefined);
    setSending(false);
  };

  const send = (body: () => Promise<Produce>) => {
    queue.push(body);
    if (queue.length > 1) return; // the call that is in progress sends it

    setSending(true);
    setFailure(undefined);
    allSent.set(path, Promise.resolve(allSent.get(path)).then(sendQueue));
  };

  return { send, sending, failure };
}

/** Says how the value will be sent, if it is serialized or looks like JSON. */
function valueHint({ value, eachLine }: Draft, valueMessage: string | undefined): string | undefined {
  if (value.schema) return "JSON, which is validated and serialized with the schema";
  if (valueMessage) return `JSON, which is serialized as ${valueMessage} without a schema ID`;
  if (value.hex || eachLine || !/^\s*[[{]/.test(value.text)) return undefined;
  return parseJson(value.text) ? "Valid JSON" : "Invalid JSON; it will be sent as text, unless the topic has a Protobuf type";
}

/** Selects the topic's subjects for the parts whose schema the user has not chosen, unless they are hex or Protobuf without a schema ID. */
function withDefaultSchemas(draft: Draft, subjects: TopicSubjects, hasProtobufType: boolean): Draft {
  const choose = (part: Part, subject: string) => {
    const usable = subjects.subjects.some((s) => s.name === subject && !s.problem);
    const isRawBytes = part.hex && part.text !== "";
    return usable && part.schema === undefined && !isRawBytes ? withSchema(part, subject) : part;
  };

  return {
    ...draft,
    key: choose(draft.key, subjects.keySubject),
    value: hasProtobufType || subjects.valueNamed ? { ...draft.value, schema: undefined } : choose(draft.value, subjects.valueSubject),
  };
}

/** Turns a part's schema on or off. A part of an existing record switches between its decoded form and its bytes. */
function toggled(part: Part, name: PayloadPart, subjects: TopicSubjects | undefined, template?: Message): Part {
  const original = template?.[name];
  if (original?.editable) return partOf(part.schema ? { ...original, editable: undefined } : original, name === "value");

  const subject = subjects?.[`${name}Subject`] ?? "";
  if (!part.schema) return withSchema(part, subject);
  // The user cannot decline a schema that has yet to be registered.
  const declined = subjects?.subjects.some((s) => s.name === subject);
  return { ...(name === "key" ? noPart : emptyPart), text: part.example ? "" : part.text, schema: declined ? null : undefined };
}
