import { useVirtualizer } from "@tanstack/react-virtual";
import { type MouseEvent, type ReactNode, useEffect, useRef, useState } from "react";
import { sortRows } from "../lib/order.ts";
import { usePhone } from "../lib/phone.ts";
import css from "./DataTable.module.css";
import { type BaseColumn, direction, heading, type Sort, SortButton } from "./Sorting.tsx";

export interface Column<T> extends BaseColumn<T> {
  id: string;
  /** A CSS grid track size. A column such as "160px" widens to fit its content, and one such as "minmax(200px, 2fr)" wraps it. */
  width: string;
  /** Defaults to the value. */
  cell?: (row: T, index: number) => ReactNode;
  /** Shows only one line, for the contents of records, which can have any length. */
  preview?: boolean;
  /** Whether the server can sort by this column. A table that has all of its rows sorts by every column that has a value. */
  sortable?: boolean;
  /** Shows only the icon of a status. Its label remains for screen readers. */
  iconOnly?: boolean;
}

export type { Sort };

interface Props<T> {
  label: string;
  columns: Column<T>[];
  total: number;
  /** Returns the row at an index, or undefined while it is loading. */
  row: (index: number) => T | undefined;
  rowKey: (row: T) => string;
  selected?: (row: T) => boolean;
  /** Highlights a row that has just been added. */
  marked?: (row: T) => boolean;
  /** Called when the range of visible rows changes. */
  onRange?: (first: number, last: number) => void;
  sort?: Sort;
  onSort?: (sort: Sort) => void;
  /** Set if the rows are only a part of the result. The table cannot sort them itself then. */
  partial?: boolean;
  empty?: ReactNode;
  /** Called when a row is clicked outside its links and buttons. */
  onRow?: (row: T) => void;
  /** A row to scroll into view. Pass a new object to scroll again. */
  reveal?: { index: number };
  /** Hides the header from everything except screen readers. */
  headless?: boolean;
  /** The IDs of the columns that a phone shows without scrolling. */
  phoneColumns?: string[];
  /** The minimum height of a row. */
  rowHeight?: number;
  /** The width below which the table scrolls horizontally. */
  minWidth?: number;
  height?: string;
}

/**
 * A virtualized table that renders only the visible rows. It follows the ARIA table pattern, so screen readers
 * can report the row position.
 */
export function DataTable<T>(props: Props<T>) {
  const [sort, setSort] = useState<Sort>();
  // With onSort the server sorts, and with onRange only the rows near the visible ones are loaded.
  const complete = !props.onSort && !props.onRange && !props.partial;
  if (!complete) return <VirtualTable {...props} />;

  const columns = props.columns.map((c) => ({ ...c, sortable: c.value !== undefined }));
  const value = columns.find((c) => c.id === sort?.by)?.value;
  const rows = Array.from({ length: props.total }, (_, i) => props.row(i));
  const sorted = sort && value ? sortRows(rows, (row) => (row === undefined ? undefined : value(row)), sort.descending) : rows;
  return <VirtualTable {...props} columns={columns} row={(i) => sorted[i]} sort={sort} onSort={setSort} />;
}

