import { type ReactNode, useState } from "react";
import { Link } from "wouter";
import { to, useCluster } from "../lib/cluster.ts";
import { sortRows } from "../lib/order.ts";
import { Icon } from "./Icon.tsx";
import css from "./Plain.module.css";
import { type BaseColumn, direction, heading, type Sort, SortButton } from "./Sorting.tsx";

export interface PlainColumn<T> extends BaseColumn<T> {
  /** Hides the header on a narrow screen. The cells need the class wide-only. */
  wideOnly?: boolean;
}

interface TableProps<T> {
  label: string;
  rows: readonly T[];
  /** Titles must be unique. false stands for a column that is left out. */
  columns: (PlainColumn<T> | false)[];
  /** The number of rows to show, after all have been sorted. */
  limit?: number;
  /** Prevents sorting: the rows are only a part of the result, or their order has a meaning. */
  fixedOrder?: boolean;
  /** A tr element that follows the rows. */
  lastRow?: ReactNode;
  /** Returns the tr element of a row, with a key. index is its place in rows, which sorting does not change. */
  children: (row: T, index: number) => ReactNode;
}

/** A non-virtualized table for short lists. Unless fixedOrder is set, it can be sorted by every column that has a value. */
export function PlainTable<T>({ label, rows, columns, limit, fixedOrder, lastRow, children: renderRow }: TableProps<T>) {
  const [sort, setSort] = useState<Sort>();
  const shownColumns = columns.filter((column) => column !== false);

  const value = fixedOrder ? undefined : shownColumns.find((column) => column.title === sort?.by)?.value;
  const entries = [...rows.entries()];
  const sorted = sort && value ? sortRows(entries, ([, row]) => value(row), sort.descending) : entries;

  const headers = shownColumns.map((column) => {
    const sortable = column.value && !fixedOrder;
    const className = [column.num && "num", column.wideOnly && "wide-only"].filter(Boolean).join(" ");
    return (
      <th key={column.title} className={className || undefined} aria-sort={sortable ? direction(column.title, sort) : undefined}>
        {heading(column)}
        {sortable && <SortButton id={column.title} num={column.num === true} sort={sort} onSort={setSort} />}
      </th>
    );
  });

  return (
    <div className={css.wrap} tabIndex={0} role="region" aria-label={`${label}, scrollable`}>
      <table className={css.table} aria-label={label}>
        <thead>
          <tr>{headers}</tr>
        </thead>
        <tbody>
          {sorted.slice(0, limit).map(([index, row]) => renderRow(row, index))}
          {lastRow}
        </tbody>
      </table>
    </div>
  );
}

/** A list of labeled values. */
export function Facts({ facts }: { facts: ([ReactNode, ReactNode, string?] | false)[] }) {
  const known = facts.filter((f) => f !== false);
  return (
    <dl className={css.facts}>
      {known.map(([name, value, key], i) => (
        <div key={key ?? (typeof name === "string" ? name : i)}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

/** An empty state with a title, an explanation and a suggested action. guide is a page in docs/, without its extension. */
export function Empty({ title, guide, children }: { title: string; guide?: string; children?: ReactNode }) {
  const { id } = useCluster();
  return (
    <div className={css.empty}>
      <Icon name="empty" size={44} />
      <h2>{title}</h2>
      {children && <div>{children}</div>}
      {guide && (
        <Link className="btn" href={to.cluster(id, `docs/${guide}`)}>
          <Icon name="book" /> Read the guide
        </Link>
      )}
    </div>
  );
}
