// Orders table cells by the values that they show. It reads what format.ts writes.

const factors: Record<string, number> = {
  KiB: 2 ** 10,
  MiB: 2 ** 20,
  GiB: 2 ** 30,
  TiB: 2 ** 40,
  PiB: 2 ** 50,
  s: 1000,
  min: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

const absent = /^(–|$|(unknown|none|never|not yet|no data)(\s|$))/;
/** A number with an optional unit, and the second part of a duration. Dates and addresses do not match. */
const quantity = /^(?:[≤≥≈~+] ?|about )?(-?\d+(?:,\d{3})*(?:\.\d+)?(?:e[+-]\d+)?)(?![\w.:-])(?: (\w+)(?: (\d+) (h|min|s)\b)?)?/;
const collator = new Intl.Collator("en", { numeric: true });

function parse(cell: string) {
  // The events of today have no date, and follow those that have one.
  const text = cell.trim().replace(/^(?=\d\d:\d\d:\d\d)/, "9999-");
  const [, number, unit = "", rest = "0", restUnit = ""] = quantity.exec(text.replace(/^just now/, "0")) ?? [];
  const value = number ? Number(number.replaceAll(",", "")) * (factors[unit] ?? 1) + Number(rest) * (factors[restUnit] ?? 1) : Infinity;
  return { text, value, absent: absent.test(text) };
}

/** Returns the indexes of the cells in sorted order. Numbers precede text, and cells without a value are last in both directions. */
export function sortOrder(cells: string[], descending: boolean): number[] {
  return cells
    .map((cell, index) => ({ ...parse(cell), index }))
    .sort((a, b) => {
      const order = a.value === b.value ? collator.compare(a.text, b.text) : a.value - b.value;
      return Number(a.absent) - Number(b.absent) || (descending ? -order : order);
    })
    .map((cell) => cell.index);
}
