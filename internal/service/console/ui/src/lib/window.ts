import { useCallback, useRef, useState } from "react";

/** The number of rows per block. A request covers up to three blocks. */
const block = 100;

/** A virtualized list in which only the visible rows are kept up to date. */
export interface Windowed<T> {
  /** The range to request from the server. */
  offset: number;
  limit: number;
  onRange: (first: number, last: number) => void;
  /** Returns the row at an index, or undefined if it is not loaded. */
  row: (index: number) => T | undefined;
  /** Stores the rows that the server returned for the window. */
  fill: (offset: number, rows: T[], version: unknown) => void;
}

/** Returns a virtualized list. Cached rows are discarded when key, which identifies the query, changes. */
export function useWindow<T>(key: string): Windowed<T> {
  const [range, setRange] = useState({ offset: 0, limit: block });
  const rows = useRef({ key, version: undefined as unknown, at: new Map<number, T>() });
  if (rows.current.key !== key) rows.current = { key, version: undefined, at: new Map() };
  const onRange = useCallback((first: number, last: number) => {
    const offset = Math.max(0, Math.floor((first - block / 4) / block) * block);
    const limit = Math.min(3 * block, Math.ceil((last + block / 4 - offset + 1) / block) * block);
    setRange((old) => (old.offset === offset && old.limit === limit ? old : { offset, limit }));
  }, []);
  const fill = useCallback((offset: number, list: T[], version: unknown) => {
    if (rows.current.version === version) return;
    rows.current.version = version;
    for (const [i, r] of list.entries()) rows.current.at.set(offset + i, r);
  }, []);
  const row = useCallback((index: number) => rows.current.at.get(index), []);
  return { ...range, onRange, row, fill };
}
