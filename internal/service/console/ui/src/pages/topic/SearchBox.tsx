import { useEffect, useEffectEvent, useId, useState } from "react";
import { post } from "../../api/client.ts";
import type { FilterVerdict } from "../../api/types.ts";
import { Note } from "../../parts/Status.tsx";
import { FilterHelp } from "./FilterHelp.tsx";
import { looksLikeFilter, suggestFilter } from "./looksLikeFilter.ts";
import css from "./Messages.module.css";

interface Props {
  q: string;
  filter: string;
  onSet: (search: { q: string | null; filter: string | null }) => void;
}

/** The debounce delay before a search starts automatically. */
const debounceMs = 500;

/** A search box that accepts text or a filter expression, and shows how the input was interpreted. */
export function SearchBox({ q, filter, onSet }: Props) {
  const value = filter || q;
  const [text, setText] = useState(value);
  const [plain, setPlain] = useState(filter === ""); // search as text even if it looks like a filter
  const [verdict, setVerdict] = useState<FilterVerdict & { of: string }>();
  const id = useId();

  const isExpression = text !== "" && looksLikeFilter(text) && !(plain && text === q);
  const suggestion = suggestFilter(text);
  const currentVerdict = verdict?.of === text ? verdict : undefined;

  useEffect(() => setText(value), [value]); // the URL can also change by other means, such as a saved search

  // The server checks an expression while it is typed, and only a valid one starts a search.
  useEffect(() => {
    if (!isExpression) return;
    const stop = new AbortController();
    const timer = setTimeout(() => {
      post<FilterVerdict>("/filters/check", { filter: text }, {}, stop.signal).then(
        (v) => setVerdict({ ...v, of: text }),
        () => undefined,
      );
    }, 150);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [text, isExpression]);

  const search = (asText = !isExpression) => {
    setPlain(asText);
    if (asText) onSet({ q: text || null, filter: null });
    else if (currentVerdict?.ok) onSet({ q: null, filter: text });
  };

  const searchAfterPause = useEffectEvent(() => search());
  const ready = text !== value && (!isExpression || currentVerdict?.ok);
  useEffect(() => {
    if (!ready) return;
    const timer = setTimeout(() => searchAfterPause(), debounceMs);
    return () => clearTimeout(timer);
  }, [ready, text]);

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
        onChange={(e) => setText(e.target.value)}
        onKeyDown={(e) => e.key === "Enter" && search()}
      />
      <div id={id} className={text ? css.taken : "sr"}>
        {text && !isExpression && <span className="muted">Case-insensitive search in key, value and headers</span>}
        {suggestion && (
          <button type="button" className="btn small" onClick={() => setText(suggestion)}>
            Did you mean {suggestion}?
          </button>
        )}
        {isExpression && currentVerdict?.ok && (
          <span className="muted">
            Expression: <code>{currentVerdict.meaning}</code>
          </span>
        )}
        {isExpression && currentVerdict && !currentVerdict.ok && (
          <Note level="bad">
            {currentVerdict.problem}{" "}
            <code>
              {text.slice(0, currentVerdict.position)}▸{text.slice(currentVerdict.position)}
            </code>{" "}
            <button type="button" className="btn small" onClick={() => search(true)}>
              Search as text
            </button>
          </Note>
        )}
        {isExpression && <FilterHelp />}
      </div>
    </>
  );
}
