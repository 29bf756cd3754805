import { type ReactNode, useLayoutEffect, useState } from "react";
import { createPortal } from "react-dom";
import { sortOrder } from "../lib/order.ts";
import { Icon } from "./Icon.tsx";
import css from "./Sorting.module.css";

/** The column by which a table is sorted. */
export interface Sort {
  by: string;
  descending: boolean;
}

/**
 * Sorts rows by the text in one of their columns, so that no table needs comparison functions. rows are tr elements, or undefined
 * while the table is unsorted. The caller must render probe, which draws them outside the document, because the table itself may
 * draw only some. position maps a place in the table to the index of its row.
 */
export function useSortedRows(rows: ReactNode[] | undefined, column: number, descending = false) {
  const [body] = useState(() => document.createElement("tbody"));
  const [order, setOrder] = useState<number[]>([]);
  useLayoutEffect(() => {
    const texts = (row: HTMLTableRowElement) => [...row.cells].flatMap((cell) => Array<string>(cell.colSpan).fill(cell.textContent));
    const cells = [...body.rows].map((row) => texts(row)[column] ?? "");
    const next = sortOrder(cells, descending);
    if (next.join() !== order.join()) setOrder(next);
  });
  // The order is one render behind the rows, which may have become fewer or more.
  const known = order.filter((i) => i < (rows?.length ?? 0));
  return { probe: rows && createPortal(rows, body), position: (i: number) => known[i] ?? i };
}

/** Returns the aria-sort attribute of a column header. */
export const direction = (id: string, sort?: Sort) => (sort?.by !== id ? "none" : sort.descending ? "descending" : "ascending");

/** Makes the column header that contains it sort the table. Numeric columns start with their largest value. */
export function SortButton({ id, num, sort, onSort }: { id: string; num: boolean; sort?: Sort; onSort: (sort: Sort) => void }) {
  const descending = sort?.by === id ? !sort.descending : num;
  return (
    <span className={css.arrow}>
      <Icon name={sort?.by !== id ? "sort" : sort.descending ? "down" : "up"} size={12} />
      <button type="button" aria-label="Sort" onClick={() => onSort({ by: id, descending })} />
    </span>
  );
}
