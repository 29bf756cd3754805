import { type ChangeEvent, useEffect, useEffectEvent, useId, useState } from "react";
import { post } from "../../api/client.ts";
import type { FilterVerdict } from "../../api/types.ts";
import { useDebounced } from "../../lib/debounce.ts";
import { useLoad } from "../../lib/load.ts";
import { useSettings } from "../../lib/settings.ts";
import { Note } from "../../parts/Status.tsx";
import { FilterHelp } from "./FilterHelp.tsx";
import { addOffsets, hasTimeWithoutOffset } from "./filterTimes.ts";
import css from "./Messages.module.css";
import { suggestFilter } from "./suggestFilter.ts";

interface Props {
  q: string;
  filter: string;
  onSet: (search: { q: string | null; filter: string | null }) => void;
  /** Receives whether the text differs from the search that is in effect, because it is invalid or still being typed. */
  onUnapplied: (unapplied: boolean) => void;
}

/** The delay between the server's verdict and the automatic start of a search. */
const debounceMs = 350;

/** A search box that accepts text or a filter expression, and shows how the input was interpreted. */
export function SearchBox({ q, filter, onSet, onUnapplied }: Props) {
  const value = filter || q;
  const [text, setText] = useState(value);
  const [entered, setEntered] = useState<string>(); // the text for which Enter was pressed
  const id = useId();
  const { zone } = useSettings();

  useEffect(() => setText(value), [value]); // the URL can also change by other means, such as a saved search

  useEffect(() => onUnapplied(text !== value), [text, value, onUnapplied]);

  // The server decides whether the input is text or a filter, so no search starts without its verdict.
  const typed = useDebounced(text, 150);
  const check = useLoad(typed, async (signal) =>
    typed ? post<FilterVerdict>("/filters/check", { filter: typed }, {}, signal) : undefined,
  );
  const verdict = typed === text ? check.data : undefined;
  const isExpression = text !== "" && (text === value ? filter !== "" : Boolean(verdict?.isFilter));
  const suggestion = verdict?.isFilter && !verdict.ok && suggestFilter(text);

  const searchAsText = () => onSet({ q: text || null, filter: null });
  const search = useEffectEvent(() => {
    setEntered(undefined);
    if (isExpression) onSet({ q: null, filter: text });
    else searchAsText();
  });

  const ready = text !== value && (text === "" || (verdict !== undefined && (verdict.ok || !verdict.isFilter)));
  useEffect(() => {
    if (!ready) return;
    const timer = setTimeout(() => search(), entered === text ? 0 : debounceMs);
    return () => clearTimeout(timer);
  }, [ready, text, entered]);

  // A filter that is pasted keeps the meaning that it had elsewhere.
  const edit = (e: ChangeEvent<HTMLInputElement>) => {
    const { inputType, data } = e.nativeEvent as InputEvent;
    const field = e.target;
    const caret = field.selectionStart ?? 0;
    const typedLength = inputType === "insertText" ? (data?.length ?? 0) : 0;
    const completed = addOffsets(field.value, caret - typedLength, caret, zone);

    // Setting the value moves the caret to the end.
    const added = completed.length - field.value.length;
    if (added > 0) {
      field.value = completed;
      field.setSelectionRange(caret + added, caret + added);
    }
    setText(completed);
  };

  const enter = () => {
    setEntered(text);
    if (check.error) check.reload();
  };

  return (
    <>
      <input
        type="search"
        className={`input ${css.search}`}
        aria-label="Search by text or filter expression"
        aria-describedby={id}
        spellCheck={false}
        autoComplete="off"
        placeholder="Text, or value.amount > 100"
        value={text}
        onChange={edit}
        onKeyDown={(e) => e.key === "Enter" && enter()}
      />
      <div id={id} className={text ? css.taken : "sr"}>
        {check.error && <Note level="bad">{check.error.message}</Note>}
        {verdict && !isExpression && <span className="muted">Case-insensitive search in key, value and headers</span>}
        {suggestion && (
          <button type="button" className="btn small" onClick={() => setText(suggestion)}>
            Did you mean {suggestion}?
          </button>
        )}
        {isExpression && verdict?.ok && (
          <span className="muted">
            Expression: <code>{verdict.meaning}</code>
          </span>
        )}
        {isExpression && hasTimeWithoutOffset(text) && <Note level="info">A time without an offset is in UTC.</Note>}
        {isExpression && verdict && !verdict.ok && (
          <Note level="bad">
            {verdict.problem}{" "}
            <code>
              {text.slice(0, verdict.position)}▸{text.slice(verdict.position)}
            </code>
          </Note>
        )}
        {isExpression && (
          <button type="button" className="btn small" onClick={searchAsText}>
            Search as text
          </button>
        )}
        {verdict?.isFilter && verdict.ok && !isExpression && (
          <button type="button" className="btn small" onClick={() => onSet({ q: null, filter: text })}>
            Use as a filter
          </button>
        )}
        {isExpression && <FilterHelp />}
      </div>
    </>
  );
}
