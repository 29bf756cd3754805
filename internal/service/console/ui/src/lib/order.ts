// Orders the rows of a table by the values of a column.

/** What a cell is sorted by. null, undefined, NaN and "" stand for a cell without a value. */
export type SortValue = string | number | bigint | null | undefined;

/**
 * Returns the sort value of a count, offset, size, rate or time. The API sends 64-bit integers as decimal strings, which a number
 * would round, and -1 if it does not know the value.
 */
export function amount(value: string | number | null | undefined): SortValue {
  if (value === null || value === undefined || value === "") return undefined;

  const exact = typeof value === "string" ? BigInt(value) : value;
  return exact < 0 ? undefined : exact;
}

/** Returns the sort value of a cell that shows how long ago something happened. A time of 0 means never. */
export const age = (epochMs: string | number | undefined): SortValue => (Number(epochMs) > 0 ? -Number(epochMs) : undefined);

/** Returns a sorted copy of rows. Equal rows keep their order, and rows without a value are last in both directions. */
export function sortRows<T>(rows: readonly T[], value: (row: T) => SortValue, descending: boolean): T[] {
  const known: { row: T; key: string | number | bigint }[] = [];
  const unknown: T[] = [];
  for (const row of rows) {
    const key = value(row) ?? "";
    if (key === "" || Number.isNaN(key)) unknown.push(row);
    else known.push({ row, key });
  }

  known.sort((a, b) => (descending ? compare(b.key, a.key) : compare(a.key, b.key)));
  return [...known.map(({ row }) => row), ...unknown];
}

const collator = new Intl.Collator("en", { numeric: true });

/** Numbers precede text, and text is in natural order: orders-2 precedes orders-10. */
function compare(a: string | number | bigint, b: string | number | bigint): number {
  if (typeof a === "string") return typeof b === "string" ? collator.compare(a, b) : 1;
  if (typeof b === "string") return -1;
  return a < b ? -1 : a > b ? 1 : 0;
}