function VirtualTable<T>(props: Props<T>) {
  const scroll = useRef<HTMLDivElement>(null);
  const rowHeight = props.rowHeight ?? 36;
  const virtual = useVirtualizer({
    count: props.total,
    getScrollElement: () => scroll.current,
    estimateSize: () => rowHeight,
    overscan: 12,
  });
  const items = virtual.getVirtualItems();
  const first = items[0]?.index ?? 0;
  const last = items.at(-1)?.index ?? 0;

  const { onRange } = props;
  useEffect(() => onRange?.(first, last), [onRange, first, last]);

  const { reveal } = props;
  useEffect(() => {
    if (reveal) virtual.scrollToIndex(reveal.index, { align: "auto" });
  }, [reveal, virtual]);

  const onRowClick = (e: MouseEvent, row: T) => {
    const inner = (e.target as HTMLElement).closest("a, button, input, label");
    // Selecting text with the mouse also ends in a click.
    if (!inner && getSelection()?.isCollapsed !== false) props.onRow?.(row);
  };

  const phone = usePhone();
  const columns = phone && props.phoneColumns ? moveToFront(props.columns, props.phoneColumns) : props.columns;
  const gridTemplateColumns = columns.map((column) => (isFixed(column) ? `minmax(min-content, ${column.width})` : column.width)).join(" ");

  return (
    <div
      ref={scroll}
      className={css.scroll}
      tabIndex={0}
      role="region"
      aria-label={`${props.label}, scrollable`}
      style={props.height ? ({ "--table-height": props.height } as React.CSSProperties) : undefined}
    >
      <div
        className={css.table}
        role="table"
        aria-label={props.label}
        aria-rowcount={props.total + 1}
        style={{ minWidth: props.minWidth, gridTemplateColumns }}
      >
        <div className={props.headless ? "sr" : css.head} role="rowgroup">
          <div role="row" aria-rowindex={1}>
            {columns.map((column) => (
              <HeadCell key={column.id} column={column} sort={props.sort} onSort={props.onSort} />
            ))}
          </div>
        </div>
        {props.total === 0 ? (
          <div className={css.body} role="rowgroup">
            <div role="row">
              <div role="cell" className={css.empty}>
                {props.empty ?? "No data."}
              </div>
            </div>
          </div>
        ) : (
          <div className={css.body} role="rowgroup" style={{ height: virtual.getTotalSize(), paddingTop: items[0]?.start }}>
            {items.map((item) => {
              const row = props.row(item.index);
              return (
                <div
                  key={row ? props.rowKey(row) : `ghost-${item.index}`}
                  role="row"
                  aria-rowindex={item.index + 2} // 1-based, and the header is the first row
                  className={`${css.row} ${row && props.selected?.(row) ? css.selected : ""} ${props.onRow ? css.opens : ""}`}
                  onClick={row && props.onRow ? (e) => onRowClick(e, row) : undefined}
                  style={{ minHeight: rowHeight }}
                  data-marked={(row && props.marked?.(row)) || undefined}
                  data-index={item.index}
                  ref={virtual.measureElement}
                >
                  {columns.map((column) => (
                    <div
                      key={column.id}
                      role="cell"
                      className={`${isFixed(column) ? css.fixed : css.cell} ${column.num ? css.num : ""}`}
                      data-preview={column.preview}
                      data-icon-only={column.iconOnly}
                    >
                      {row ? (column.cell ?? column.value)?.(row, item.index) : <div className={css.ghost} />}
                    </div>
                  ))}
                </div>
              );
            })}
          </div>
        )}
      </div>
    </div>
  );
}

const isFixed = (c: { width: string }) => c.width.endsWith("px");

/** Moves columns to the front, and makes them narrow enough for a phone. A health or state column follows them as an icon. */
function moveToFront<T>(columns: Column<T>[], ids: string[]): Column<T>[] {
  const status = columns.filter((c) => c.id === "health" || c.id === "state");
  const width = `calc(100vw - ${status.length > 0 ? 190 : 210}px)`;
  const phoneWidth = (column: Column<T>) => {
    if (!isFixed(column)) return width;
    return column.num ? "52px" : "20px";
  };

  const front = [
    ...columns.filter((c) => ids.includes(c.id)).map((c) => ({ ...c, width: phoneWidth(c) })),
    ...status.map((c) => ({ ...c, width: "20px", iconOnly: true, sortable: false, head: <span className="sr">{c.title}</span> })),
  ];
  return [...front, ...columns.filter((c) => !front.some((f) => f.id === c.id))];
}

function HeadCell<T>({ column, sort, onSort }: { column: Column<T>; sort?: Sort; onSort?: (sort: Sort) => void }) {
  const sortable = column.sortable && onSort;
  return (
    <div
      role="columnheader"
      className={`${css.headCell} ${column.num ? css.num : ""}`}
      aria-sort={sortable ? direction(column.id, sort) : undefined}
    >
      {heading(column)}
      {sortable && <SortButton id={column.id} num={column.num === true} sort={sort} onSort={onSort} />}
    </div>
  );
}
