import { type ReactElement, useState } from "react";
import { bytes } from "../../lib/format.ts";
import { Check, Field } from "../../parts/Field.tsx";
import css from "./Messages.module.css";
import { bytesOfPart, emptyPart, maxBinaryBytes, maxTextBytes, noPart, type Part, partOfBytes, toggleHex } from "./part.ts";
import { SchemaPicker } from "./SchemaPicker.tsx";

interface Props {
  label: "Key" | "Value";
  part: Part;
  onChange: (part: Part) => void;
  hint?: string;
  error?: string;
  /** The height of a multi-line input. If omitted, the input has a single line. */
  rows?: number;
  /** The download URL of a part that is too large for the form. */
  source?: string;
  /** Turns serialization with a schema on or off. Absent if the cluster has no schema registry. */
  onToggleSchema?: () => void;
}

/** Edits the key or value of a record as text or hex, and distinguishes null from empty. */
export function PartField({ label, part, onChange, hint, error, rows, source, onToggleSchema }: Props) {
  const lines = rows !== undefined || Boolean(part.schema);
  if (part.long) return <LargePart label={label} part={part} onChange={onChange} source={source} lines={lines} />;

  const toggled = toggleHex(part, lines);
  const data = bytesOfPart(part);
  const isKey = label === "Key";
  // Typing restores the usual meaning of a blank field, whatever the original record had. No schema allows zero bytes.
  const edit = (text: string) => onChange({ ...part, text, none: isKey || Boolean(part.schema), kept: undefined, example: undefined });

  const blankIsUnusual = isKey ? !part.none : part.none;
  const nullMeaning = isKey ? "No key (null)" : "Tombstone (null)";
  const blankMeaning = part.none ? nullMeaning : `Empty ${label.toLowerCase()} (0 bytes)`;
  const inputProps = {
    className: `input ${part.hex || lines ? "mono" : ""}`,
    value: part.text,
    spellCheck: false,
    autoComplete: "off",
    placeholder: part.hex ? "00 ff …" : blankMeaning,
    "data-first": !isKey || undefined,
    onChange: (e: { target: { value: string } }) => edit(e.target.value),
  };
  const input: ReactElement<object> = lines ? <textarea rows={rows ?? 3} {...inputProps} /> : <input {...inputProps} />;

  const aside = (
    <span className={css.aside}>
      {part.text === "" ? (
        // The box selects the unusual meaning of a blank field, which is zero bytes for a key and null for a value.
        <Check
          label={isKey ? "Send an empty key" : "Send a tombstone"}
          checked={blankIsUnusual}
          onChange={() => onChange({ ...part, none: !part.none, kept: undefined })}
        />
      ) : (
        data && !part.schema && <span className="muted">{bytes(data.length)}</span>
      )}
      <button
        type="button"
        className="btn small quiet"
        aria-pressed={part.hex}
        aria-label={`${label} as hex`}
        title={part.hex && !toggled ? "This data cannot be shown as text" : undefined}
        disabled={!toggled || Boolean(part.schema)}
        onClick={() => toggled && onChange(toggled)}
      >
        hex
      </button>
      {onToggleSchema && (
        <button
          type="button"
          className="btn small quiet"
          aria-pressed={Boolean(part.schema)}
          aria-label={`${label} with schema`}
          title="Serialize with a schema from the registry"
          onClick={onToggleSchema}
        >
          schema
        </button>
      )}
    </span>
  );

  return (
    <div className="stack tight">
      <Field
        label={label}
        aside={aside}
        hint={part.hex ? "Hex, two digits per byte" : hint}
        error={error ?? (data === undefined ? "Invalid hex: use two digits (0-9, a-f) per byte" : undefined)}
      >
        {input}
      </Field>
      {part.schema && <SchemaPicker label={label} part={{ ...part, schema: part.schema }} onChange={onChange} />}
    </div>
  );
}

/** A part that is too large to edit inline and is sent unchanged. */
function LargePart({ label, part, onChange, source, lines }: Pick<Props, "label" | "part" | "onChange" | "source"> & { lines: boolean }) {
  const [problem, setProblem] = useState("");
  const { size, binary } = part.long!;

  const edit = async () => {
    try {
      const response = await fetch(source!);
      if (!response.ok) throw new Error(String(response.status));
      onChange(partOfBytes(new Uint8Array(await response.arrayBuffer()), lines));
    } catch {
      setProblem("Failed to load the full data.");
    }
  };

  return (
    <div className="stack tight" role="group" aria-label={label}>
      <strong>{label}</strong>
      <div className={css.kept}>
        <span>
          {bytes(size)} of {binary ? "binary data" : "text"} will be sent unchanged.
        </span>
        {source && size <= (binary ? maxBinaryBytes : maxTextBytes) && (
          <button type="button" className="btn small" onClick={() => void edit()}>
            Edit
          </button>
        )}
        <button type="button" className="btn small" onClick={() => onChange(label === "Key" ? noPart : emptyPart)}>
          Replace
        </button>
        {problem && <span role="alert">{problem}</span>}
      </div>
    </div>
  );
}
