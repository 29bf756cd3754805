import { type ReactElement, useState } from "react";
import { bytes } from "../../lib/format.ts";
import { Field } from "../../parts/Field.tsx";
import css from "./Messages.module.css";
import { bytesOfPart, emptyPart, longestBinary, longestText, type Part, partOfBytes, turned } from "./part.ts";

interface Props {
  label: string;
  part: Part;
  onChange: (part: Part) => void;
  /** What null means here, as in "no key". */
  nothing: string;
  hint?: string;
  error?: string;
  /** Some lines high, and can hold several. */
  rows?: number;
  first?: boolean;
  /** Where the whole bytes are of a part that is too long for the form. */
  source?: string;
}

/** Key or value of a record to be written: typed as text or hex, null told from empty. */
export function PartField({ label, part: p, onChange, nothing, hint, error, rows, first, source }: Props) {
  const lines = rows !== undefined;
  if (p.long) return <Long label={label} part={p} onChange={onChange} source={source} lines={lines} />;
  const other = turned(p, lines);
  const now = bytesOfPart(p);
  const type = (text: string) => onChange({ ...p, text, kept: undefined });
  const props = {
    className: `input ${p.hex || lines ? "mono" : ""}`,
    value: p.text,
    spellCheck: false,
    autoComplete: "off",
    placeholder: p.hex ? "00 ff …" : p.none ? `null: ${nothing}` : "empty: 0 bytes",
    "data-first": first || undefined,
    onChange: (e: { target: { value: string } }) => type(e.target.value),
  };
  const input: ReactElement<object> = lines ? <textarea rows={rows} {...props} /> : <input {...props} />;
  const beside = (
    <span className={css.beside}>
      {p.text === "" ? (
        <select
          className="input small"
          aria-label={`An empty ${label.toLowerCase()} is`}
          value={p.none ? "null" : "empty"}
          onChange={(e) => onChange({ ...p, none: e.target.value === "null", kept: undefined })}
        >
          <option value="null">null ({nothing})</option>
          <option value="empty">empty (0 bytes)</option>
        </select>
      ) : (
        now && <span className="muted">{bytes(now.length)}</span>
      )}
      <button
        type="button"
        className="btn small quiet"
        aria-pressed={p.hex}
        aria-label={`${label} as hex`}
        title={p.hex && !other ? "These bytes are no text" : undefined}
        disabled={!other}
        onClick={() => other && onChange(other)}
      >
        hex
      </button>
    </span>
  );
  return (
    <Field
      label={label}
      beside={beside}
      hint={p.hex ? "Bytes in hex, two digits each" : hint}
      error={error ?? (now === undefined ? "Hex has two digits for each byte, 0 to 9 and a to f" : undefined)}
    >
      {input}
    </Field>
  );
}

/** A part that is sent as it is, without passing through the form. */
function Long({
  label,
  part: p,
  onChange,
  source,
  lines,
}: {
  label: string;
  part: Part;
  onChange: (part: Part) => void;
  source?: string;
  lines: boolean;
}) {
  const [problem, setProblem] = useState("");
  const { size, binary } = p.long!;
  const edit = async () => {
    try {
      const response = await fetch(source!);
      if (!response.ok) throw new Error(String(response.status));
      onChange(partOfBytes(new Uint8Array(await response.arrayBuffer()), lines));
    } catch {
      setProblem("The whole of it cannot be read now.");
    }
  };
  return (
    <div className="stack tight" role="group" aria-label={label}>
      <strong>{label}</strong>
      <div className={css.kept}>
        <span>
          {bytes(size)} of {binary ? "binary data" : "text"}, sent byte for byte as {size === 1 ? "it is" : "they are"}.
        </span>
        {source && size <= (binary ? longestBinary : longestText) && (
          <button type="button" className="btn small" onClick={() => void edit()}>
            Edit it
          </button>
        )}
        <button type="button" className="btn small" onClick={() => onChange(emptyPart)}>
          Write another
        </button>
        {problem && <span role="alert">{problem}</span>}
      </div>
    </div>
  );
}
