import type { ReactNode } from "react";
import type { SortValue } from "../lib/order.ts";
import { Icon } from "./Icon.tsx";
import css from "./Sorting.module.css";

/** The column by which a table is sorted. */
export interface Sort {
  by: string;
  descending: boolean;
}

/** What the columns of PlainTable and DataTable have in common. */
export interface BaseColumn<T> {
  title: string;
  /** Custom header content that replaces the title, such as a select-all checkbox. */
  head?: ReactNode;
  num?: boolean;
  /** Returns what the cell shows, before it is formatted. The browser can sort only by a column that has a value. */
  value?: (row: T) => SortValue;
}

/** Returns the content of a column header. A column without a title holds buttons. */
export const heading = <T,>(column: BaseColumn<T>) => column.head ?? (column.title || <span className="sr">Actions</span>);

/** Returns the aria-sort attribute of a column header. */
export function direction(id: string, sort?: Sort) {
  if (sort?.by !== id) return "none";
  return sort.descending ? "descending" : "ascending";
}

const arrows = { none: "sort", descending: "down", ascending: "up" } as const;

/** Makes the column header that contains it sort the table. Numeric columns start with their largest value. */
export function SortButton({ id, num, sort, onSort }: { id: string; num: boolean; sort?: Sort; onSort: (sort: Sort) => void }) {
  const descending = sort?.by === id ? !sort.descending : num;
  return (
    <span className={css.arrow}>
      <Icon name={arrows[direction(id, sort)]} size={12} />
      <button type="button" aria-label="Sort" onClick={() => onSort({ by: id, descending })} />
    </span>
  );
}

/** The value of a column whose cells all hold the same buttons. Sorting by it restores the default order. */
export const sameInEveryRow = () => undefined;
