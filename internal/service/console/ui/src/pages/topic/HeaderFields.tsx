import { bytes } from "../../lib/format.ts";
import { Icon } from "../../parts/Icon.tsx";
import css from "./Messages.module.css";
import { bytesOfPart, emptyPart, type Part } from "./part.ts";
import type { DraftHeader } from "./produceDraft.ts";

/** Edits the headers of a record to produce. */
export function HeaderFields({ headers, onChange }: { headers: DraftHeader[]; onChange: (headers: DraftHeader[]) => void }) {
  const put = (i: number, entry: DraftHeader) => onChange(headers.map((h, j) => (j === i ? entry : h)));

  return (
    <div className="stack tight">
      {headers.map((h, i) => {
        // An edit builds the header without its kept index, so that it is no longer copied from the original record.
        const write = (value: Part) => put(i, { name: h.name, value: { ...value, kept: undefined } });
        return (
          <div key={i} className={css.headerRow}>
            <input
              className="input"
              aria-label="Header name"
              placeholder="header"
              value={h.name}
              disabled={h.value.long !== undefined}
              onChange={(e) => put(i, { name: e.target.value, value: { ...h.value, kept: undefined } })}
            />
            {h.value.long ? (
              <span className="grow muted">{bytes(h.value.long.size)}, sent unchanged</span>
            ) : (
              <input
                className={`input grow ${h.value.hex ? "mono" : ""}`}
                aria-label={`Value of header ${h.name}${h.value.hex ? ", in hex" : ""}`}
                aria-invalid={bytesOfPart(h.value) === undefined || undefined}
                placeholder={h.value.none ? "null" : "empty"}
                value={h.value.text}
                onChange={(e) => write({ ...h.value, text: e.target.value })}
              />
            )}
            {h.value.hex && <span className="muted">hex</span>}
            {h.value.text === "" && !h.value.long && (
              <button
                type="button"
                className="btn small quiet"
                aria-pressed={h.value.none}
                aria-label={`Header ${h.name} is null`}
                onClick={() => write({ ...h.value, none: !h.value.none })}
              >
                null
              </button>
            )}
            <button
              type="button"
              className="btn quiet"
              aria-label={`Remove header ${h.name}`}
              onClick={() => onChange(headers.filter((_, j) => j !== i))}
            >
              <Icon name="close" />
            </button>
          </div>
        );
      })}
      <div>
        <button type="button" className="btn small" onClick={() => onChange([...headers, { name: "", value: emptyPart }])}>
          <Icon name="plus" size={14} /> Add header
        </button>
      </div>
    </div>
  );
}
