import { type ReactNode, useMemo } from "react";
import { collapse, type DiffLine, diffLines, isChanged } from "../../lib/diff.ts";
import { count, plural } from "../../lib/format.ts";
import css from "./Schemas.module.css";

/** The maximum number of lines to render. The copy button still provides the whole text. */
const maxLines = 5000;

/** Matches, in this order: a JSON key, a string, a comment, a Protobuf keyword, and a number or literal. */
const token =
  /("(?:[^"\\]|\\.)*"(?=:))|("(?:[^"\\]|\\.)*")|(\/\/.*)|^\s*(?:syntax|edition|package|import|option|message|enum|oneof|service|repeated|optional|required|reserved)\b|(\b(?:\d+|true|false|null)\b)/g;

/** Returns the CSS class for a match of token. Keys and keywords have the same one. */
function styleOf([, , string, comment, literal]: RegExpMatchArray) {
  if (string) return css.string;
  if (comment) return css.comment;
  return literal ? css.literal : css.name;
}

function highlighted(line: string): ReactNode {
  if (line.length > 1000) return line;

  const parts: ReactNode[] = [];
  let from = 0;
  for (const match of line.matchAll(token)) {
    parts.push(
      line.slice(from, match.index),
      <span key={match.index} className={styleOf(match)}>
        {match[0]}
      </span>,
    );
    from = match.index + match[0].length;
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

/** Shows a line of a diff. An added line has no number in the old text, and a removed line has none in the new. */
function DiffRow({ line }: { line: DiffLine }) {
  const { style, sign, text } = diffMarkup(line);
  return (
    <div className={`${css.line} ${style}`}>
      <span className={css.number} aria-hidden="true">
        {line.before}
      </span>
      <span className={css.number} aria-hidden="true">
        {line.after}
      </span>
      <span className={css.sign}>{sign}</span>
      <code>{text}</code>
    </div>
  );
}

function diffMarkup({ before, after, text }: DiffLine) {
  if (!before) return { style: css.added, sign: "+", text: <ins>{text}</ins> };
  if (!after) return { style: css.removed, sign: "−", text: <del>{text}</del> };
  return { style: "", sign: "", text };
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
            <DiffRow key={i} line={line} />
          ),
        )}
        <Omitted total={shown.length} />
      </div>
    </>
  );
}
