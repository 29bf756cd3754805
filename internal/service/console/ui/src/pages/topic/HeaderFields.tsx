import type { ReactNode } from "react";
import { bytes } from "../../lib/format.ts";
import { Icon } from "../../parts/Icon.tsx";
import { Note } from "../../parts/Status.tsx";
import css from "./Messages.module.css";
import { bytesOfPart, emptyPart, type Part } from "./part.ts";
import { type DraftHeader, headerProblem } from "./produceDraft.ts";

interface Props {
  headers: DraftHeader[];
  onChange: (headers: DraftHeader[]) => void;
  /** Shown next to the button that adds a header. */
  children?: ReactNode;
}

/** Edits the headers of a record to produce. */
export function HeaderFields({ headers, onChange, children }: Props) {
  const replace = (i: number, entry: DraftHeader) => onChange(headers.map((header, j) => (j === i ? entry : header)));
  const problem = headers.map(headerProblem).find(Boolean);

  return (
    <div className="stack tight">
      {headers.map((header, i) => {
        // An edit builds the header without its kept index, so that it is no longer copied from the original record.
        const setValue = (value: Part) => replace(i, { name: header.name, value: { ...value, kept: undefined } });
        return (
          <div key={i} className={css.headerRow}>
            <input
              className="input"
              aria-label="Header name"
              aria-invalid={(!header.name.trim() && Boolean(headerProblem(header))) || undefined}
              placeholder="header"
              value={header.name}
              disabled={header.value.long !== undefined}
              onChange={(e) => replace(i, { name: e.target.value, value: { ...header.value, kept: undefined } })}
            />
            {header.value.long ? (
              <span className="grow muted">{bytes(header.value.long.size)}, sent unchanged</span>
            ) : (
              <input
                className={`input grow ${header.value.hex ? "mono" : ""}`}
                aria-label={`Value of header ${header.name}${header.value.hex ? ", in hex" : ""}`}
                aria-invalid={bytesOfPart(header.value) === undefined || undefined}
                placeholder={header.value.none ? "null" : "empty"}
                value={header.value.text}
                onChange={(e) => setValue({ ...header.value, text: e.target.value })}
              />
            )}
            {header.value.hex && <span className="muted">hex</span>}
            {header.value.text === "" && !header.value.long && (
              <button
                type="button"
                className="btn small quiet"
                aria-pressed={header.value.none}
                aria-label={`Header ${header.name} is null`}
                onClick={() => setValue({ ...header.value, none: !header.value.none })}
              >
                null
              </button>
            )}
            <button
              type="button"
              className="btn quiet"
              aria-label={`Remove header ${header.name}`}
              onClick={() => onChange(headers.filter((_, j) => j !== i))}
            >
              <Icon name="close" />
            </button>
          </div>
        );
      })}
      {problem && <Note level="bad">{problem}</Note>}
      <div className={css.panelHead}>
        <button type="button" className="btn small" onClick={() => onChange([...headers, { name: "", value: emptyPart }])}>
          <Icon name="plus" size={14} /> Add header
        </button>
        {children}
      </div>
    </div>
  );
}
