import { useState } from "react";
import { useLocation } from "wouter";
import type { NewSchema, PayloadPart, Registered, SchemaReference, SchemaType } from "../../api/types.ts";
import { to, useCluster } from "../../lib/cluster.ts";
import { integer, maxInt, read } from "../../lib/parse.ts";
import { ChangeDialog, fieldError } from "../../parts/ChangeDialog.tsx";
import { Check, Field } from "../../parts/Field.tsx";
import { Icon } from "../../parts/Icon.tsx";
import { Note } from "../../parts/Status.tsx";
import { RecordCheck } from "./RecordCheck.tsx";
import css from "./Schemas.module.css";
import { formatted, type SchemaText, subjectPath, typeLabels } from "./schemas.ts";
import { SubjectInput } from "./SubjectInput.tsx";

const placeholders: Record<SchemaType, string> = {
  AVRO: '{\n  "type": "record",\n  "name": "Order",\n  "fields": [{ "name": "id", "type": "long" }]\n}',
  PROTOBUF: 'syntax = "proto3";\n\nmessage Order {\n  int64 id = 1;\n}',
  JSON: '{\n  "type": "object",\n  "properties": { "id": { "type": "integer" } }\n}',
};

interface Props {
  /** If absent, the user enters the subject. */
  subject?: string;
  /** The version to start from. */
  template?: SchemaText;
  topic?: string;
  part?: PayloadPart;
  onClose: () => void;
  onDone?: () => void;
}

/** Registers a subject or a new version. Compatibility is checked as the user types. */
export function RegisterDialog({ template, onClose, onDone, ...given }: Props) {
  const { id } = useCluster();
  const [, navigate] = useLocation();
  const [name, setName] = useState("");
  const [type, setType] = useState<SchemaType>(template?.type ?? "AVRO");
  const [text, setText] = useState(template ? formatted(template.schema) : "");
  const [references, setReferences] = useState((template?.references ?? []).map((r) => ({ ...r, version: String(r.version) })));
  const [normalize, setNormalize] = useState(false);

  const subject = given.subject ?? name.trim();
  const used = references
    .map((r) => ({ name: r.name.trim(), subject: r.subject.trim(), version: Number(versionOf(r).value) }))
    .filter((r) => r.name || r.subject);
  const referencesValid = used.every((r) => !Number.isNaN(r.version));
  const schema: SchemaText = { type, schema: text, references: used };
  const body: NewSchema = { ...schema, normalize };
  // A subject that has a serializer's default name tells which topic and part to check.
  const [, namedTopic, namedPart] = /^(.+)-(key|value)$/.exec(subject) ?? [];
  const registerTitle = given.subject ? `Register ${subject}` : "Register schema";

  return (
    <ChangeDialog<Registered>
      title={template ? `New version of ${subject}` : registerTitle}
      action="Register"
      wide
      fields={["schema"]}
      onClose={onClose}
      onDone={(result) => {
        onDone?.();
        setTimeout(() => navigate(to.subject(id, subject, result.version)));
      }}
      change={
        subject && text.trim() && referencesValid ? { method: "POST", path: `${subjectPath(id, subject)}/versions`, body } : undefined
      }
    >
      {(dryRun) => (
        <>
          <div className="fields">
            {!given.subject && (
              <Field label="Subject" hint="Serializers use <topic>-value and <topic>-key by default">
                <SubjectInput value={name} onChange={setName} placeholder="orders-value" />
              </Field>
            )}
            <Field label="Type">
              <select className="input" value={type} onChange={(e) => setType(e.target.value as SchemaType)}>
                {Object.entries(typeLabels).map(([value, label]) => (
                  <option key={value} value={value}>
                    {label}
                  </option>
                ))}
              </select>
            </Field>
          </div>
          <Field label="Schema" error={fieldError(dryRun, "schema")}>
            <textarea
              className="input"
              rows={12}
              spellCheck={false}
              data-first={given.subject ? true : undefined}
              placeholder={placeholders[type]}
              value={text}
              onChange={(e) => setText(e.target.value)}
            />
          </Field>
          <References references={references} onChange={setReferences} />
          {!referencesValid && <Note level="bad">Enter the version of each reference as a whole number.</Note>}
          <div className="row">
            <button
              type="button"
              className="btn small"
              onClick={() => setReferences([...references, { name: "", subject: "", version: "1" }])}
            >
              <Icon name="plus" size={14} /> Add reference
            </button>
            <Check label="Normalize" checked={normalize} onChange={setNormalize} />
          </div>
          {dryRun.result && <Verdict result={dryRun.result} />}
          <section className={`stack tight ${css.box}`}>
            <h3>Check against real data</h3>
            <p className="muted">Find out which of a topic's newest records a consumer with this schema could not read.</p>
            <RecordCheck
              schema={schema}
              topic={given.topic ?? namedTopic}
              part={given.part ?? (namedPart as PayloadPart | undefined)}
              newTab
            />
          </section>
        </>
      )}
    </ChangeDialog>
  );
}

function Verdict({ result }: { result: Registered }) {
  if (!result.blocked) return <Note level={result.existing ? "info" : "good"}>{result.message}</Note>;
  return (
    <Note level="bad">
      {result.blocked}
      {result.reasons.length > 0 && (
        <ul className={css.reasons}>
          {result.reasons.map((reason, i) => (
            <li key={i}>{reason}</li>
          ))}
        </ul>
      )}
    </Note>
  );
}

/** A reference as it is typed. */
type ReferenceText = Record<keyof SchemaReference, string>;

const versionOf = (reference: ReferenceText) => read(reference.version, integer(-1, maxInt)); // -1 is the latest

function References({ references, onChange }: { references: ReferenceText[]; onChange: (references: ReferenceText[]) => void }) {
  const update = (i: number, patch: Partial<ReferenceText>) => onChange(references.map((r, j) => (j === i ? { ...r, ...patch } : r)));
  return references.map((reference, i) => (
    <div key={i} className={css.reference} role="group" aria-label={`Reference ${i + 1}`}>
      <input
        className="input"
        aria-label="Reference name"
        placeholder="Type name, import path or URL"
        value={reference.name}
        onChange={(e) => update(i, { name: e.target.value })}
      />
      <SubjectInput
        aria-label="Referenced subject"
        placeholder="Subject"
        value={reference.subject}
        onChange={(subject) => update(i, { subject })}
      />
      <input
        className="input"
        aria-label="Referenced version"
        placeholder="Version"
        inputMode="numeric"
        aria-invalid={!versionOf(reference).value || undefined}
        value={reference.version}
        onChange={(e) => update(i, { version: e.target.value })}
      />
      <button
        type="button"
        className="btn quiet"
        aria-label={`Remove reference ${i + 1}`}
        onClick={() => onChange(references.filter((_, j) => j !== i))}
      >
        <Icon name="close" />
      </button>
    </div>
  ));
}
