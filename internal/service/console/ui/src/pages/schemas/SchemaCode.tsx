import { type ReactNode, useMemo } from "react";
import { collapse, diffLines, isChanged } from "../../lib/diff.ts";
import { count, plural } from "../../lib/format.ts";
import css from "./Schemas.module.css";

/** The maximum number of lines to render. The copy button still provides the whole text. */
const maxLines = 5000;

/** Matches, in this order: a JSON key, a string, a comment, a Protobuf keyword, and a number or literal. */
const token =
  /("(?:[^"\\]|\\.)*"(?=:))|("(?:[^"\\]|\\.)*")|(\/\/.*)|^\s*(?:syntax|edition|package|import|option|message|enum|oneof|service|repeated|optional|required|reserved)\b|(\b(?:\d+|true|false|null)\b)/g;

function highlighted(line: string): ReactNode {
  if (line.length > 1000) return line;

  const parts: ReactNode[] = [];
  let from = 0;
  for (const m of line.matchAll(token)) {
    const style = m[2] ? css.string : m[3] ? css.comment : m[4] ? css.literal : css.name;
    parts.push(
      line.slice(from, m.index),
      <span key={m.index} className={style}>
        {m[0]}
      </span>,
    );
    from = m.index + m[0].length;
  }

  return [...parts, line.slice(from)];
}

function Omitted({ total }: { total: number }) {
  return total > maxLines && <div className={css.skipped}>{count(total - maxLines)} more lines are not shown.</div>;
}

/** Shows a schema with line numbers and syntax highlighting. */
export function SchemaCode({ text, label }: { text: string; label: string }) {
  const lines = text.split("\n");
  return (
    <div className={css.code} role="region" aria-label={label} tabIndex={0}>
      {lines.slice(0, maxLines).map((line, i) => (
        <div key={i} className={css.line}>
          <span className={css.number} aria-hidden="true">
            {i + 1}
          </span>
          <code>{highlighted(line)}</code>
        </div>
      ))}
      <Omitted total={lines.length} />
    </div>
  );
}

/** Shows the differences between two schemas as a unified diff. */
export function SchemaDiff({ before, after }: { before: string; after: string }) {
  const all = useMemo(() => diffLines(before, after), [before, after]);
  if (!all.some(isChanged)) return <p className="muted">The schemas and their references are identical.</p>;

  const shown = collapse(all, 8);
  return (
    <>
      <p className="muted" role="status">
        {plural(all.filter((l) => !l.before).length, "line")} added, {count(all.filter((l) => !l.after).length)} removed
      </p>
      <div className={css.code} role="region" aria-label="Differences" tabIndex={0}>
        {shown.slice(0, maxLines).map((line, i) =>
          typeof line === "number" ? (
            <div key={i} className={css.skipped}>
              {plural(line, "unchanged line")}
            </div>
          ) : (
            <div key={i} className={`${css.line} ${!line.before ? css.added : !line.after ? css.removed : ""}`}>
              <span className={css.number} aria-hidden="true">
                {line.before}
              </span>
              <span className={css.number} aria-hidden="true">
                {line.after}
              </span>
              <span className={css.sign}>{!line.before ? "+" : !line.after ? "−" : ""}</span>
              <code>{!line.before ? <ins>{line.text}</ins> : !line.after ? <del>{line.text}</del> : line.text}</code>
            </div>
          ),
        )}
        <Omitted total={shown.length} />
      </div>
    </>
  );
}
