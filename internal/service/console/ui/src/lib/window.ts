import { useCallback, useState } from "react";

/** The number of rows per block. A request covers up to three blocks. */
const block = 100;

/** The part of a virtualized list that is visible, and is therefore kept up to date. */
export interface RowWindow {
  /** The range to request from the server. */
  offset: number;
  limit: number;
  onRange: (first: number, last: number) => void;
}

/** Follows the visible rows of a virtualized list. */
export function useWindow(): RowWindow {
  const [range, setRange] = useState({ offset: 0, limit: block });
  const onRange = useCallback((first: number, last: number) => {
    // Rounding to blocks, with a quarter of a block to spare on each side, keeps most scrolling from changing the subscription.
    const offset = Math.max(0, Math.floor((first - block / 4) / block) * block);
    const limit = Math.min(3 * block, Math.ceil((last + block / 4 - offset + 1) / block) * block);
    setRange((old) => (old.offset === offset && old.limit === limit ? old : { offset, limit }));
  }, []);
  return { ...range, onRange };
}

interface Cache<T> {
  key: string;
  /** The rows of the response that was added last. */
  received?: T[];
  rows: ReadonlyMap<number, T>;
}

/**
 * Collects the rows that the server returns for the window at offset, so that scrolling back shows them at once. They are discarded when
 * key, which identifies the query, changes. Returns a function that gives the row at an index, or undefined if it is not loaded.
 */
export function useWindowRows<T>(key: string, offset: number, received: T[] | undefined): (index: number) => T | undefined {
  const [stored, setStored] = useState<Cache<T>>({ key, rows: new Map() });

  let cache: Cache<T> = stored.key === key ? stored : { key, rows: new Map() };
  if (received && received !== cache.received) {
    const rows = new Map(cache.rows);
    for (const [i, row] of received.entries()) rows.set(offset + i, row);
    cache = { key, received, rows };
  }
  if (cache !== stored) setStored(cache);

  return (index) => cache.rows.get(index);
}
