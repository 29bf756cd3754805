import { useEffect, useEffectEvent } from "react";
import { get } from "../../api/client.ts";
import type { RecordSchema, SchemaExample, Subject } from "../../api/types.ts";
import { useCluster } from "../../lib/cluster.ts";
import { useDebounced } from "../../lib/debounce.ts";
import { useLoad } from "../../lib/load.ts";
import { Check, Field } from "../../parts/Field.tsx";
import css from "../schemas/Schemas.module.css";
import { formatted, subjectPath, useVersion } from "../schemas/schemas.ts";
import { SubjectInput } from "../schemas/SubjectInput.tsx";
import type { Part } from "./part.ts";

interface Props {
  /** "Key" or "Value". */
  label: string;
  part: Part & { schema: RecordSchema };
  onChange: (part: Part) => void;
}

/** Selects the schema that a key or value is serialized with. Until the user types, the text is a generated example. */
export function SchemaPicker({ label, part, onChange }: Props) {
  const { id } = useCluster();

  const schema = part.schema;
  const name = useDebounced(schema.subject ?? "");
  const subject = useLoad(subjectPath(id, name), async (signal) => (name ? get<Subject>(subjectPath(id, name), {}, signal) : undefined));
  // The loaded subject lags behind the input, which is debounced.
  const found = subject.data?.name === schema.subject ? subject.data : undefined;
  const version = useVersion(found?.name ?? "", schema.version).data;

  const path = version && `${subjectPath(id, version.subject)}/versions/${version.version}/example`;
  const loaded = useLoad(JSON.stringify([path, schema.message]), async (signal) =>
    path ? get<SchemaExample>(path, { message: schema.message }, signal) : undefined,
  );
  const example = loaded.data && formatted(loaded.data.json);

  const insert = () => onChange({ ...part, text: example!, example: true, kept: undefined });
  // A new example replaces the text unless the user has edited it. A change of the part alone must not run the effect.
  const refreshExample = useEffectEvent(() => {
    if (part.example) insert();
  });
  useEffect(() => {
    if (example !== undefined) refreshExample();
  }, [example]);

  const select = (next: RecordSchema) => onChange({ ...part, kept: undefined, schema: next });
  const problem = schema.subject === name ? (subject.error ?? loaded.error)?.message : undefined;

  return (
    <div className={`stack tight ${css.box}`} role="group" aria-label={`${label} schema`}>
      <div className={css.controls}>
        <Field label="Subject">
          <SubjectInput
            value={schema.subject ?? ""}
            placeholder={schema.id || schema.guid ? `Schema ${schema.id ?? schema.guid}` : undefined}
            onChange={(subject) => select({ subject, inHeader: schema.inHeader })}
          />
        </Field>
        <Field label="Version">
          <select
            className="input"
            value={schema.version ?? ""}
            onChange={(e) => select({ subject: schema.subject, version: Number(e.target.value) || undefined, inHeader: schema.inHeader })}
          >
            <option value="">Latest{found && ` (${found.latest})`}</option>
            {found?.history
              .filter((v) => !v.deleted || v.version === schema.version)
              .reverse()
              .map((v) => (
                <option key={v.version}>{v.version}</option>
              ))}
          </select>
        </Field>
        {version && version.messages.length > 1 && (
          <Field label="Message">
            <select
              className="input"
              value={schema.message ?? version.messages[0]}
              onChange={(e) => select({ ...schema, message: e.target.value })}
            >
              {version.messages.map((m) => (
                <option key={m}>{m}</option>
              ))}
            </select>
          </Field>
        )}
        <Check
          label="Schema ID in header"
          checked={schema.inHeader ?? false}
          onChange={(inHeader) => select({ ...schema, inHeader, ...(schema.subject && { id: undefined, guid: undefined }) })}
        />
        <button type="button" className="btn" disabled={example === undefined} onClick={insert}>
          Insert example
        </button>
      </div>
      {problem && <p className="muted">{problem}</p>}
    </div>
  );
}
