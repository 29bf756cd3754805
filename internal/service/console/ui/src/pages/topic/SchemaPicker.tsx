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

  const s = part.schema;
  const name = useDebounced(s.subject ?? "");
  const subject = useLoad(subjectPath(id, name), async (signal) => (name ? get<Subject>(subjectPath(id, name), {}, signal) : undefined));
  // The loaded subject lags behind the input, which is debounced.
  const found = subject.data?.name === s.subject ? subject.data : undefined;
  const version = useVersion(found?.name ?? "", s.version).data;

  const path = version && `${subjectPath(id, version.subject)}/versions/${version.version}/example`;
  const loaded = useLoad(JSON.stringify([path, s.message]), async (signal) =>
    path ? get<SchemaExample>(path, { message: s.message }, signal) : undefined,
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

  const select = (schema: RecordSchema) => onChange({ ...part, kept: undefined, schema });
  const problem = s.subject === name ? (subject.error ?? loaded.error)?.message : undefined;

  return (
    <div className={`stack tight ${css.box}`} role="group" aria-label={`${label} schema`}>
      <div className={css.controls}>
        <Field label="Subject">
          <SubjectInput
            value={s.subject ?? ""}
            placeholder={s.id || s.guid ? `Schema ${s.id ?? s.guid}` : undefined}
            onChange={(subject) => select({ subject, inHeader: s.inHeader })}
          />
        </Field>
        <Field label="Version">
          <select
            className="input"
            value={s.version ?? ""}
            onChange={(e) => select({ subject: s.subject, version: Number(e.target.value) || undefined, inHeader: s.inHeader })}
          >
            <option value="">Latest{found && ` (${found.latest})`}</option>
            {found?.history
              .filter((v) => !v.deleted || v.version === s.version)
              .reverse()
              .map((v) => (
                <option key={v.version}>{v.version}</option>
              ))}
          </select>
        </Field>
        {version && version.messages.length > 1 && (
          <Field label="Message">
            <select className="input" value={s.message ?? version.messages[0]} onChange={(e) => select({ ...s, message: e.target.value })}>
              {version.messages.map((m) => (
                <option key={m}>{m}</option>
              ))}
            </select>
          </Field>
        )}
        <Check
          label="Schema ID in header"
          checked={s.inHeader ?? false}
          onChange={(inHeader) => select({ ...s, inHeader, ...(s.subject && { id: undefined, guid: undefined }) })}
        />
        <button type="button" className="btn" disabled={example === undefined} onClick={insert}>
          Insert example
        </button>
      </div>
      {problem && <p className="muted">{problem}</p>}
    </div>
  );
}
